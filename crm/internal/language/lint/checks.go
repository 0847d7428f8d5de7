package lint

import (
	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/service/track"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/internal/trait"
)

// kindByPort has the usual ports of the servers whose protocol a check speaks.
var kindByPort = map[int]check.Kind{3306: check.MySQL, 3307: check.MySQL, 5432: check.Postgres, 25: check.SMTP, 587: check.SMTP}

// harmfulChecks finds the tcp checks for which a server may block the node.
func harmfulChecks(c *config) (out finding.List) {
	for _, p := range c.primitives {
		if port, kind := p.bareCheck(); kind == check.MySQL {
			out = append(out, p.warn("the tcp check of %s on port %d may cause MySQL or MariaDB to block the node; write mysql in place of tcp", p.ID, port))
		}
	}
	return out
}

// shallowChecks finds the other tcp checks of such ports.
func shallowChecks(c *config) (out finding.List) {
	for _, p := range c.primitives {
		if port, kind := p.bareCheck(); kind != "" && kind != check.MySQL {
			out = append(out, p.warn("the tcp check of %s on port %d passes even while the server refuses all clients; write %s in place of tcp", p.ID, port, kind))
		}
	}
	return out
}

// bareCheck finds a port that a tcp check asks, and the kind of check that speaks its protocol. MySQL comes first.
func (p *primitive) bareCheck() (port int, kind check.Kind) {
	checks, targets := p.checks()
	for _, k := range checks {
		for _, t := range targets {
			if at := k.Resolve(t).Port; k.Kind == check.TCP && kindByPort[at] != "" && kind != check.MySQL {
				port, kind = at, kindByPort[at]
			}
		}
	}
	return port, kind
}

// checks are those of a resource, a tracked script or a virtual server, and whom they ask.
func (p *primitive) checks() (checks []check.Check, targets []check.Target) {
	if p.is(trait.Balancer) {
		s, _ := balance.Parse(p.params)
		if len(s.Listen) == 0 {
			return nil, nil
		}
		for _, server := range s.Members([]balance.Server{{}}) {
			targets = append(targets, s.Target(server))
		}
		return s.Checks, targets
	}
	for _, op := range p.Operations.List {
		own, _ := check.Parse(op.Check()) // the decoder reports a wrong one
		checks = append(checks, own...)
	}
	if p.spec() == track.Agent {
		script, _ := track.Read(p.ID, p.spec(), p.params)
		checks = append(checks, script.Check)
	}
	return checks, []check.Target{{}}
}
