package lbcheck

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// A mistyped check or port fails all servers of a virtual server at once. So when the checks, the
// servers or the weights of a running one change, its director tries the checks first.
//
// Invariant: a change is refused, unless forced, if the virtual server has a server for new
// connections now and would have none that passes, or has its quorum and would not.
// If the change may also mend the servers, or the way to them, it is a warning.

// serverTrial is a changed virtual server whose checks are tried on its director.
type serverTrial struct {
	resource, node string
	at             policy.Pos // of what has changed
	config         *policy.Config
	own            map[string]bool // the addresses of the nodes and resources
	service        balance.Service
	members        []balance.Server
	serves         bool                      // it has a server for new connections now
	quorate        bool                      // it has enough good servers now for its new quorum
	asked          []check.Check             // the service's, and then a connection if no check asks a new port
	answers        []check.Answer            // by member and then by check
	backups        map[string][]check.Answer // the same from the other nodes that may run it
}

// AskForChange adds the questions about the virtual servers that differ from those of before. addresses are those of the nodes.
func AskForChange(r *precheck.Round, before *policy.Config, addresses map[string][]string) {
	tryServers(r, before, r.After, addresses)
	askForPorts(r)
	AskFirewalls(r, r.Now, addresses)
}

// tryServers asks the directors about virtual servers whose checks or servers differ between two configurations.
func tryServers(r *precheck.Round, before, after *policy.Config, addresses map[string][]string) {
	v := lb.View{State: r.State, Addresses: addresses, Now: r.Now}
	own := ownAddresses(after, addresses)
	state.EachResource(after, func(res *policy.Resource) {
		s, ok := lb.Service(res)
		if ok {
			trySorry(r, v.Director(res.ID), s, state.FindResource(before, res.ID), res)
		}
		if !ok || len(s.Checks) == 0 {
			return
		}
		t := &serverTrial{resource: res.ID, node: v.Director(res.ID), config: after, own: own, service: s, members: v.Members(s)}
		old, runs := lb.Service(state.FindResource(before, res.ID))
		targets, checks := targetsOf(s, t.members), check.Text(s.Checks...)
		moved := !maps.Equal(lists.Set(targets), lists.Set(targetsOf(old, v.Members(old))))
		newProtocol := slices.ContainsFunc(s.Listen, func(l balance.Listen) bool {
			return !slices.ContainsFunc(old.Listen, func(o balance.Listen) bool { return o.Protocol == l.Protocol })
		})
		switch {
		case t.node == "" || len(targets) == 0:
			return
		case checks != check.Text(old.Checks...):
			t.at = static.ParamPos(*res, "checks")
		case moved, !maps.Equal(lists.Set(t.members), lists.Set(v.Members(old))): // also by name: a drain ends with its server's name
			t.at = static.ParamPos(*res, "server", "port", "servers")
		case newProtocol:
			t.at = static.ParamPos(*res, "listen")
		default:
			return
		}
		if runs {
			now := old.Decide(v.Members(old), v.Settings(res.ID), v.Verdicts(res.ID))
			t.serves, t.quorate = now.Fallback == "", now.Good >= s.Quorum
		}
		if t.asked = s.Checks; moved || newProtocol {
			t.asked = s.TrialChecks(t.members)
		}
		tryDirector(r, t)
		if moved || checks != check.Text(old.Checks...) {
			tryBackups(r, t)
		}
	})
}

func tryDirector(r *precheck.Round, t *serverTrial) {
	r.Judge(func() finding.List { return failedServers(r, t) })
	r.Ask(t.node, t.question(), func(a precheck.Answer) { t.answers = a.Checks })
}

func (t *serverTrial) question() precheck.Question {
	return precheck.Trial(t.resource, check.Text(t.asked...), targetsOf(t.service, t.members)...)
}

func targetsOf(s balance.Service, members []balance.Server) []check.Target {
	return lists.Map(members, s.Target)
}

// failedServers tells of the servers that did not pass.
func failedServers(r *precheck.Round, t *serverTrial) finding.List {
	verdicts, texts := t.verdicts()
	out := t.failedFromBackups(verdicts)
	if len(texts) == 0 {
		return out
	}
	f := finding.Finding{Code: precheck.ServersFail, Level: finding.Warn, Resource: t.resource, At: t.at, Text: strings.Join(texts, "; ")}
	settings := lb.View{State: r.State, Now: r.Now}.Settings(t.resource)
	harms := false
	if then := t.service.Decide(t.members, settings, verdicts); then.Fallback != "" {
		f.Text, harms = f.Text+"; no healthy server would be left for new connections", t.serves
	} else if then.Good < then.Quorum {
		f.Text, harms = fmt.Sprintf("%s; the number of healthy servers would be below the quorum of %d", f.Text, then.Quorum), t.quorate
	}
	if harms && !slices.ContainsFunc(r.CaseOrder, func(name string) bool { return mayMend(r, r.Cases[name], t) }) {
		f.Level = finding.NeedsForce
	}
	return append(out, precheck.OnNodes([]string{t.node}, f))
}

