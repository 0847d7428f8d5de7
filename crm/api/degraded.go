package api

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// degraded names what runs and is not as it should be, by its agent's last word.
func (b *statusBuilder) degraded() {
	for _, text := range degradedInstances(b.unusual) {
		b.warn("%s", text)
	}
}

// ofUncured finds what has failed, was started again, and still does not pass its check. Until the
// grace is over that is no new failure, yet the outage goes on unless another instance runs.
func (b *statusBuilder) ofUncured() []Finding {
	var out []Finding
	for _, f := range b.out.Failures {
		name := state.BaseName(f.Resource)
		running := slices.DeleteFunc(slices.Clone(b.placed[name]), func(p policy.Placement) bool { return !active(p) })
		unserved := len(running) > 0 && !slices.ContainsFunc(running, func(p policy.Placement) bool {
			return !strings.HasPrefix(degradedOn(b.unusual, name, p.Node), policy.CheckNotPassed)
		})
		if unserved && !slices.ContainsFunc(out, func(o Finding) bool { return o.Resource == name }) {
			out = append(out, Finding{
				Kind: FindingOther, Critical: true, Resource: name, Node: running[0].Node,
				Text: name + " was started again after a failure, and does not pass its check",
			})
		}
	}
	return out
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
		if r.Degraded() && !r.Ended && strings.HasPrefix(r.ExitReason, policy.CheckNotPassed) {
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
	for _, name := range sortedKeys(n.History) {
		if why := whyDegraded(n.History[name]); why != "" && parts[state.BaseName(name)] {
			return why
		}
	}
	return ""
}
