package lookup

import (
	"cmp"

	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/render"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// DegradedResult is the result that makes an instance degraded, if there is one. It always has a reason.
func DegradedResult(h *state.ResourceHistory) (last policy.OpRecord, degraded bool) {
	for _, r := range h.Records {
		if InGrace(r) {
			return r, true // a later result of the agent says nothing of the check
		}
		if r.CallID > last.CallID {
			last = r
		}
	}
	last.ExitReason = cmp.Or(last.ExitReason, "the agent did not report a reason")
	return last, last.Degraded()
}

// DegradedOn is the reason why a part of a resource is degraded on a node, or "".
func DegradedOn(st *state.State, resource, node string) string {
	return degradedResultOn(st, resource, node).ExitReason
}

// CannotRestartOn reports whether a resource's agent has said on a node that it would not start there again.
func CannotRestartOn(st *state.State, resource, node string) bool {
	return forbidsRestart(degradedResultOn(st, resource, node))
}

func degradedResultOn(st *state.State, resource, node string) policy.OpRecord {
	if n := st.Nodes[node]; n != nil {
		parts := state.Descendants(state.FindResource(st.Config.Policy, resource))
		for _, name := range mapkeys.Sorted(n.History) {
			if last, is := DegradedResult(n.History[name]); is && parts[state.BaseName(name)] {
				return last
			}
		}
	}
	return policy.OpRecord{}
}

// WhyFailing tells of one of some resources whose latest check or monitor on a node was bad, or is "".
func WhyFailing(n *state.Node, resources map[string]bool) string {
	if n == nil {
		return ""
	}
	for _, instance := range mapkeys.Sorted(n.History) {
		if !resources[state.BaseName(instance)] {
			continue
		}
		h := n.History[instance]
		var latest int64
		for _, r := range h.Records {
			latest = max(latest, int64(r.CallID))
		}
		for _, id := range mapkeys.Sorted(h.Records) {
			r := h.Records[id]
			if current := int64(r.CallID) == latest || !r.Ended && !state.IsLastFailure(id); r.IntervalMS > 0 && current && (FailedRecord(r) || InGrace(r)) {
				return state.BaseName(instance) + " fails there: " + cmp.Or(r.ExitReason, render.ResultText(r.RC))
			}
		}
	}
	return ""
}

// InGrace reports whether a record is of a running check that has not passed since it began.
func InGrace(r policy.OpRecord) bool { return !r.Ended && fault.CheckNotPassed(r) }

func FailedRecord(rec policy.OpRecord) bool {
	if rec.Degraded() {
		return false // the status tells of it
	}
	st := policy.Status{Nodes: []policy.NodeState{{History: []policy.ResourceHistory{{Ops: []policy.OpRecord{rec}}}}}}
	return len(render.Failures(&st)) > 0
}
