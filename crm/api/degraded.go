package api

import (
	"cmp"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// ofDegraded finds what runs and is not as it should be, by its agent's or its check's last word.
func ofDegraded(st *state.State) []Finding {
	var out []Finding
	for _, node := range mapkeys.Sorted(st.Nodes) {
		n := st.Nodes[node]
		if n.Phase != state.PhaseMember {
			continue
		}
		for _, name := range mapkeys.Sorted(n.History) {
			why := whyDegraded(n.History[name])
			f := Finding{Kind: FindingDegraded, Text: name + " on " + node + " is degraded: " + why, Node: node, Resource: state.BaseName(name)}
			if strings.HasPrefix(why, policy.CheckNotPassed) {
				f.Kind = FindingUnproven
			}
			if why != "" {
				f.Critical = takesNoWrites(st, f.Resource, node)
				out = append(out, f)
			}
		}
	}
	return out
}

// degradedInstances has a sentence for each degraded resource on a member.
func degradedInstances(st *state.State) []string {
	var out []string
	for _, f := range ofDegraded(st) {
		out = append(out, f.Text)
	}
	return out
}

// whyDegraded is the agent's reason if its latest result was "degraded", or "".
func whyDegraded(h *state.ResourceHistory) string {
	var last policy.OpRecord
	for _, r := range h.Records {
		if inGrace(r) {
			return r.ExitReason // the agent's later word says nothing of that
		}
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
	for _, name := range mapkeys.Sorted(n.History) {
		if why := whyDegraded(n.History[name]); why != "" && parts[state.BaseName(name)] {
			return why
		}
	}
	return ""
}