// mayMend says whether a changed resource may make servers pass. One that is no address may do so if they
// run on the cluster. An address may be a server's, or be in a network or bring a route that the director lacks.
func mayMend(r *precheck.Round, c *precheck.Case, t *serverTrial) bool {
	if c.Agent.Type == state.VirtualServerType {
		return false
	}
	ip, isAddress := precheck.AddressIn(c.Params["ip"])
	if !isAddress {
		return t.service.Clone != "" || slices.ContainsFunc(t.members, func(m balance.Server) bool { return t.own[m.Address.String()] })
	}
	own := netip.MustParseAddr(ip) // addressIn has read it
	network, err := netip.ParsePrefix(c.Params["ip"])
	if err != nil {
		network = netip.PrefixFrom(own, own.BitLen()/2)
	}
	return slices.ContainsFunc(t.members, func(m balance.Server) bool {
		return m.Address == own || goesWith(r, c.Resource, t) && (network.Contains(m.Address) || c.Params["routes"] != "")
	})
}

// goesWith says whether a resource is in one group with the virtual server or with its address.
func goesWith(r *precheck.Round, resource string, t *serverTrial) bool {
	return slices.ContainsFunc(t.config.Resources, func(top policy.Resource) bool {
		parts := state.Descendants(&top)
		return parts[resource] && (parts[t.resource] || precheck.AddressesIn(&policy.Config{Resources: []policy.Resource{top}})[t.service.Address.String()])
	})
}

// verdicts judges each server by its answers, and tells of those that are not good. There are none if the
// director has not answered.
func (t *serverTrial) verdicts() (verdicts map[string]balance.Verdict, texts []string) {
	n := len(t.asked)
	if len(t.answers) != n*len(t.members) {
		return nil, nil
	}
	failed, closed := badServers{effect: "would not pass"}, badServers{effect: "would be marked healthy but serve no clients, since no check tests their port"}
	verdicts = map[string]balance.Verdict{}
	for i, m := range t.members {
		own := t.answers[i*n : (i+1)*n]
		bad := slices.IndexFunc(own, func(a check.Answer) bool { return !a.OK })
		if verdicts[m.Name] = (balance.Verdict{Good: bad < 0}); bad >= len(t.service.Checks) {
			closed.add(m.Name, own[bad])
		} else if bad >= 0 {
			failed.add(m.Name, own[bad])
		}
	}
	for _, b := range []badServers{failed, closed} {
		if len(b.names) > 0 {
			texts = append(texts, fmt.Sprintf("%s; %d of %d servers of %s %s: %s", b.first, len(b.names), len(t.members), t.resource, b.effect, precheck.SomeNames(b.names)))
		}
	}
	if slices.ContainsFunc(t.members, func(m balance.Server) bool { return !verdicts[m.Name].Good && m.Port == 0 && m.Address.Is6() }) {
		texts = append(texts, "an IPv6 address with a port is written [ADDRESS]:PORT")
	}
	return verdicts, texts
}

// badServers are those whose bad answers have the same effect.
type badServers struct {
	effect, first string // first is the first of these answers
	names         []string
}

func (b *badServers) add(name string, a check.Answer) {
	b.names, b.first = append(b.names, name), cmp.Or(b.first, a.String())
}

// ownAddresses are those of the nodes and of a configuration's resources.
func ownAddresses(c *policy.Config, addresses map[string][]string) map[string]bool {
	own := precheck.AddressesIn(c)
	for _, links := range addresses {
		for _, text := range links {
			if at, err := netip.ParseAddrPort(text); err == nil {
				own[at.Addr().String()] = true
			}
		}
	}
	return own
}

// trySorry has the director connect once to a new sorry server. No check asks that one, so a mistyped
// address would show only when all servers have failed.
func trySorry(r *precheck.Round, director string, s balance.Service, before, after *policy.Resource) {
	if director == "" || s.Sorry == nil || s.Method != "nat" || slices.ContainsFunc(s.Listen, func(l balance.Listen) bool { return l.Protocol != "tcp" }) {
		return
	}
	if lb.Params(before)["sorry"] == lb.Params(after)["sorry"] {
		return
	}
	q := precheck.Trial(after.ID, string(check.TCP), s.Target(*s.Sorry))
	q.Aside = true
	r.Try(director, q, func(a check.Answer) finding.Finding {
		text := a.String() + "; the sorry (fallback) server of " + after.ID + " could not serve clients"
		return finding.Finding{Code: precheck.ServersFail, Level: finding.Warn, Resource: after.ID, At: static.ParamPos(*after, "sorry"), Text: text}
	})
}
