package api

import (
	"cmp"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// degraded names what runs and is not as it should be, by its agent's last word.
func (b *statusBuilder) degraded() {
	for _, text := range degradedInstances(b.unusual) {
		b.warn("%s", text)
	}
}

// degradedInstances has a sentence for each degraded resource on a member.
func degradedInstances(st *state.State) []string {
	var out []string
	for _, node := range sortedKeys(st.Nodes) {
		n := st.Nodes[node]
		if n.Phase != state.PhaseMember {
			continue
		}
		for _, name := range sortedKeys(n.History) {
			if why := whyDegraded(n.History[name]); why != "" {
				out = append(out, name+" on "+node+" is degraded: "+why)
			}
		}
	}
	return out
}

// whyDegraded is the agent's reason if its latest result was "degraded", or "".
func whyDegraded(h *state.ResourceHistory) string {
	var last policy.OpRecord
	for _, r := range h.Records {
		if r.CallID > last.CallID {
			last = r
		}
	}
	if !last.Degraded() {
		return ""
	}
	return cmp.Or(last.ExitReason, "its agent does not say why")
}

// degradedOn is the reason why a part of a resource is degraded on a node, or "".
func degradedOn(st *state.State, resource, node string) string {
	n := st.Nodes[node]
	if n == nil {
		return ""
	}
	parts := state.Descendants(state.FindResource(st.Config.Policy, resource))
	for _, name := range sortedKeys(n.History) {
		if why := whyDegraded(n.History[name]); why != "" && parts[state.BaseName(name)] {
			return why
		}
	}
	return ""
}
