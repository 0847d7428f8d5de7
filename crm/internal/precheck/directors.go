package precheck

import (
	"net/netip"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/internal/lb"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/policy"
)

// Arriving is a round that has a node try a virtual server's checks on the servers that are good now, before it
// becomes the director. It asks nothing if a server has an address that the cluster moves, or if an
// address brings routes.
func Arriving(st *state.State, now time.Time, addresses map[string][]string, resource, node string) *Round {
	r := &Round{Questions: map[string][]Question{}, state: st, now: now}
	v := lb.View{State: st, Addresses: addresses, Now: now}
	s, ok := lb.Service(state.FindResource(st.Config.Policy, resource))
	if !ok || len(s.Checks) == 0 {
		return r
	}
	own, routed := addressesIn(st.Config.Policy), false
	state.EachResource(st.Config.Policy, func(res *policy.Resource) {
		routed = routed || len(paramValues(res, "routes")) > 0
	})
	verdicts := v.Verdicts(resource)
	good := slices.DeleteFunc(slices.Clone(v.Members(s)), func(m balance.Server) bool { return !verdicts[m.Name].Good })
	if routed || len(good) == 0 || slices.ContainsFunc(good, func(m balance.Server) bool { return own[m.Address.String()] }) {
		return r
	}
	r.serverTrials = []*serverTrial{{resource: resource, node: node, service: s, members: good, asked: s.Checks}}
	r.Questions[node] = []Question{Trial(resource, check.Text(s.Checks...), targetsOf(s, good)...)}
	return r
}

// TooFewPass tells of the answers to [Arriving] if every server has failed or the quorum would be lost, and is "" otherwise.
func (r *Round) TooFewPass() string {
	for _, t := range r.serverTrials {
		verdicts, texts := t.verdicts()
		good, quorum := t.service.Decide(t.members, nil, verdicts).Good, t.service.Quorum
		if !t.awaitsAddress(r.state.Config.Policy) && (good == 0 || good < quorum && len(t.members) >= quorum) {
			return strings.Join(texts, "; ")
		}
	}
	return ""
}

// awaitsAddress reports whether the node has no route to the servers, and an address of the cluster is in their network.
func (t *serverTrial) awaitsAddress(c *policy.Config) (found bool) {
	if !slices.ContainsFunc(t.answers, func(a check.Answer) bool { return strings.Contains(a.Text, syscall.ENETUNREACH.Error()) }) {
		return false
	}
	state.EachResource(c, func(res *policy.Resource) {
		for _, ip := range paramValues(res, "ip") {
			network, err := netip.ParsePrefix(ip)
			found = found || err == nil && slices.ContainsFunc(t.members, func(m balance.Server) bool { return network.Contains(m.Address) })
		}
	})
	return found
}

// Backups are the nodes that may run each running virtual server of the round, besides its director.
func (r *Round) Backups() map[string][]string {
	v, out := lb.View{State: r.state, Now: r.now}, map[string][]string{}
	for _, vs := range v.VirtualServers() {
		if director := v.Director(vs.ID); director != "" {
			out[vs.ID] = slices.DeleteFunc(slices.Clone(r.places[vs.ID]), func(node string) bool { return node == director })
		}
	}
	return out
}
