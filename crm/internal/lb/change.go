package lb

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Outlook is the cluster once a plan has been carried out.
type Outlook struct {
	View
	Nodes map[string][]string // on which each primitive runs then
}

// members are the servers of a service then.
func (o Outlook) members(s balance.Service) []balance.Server {
	c := o.State.Config.Policy
	var nodes []string
	if clone := state.FindResource(c, s.Clone); clone != nil {
		nodes = slices.Sorted(maps.Keys(o.State.Nodes))
		for part := range state.Descendants(clone) {
			if state.FindResource(c, part).Kind == policy.Primitive {
				nodes = slices.DeleteFunc(nodes, func(node string) bool { return !slices.Contains(o.Nodes[part], node) })
			}
		}
	}
	return s.Members(o.serversAt(nodes))
}

// Effects is what a change does to the virtual servers that run before and after it, in sentences.
type Effects struct {
	Unserved  []string // those that it leaves without a server
	Undrained []string // drained servers that it gives connections under another name
	Resets    []string // connections of an earlier director that it ends
}

// Compare tells the effects of a change from the outlooks without and with it.
func Compare(without, with Outlook) (e Effects) {
	state.EachResource(with.State.Config.Policy, func(r *policy.Resource) {
		s, ok := Service(r)
		if !ok || len(with.Nodes[r.ID]) == 0 {
			return
		}
		id, old := without.predecessor(r.ID, s)
		if id == "" {
			return
		}
		settings, verdicts := without.Settings(id), without.Verdicts(id)
		before := old.Decide(without.members(old), settings, verdicts)
		members, carried := with.members(s), map[string]balance.Verdict{}
		formerly := map[string]string{} // a verdict is about an address and a port, whatever the server is called
		for _, m := range members {
			if i := slices.IndexFunc(before.Servers, func(o balance.ServerStatus) bool { return old.Target(o.Server) == s.Target(m) }); i >= 0 {
				formerly[m.Name] = before.Servers[i].Name
			}
			if verdict, judged := verdicts[formerly[m.Name]]; judged {
				carried[m.Name] = verdict
			}
		}
		after := s.Decide(members, with.Settings(r.ID), carried)
		if LosesLastServer(before, after) {
			e.Unserved = append(e.Unserved, unserved(r.ID, s, after))
		}
		if text := resets(r.ID, old, s); text != "" {
			e.Resets = append(e.Resets, text)
		}
		for _, server := range after.Servers {
			if was := formerly[server.Name]; settings[was].Drained && server.InRotation && (was != server.Name || id != r.ID) {
				e.Undrained = append(e.Undrained, fmt.Sprintf("%s is drained as %s of %s, but gets connections as %s of %s: a drain goes by name", server.Endpoint(), was, id, server.Name, r.ID))
			}
		}
	})
	return e
}

// resets says which connections a change ends because the director has not seen them yet, or is "".
func resets(resource string, old, s balance.Service) string {
	var gone []string
	for _, server := range old.Servers {
		if !slices.ContainsFunc(s.Servers, func(kept balance.Server) bool { return old.Target(server) == s.Target(kept) }) {
			gone = append(gone, server.Endpoint())
		}
	}
	const which = "that have been silent since its last change of director, if there are any; 'ss -tn' on a server shows its connections"
	switch {
	case !old.Adopts():
	case old.Sticky != s.Sticky || old.Slots != s.Slots:
		return fmt.Sprintf("%s resets connections %s", resource, which)
	case len(gone) > 0:
		return fmt.Sprintf("%s resets the connections to %s %s", resource, strings.Join(gone, ", "), which)
	}
	return ""
}

// predecessor is the running virtual server of that name, or else one that has the address and a port of s.
func (o Outlook) predecessor(name string, s balance.Service) (id string, old balance.Service) {
	state.EachResource(o.State.Config.Policy, func(r *policy.Resource) {
		other, ok := Service(r)
		if !ok || id == name || o.Director(r.ID) == "" {
			return
		}
		if r.ID == name || other.Address == s.Address && slices.ContainsFunc(other.Listen, func(l balance.Listen) bool { return slices.Contains(s.Listen, l) }) {
			id, old = r.ID, other
		}
	})
	return id, old
}

// LosesLastServer reports whether new connections went to servers that had not failed and no longer do,
// or went to failed ones that were kept and now reach none.
func LosesLastServer(before, after balance.Status) bool {
	return after.Fallback != "" && (before.Fallback == "" || before.Fallback == balance.Keep && after.Fallback != balance.Keep)
}

// unserved says why no server takes connections, and what becomes of them.
func unserved(resource string, s balance.Service, st balance.Status) string {
	const most = 4
	var reasons []string
	for _, server := range st.Servers[:min(len(st.Servers), most)] {
		switch server.State {
		case balance.Failed:
			reasons = append(reasons, server.Name+" has failed")
		case balance.Drained:
			reasons = append(reasons, server.Name+" is drained")
		default:
			reasons = append(reasons, server.Name+" has weight 0")
		}
	}
	if more := len(st.Servers) - most; more > 0 {
		reasons = append(reasons, fmt.Sprintf("and %d more", more))
	} else if len(st.Servers) == 0 {
		reasons = append(reasons, s.Clone+" runs nowhere")
	}
	return fmt.Sprintf("%s is left without a server that serves (%s): new connections %s", resource, strings.Join(reasons, ", "), st.Fallback.Effect())
}
