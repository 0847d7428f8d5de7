package lbcheck

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/policy"
)

// Arrival asks a node whether it could become the director of a virtual server.
type Arrival struct {
	Round *precheck.Round
	Drops string // the first answer that the node's firewall stops clients, or ""

	trial *serverTrial // nil if the servers are not tried
}

// Arriving has a node try a virtual server's checks on the servers that are good now, and examine its firewall, because the
// log may not know of a recent reload yet.
func Arriving(st *state.State, now time.Time, addresses map[string][]string, resource, node string) *Arrival {
	a := &Arrival{Round: precheck.NewRound(st, now), trial: arrivalTrial(lb.View{State: st, Addresses: addresses, Now: now}, resource, node)}
	if a.trial != nil {
		tryDirector(a.Round, a.trial)
	}
	sites := slices.DeleteFunc(Sites(st, now, addresses)[node], func(s balance.Site) bool { return s.Resource != resource })
	askFirewall(a.Round, node, sites, func(answer precheck.Answer) {
		if i := slices.IndexFunc(answer.Objections, func(o balance.Objection) bool { return len(o.Stops) > 0 }); i >= 0 {
			a.Drops = answer.Objections[i].Text
		}
	})
	return a
}

// arrivalTrial returns nil if there is nothing to try, or if the node may reach the servers only after the move.
func arrivalTrial(v lb.View, resource, node string) *serverTrial {
	st := v.State
	s, ok := lb.Service(state.FindResource(st.Config.Policy, resource))
	if !ok || len(s.Checks) == 0 {
		return nil
	}
	verdicts := v.Verdicts(resource)
	good := slices.DeleteFunc(slices.Clone(v.Members(s)), func(m balance.Server) bool { return !verdicts[m.Name].Good })
	if len(good) == 0 || needsAddresses(st.Config.Policy, good) {
		return nil
	}
	return &serverTrial{resource: resource, node: node, config: st.Config.Policy, service: s, members: good, asked: s.Checks}
}

// needsAddresses reports whether a node may reach servers only once it has the addresses of a configuration.
func needsAddresses(c *policy.Config, servers []balance.Server) bool {
	own, routed := precheck.AddressesIn(c), false
	state.EachResource(c, func(res *policy.Resource) {
		routed = routed || len(static.WrittenValues(res.Params, "routes")) > 0
	})
	return routed || slices.ContainsFunc(servers, func(m balance.Server) bool { return own[m.Address.String()] })
}

// TooFewPass describes the failed checks if every server has failed or the quorum would be lost, and is "" otherwise.
func (a *Arrival) TooFewPass() string {
	t := a.trial
	if t == nil || t.awaitsAddress(t.config) {
		return ""
	}
	verdicts, texts := t.verdicts()
	good, quorum := t.service.Decide(t.members, nil, verdicts).Good, t.service.Quorum
	if losesQuorum := good < quorum && len(t.members) >= quorum; good == 0 || losesQuorum {
		return strings.Join(texts, "; ")
	}
	return ""
}

// awaitsAddress reports whether the node has no route to the servers, and an address of the cluster is in their network.
func (t *serverTrial) awaitsAddress(c *policy.Config) (found bool) {
	if !slices.ContainsFunc(t.answers, func(a check.Answer) bool { return strings.Contains(a.Text, syscall.ENETUNREACH.Error()) }) {
		return false
	}
	state.EachResource(c, func(res *policy.Resource) {
		for _, ip := range static.WrittenValues(res.Params, "ip") {
			network, err := netip.ParsePrefix(ip)
			found = found || err == nil && slices.ContainsFunc(t.members, func(m balance.Server) bool { return network.Contains(m.Address) })
		}
	})
	return found
}

// tryBackups has the other nodes that may run a virtual server make the director's trial too.
func tryBackups(r *precheck.Round, t *serverTrial) {
	if needsAddresses(t.config, t.members) {
		return
	}
	t.backups = map[string][]check.Answer{}
	for _, node := range r.Places[t.resource] {
		if node != t.node {
			q := t.question()
			q.Aside = true
			r.Ask(node, q, func(a precheck.Answer) { t.backups[node] = a.Checks })
		}
	}
}

// failedFromBackups warns of the servers that are good by the director's verdicts and fail from another node.
// Of a check that cannot be made there, askForChecks tells.
func (t *serverTrial) failedFromBackups(verdicts map[string]balance.Verdict) (out finding.List) {
	for _, node := range slices.Sorted(maps.Keys(t.backups)) {
		there, n := *t, len(t.asked)
		if there.answers = t.backups[node]; len(there.answers) != n*len(t.members) || there.awaitsAddress(t.config) {
			continue
		}
		var failed badServers
		for i, m := range t.members {
			own := there.answers[i*n : (i+1)*n]
			if bad := slices.IndexFunc(own, func(a check.Answer) bool { return !a.OK && !a.Unable }); bad >= 0 && verdicts[m.Name].Good {
				failed.add(m.Name, own[bad])
			}
		}
		if len(failed.names) > 0 {
			text := fmt.Sprintf("%s; if %s moved to this node, it would lose %d of %d servers that are healthy when checked from %s: %s", failed.first, t.resource, len(failed.names), len(t.members), t.node, precheck.SomeNames(failed.names))
			out = append(out, precheck.OnNodes([]string{node}, finding.Finding{Code: precheck.ServersFail, Level: finding.Warn, Resource: t.resource, At: t.at, Text: text}))
		}
	}
	return out
}
