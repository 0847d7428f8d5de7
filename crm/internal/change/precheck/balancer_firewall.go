package precheck

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// A firewall may stop the clients of a virtual server whose checks all pass. So every node that may become the director
// judges its own. That refuses nothing: the firewall may be the next thing that the operator changes.

// Sites are the virtual servers that each node may run when it is not in standby. addresses are those of the nodes.
func Sites(st *state.State, now time.Time, addresses map[string][]string) map[string][]balance.Site {
	v := lb.View{State: st, Addresses: addresses, Now: now}
	if len(v.VirtualServers()) == 0 {
		return nil
	}
	return v.Sites(Possible(st.AsConfigured(now)))
}

// AskFirewalls asks about the firewall for the virtual servers of the round. The round of a configuration also
// asks members that are in standby or banned, for that is when firewalls are worked on.
func (r *Round) AskFirewalls(now time.Time, addresses map[string][]string) {
	st := *r.state
	if r.after != nil {
		st.Config.Policy, st.Removed = r.after, nil
	}
	asked, anywhere := map[string]map[string]bool{}, map[string]bool{}
	for node, questions := range r.Questions {
		asked[node] = map[string]bool{}
		for _, q := range questions {
			asked[node][state.BaseName(q.Resource)], anywhere[state.BaseName(q.Resource)] = true, true
		}
	}
	for node, sites := range Sites(&st, now, addresses) {
		sites = slices.DeleteFunc(sites, func(s balance.Site) bool {
			return !asked[node][s.Resource] && !(r.after != nil && anywhere[s.Resource] && st.Nodes[node] != nil && st.Nodes[node].Phase == state.PhaseMember)
		})
		r.askFirewall(node, sites)
	}
}

func (r *Round) askFirewall(node string, sites []balance.Site) {
	if text, err := json.Marshal(sites); err == nil && len(sites) > 0 {
		r.ask(node, AskFirewall.about(sites[0].Resource, "sites", string(text)), func(a Answer) { r.takeObjections(node, sites[0].Resource, a) })
	}
}

// AskFirewallOf asks one node about one virtual server. The log may not know yet of a reload just before.
func (r *Round) AskFirewallOf(node, resource string, addresses map[string][]string) {
	r.askFirewall(node, slices.DeleteFunc(Sites(r.state, r.now, addresses)[node], func(s balance.Site) bool { return s.Resource != resource }))
}

// Drops is the first answer that a firewall stops clients, or "".
func (r *Round) Drops() string { return r.drops }

// firewall answers with the objections to this node's firewall.
func (Machine) firewall(_ context.Context, q Question) Answer {
	var sites []balance.Site
	_ = json.Unmarshal([]byte(q.Params["sites"]), &sites) // then there are none
	return Answer{Objections: balance.Firewall(sites)}
}

func (r *Round) takeObjections(node, resource string, a Answer) {
	for _, o := range a.Objections {
		if len(o.Stops) > 0 && r.drops == "" {
			r.drops = o.Text
		}
		f, said := finding.Finding{Resource: resource}, Answer{Finding: a.Finding, Reason: o.Text}
		if len(o.Resources) > 0 {
			f.Resource = o.Resources[0]
		}
		if !o.Certain {
			said.Finding = FirewallDoubt
		}
		if o.Certain || r.after != nil { // a move is no occasion to repeat doubts
			r.remarks.note(node, said, f)
		}
	}
}
