package health

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// sinceWhen adds to each start that cannot happen since when the resource does not run.
func (b *statusBuilder) sinceWhen() {
	b.out.Blocked = slices.Clone(b.out.Blocked) // the decision is everybody's
	for i, x := range b.out.Blocked {
		if at := downSince(b.state, x.Resource); x.Task == policy.TaskStart && at > 0 {
			b.out.Blocked[i].Reasons = append(slices.Clip(x.Reasons), policy.Reason{
				Rule: "down-since", Object: x.Resource, Text: "it does not run since " + time.Unix(at, 0).UTC().Format(lookup.TimeFormat),
			})
		}
	}
}

// downSince is when a resource ended where it ran last, in Unix seconds; if it ran nowhere, when its
// first start failed; 0 if nobody knows. The stop that follows a failed start ended nothing.
func downSince(s *state.State, resource string) int64 {
	ended, tried := int64(0), int64(0)
	for _, n := range s.Nodes {
		if slices.ContainsFunc(n.Kept, func(k state.Kept) bool { return k.Resource == resource }) {
			return 0 // it was left running there
		}
		h := n.History[resource]
		if h == nil {
			continue
		}
		if n.Phase == state.PhaseMember && n.MayRun(resource) {
			return 0 // it runs, and is only to be stopped and started
		}
		last, _ := h.LastRecord(resource)
		for id, r := range h.Records {
			if state.IsLastFailure(id) && r.Operation == policy.TaskStart {
				if tried == 0 || r.LastChange < tried {
					tried = r.LastChange
				}
				last = policy.OpRecord{}
				died := lastDeath(n, resource)
				if died > 0 && r.LastChange-died >= restartWithin {
					return 0 // it ran here, and may have done so again since
				}
				ended = max(ended, died)
			}
		}
		if last.Operation == policy.TaskStop {
			ended = max(ended, last.LastChange)
		}
	}
	since := cmp.Or(ended, tried)
	// A fenced node's history is gone, and the resource may have run there since.
	if slices.ContainsFunc(s.FenceLog, func(f state.FenceRecord) bool { return f.OK && f.Ended/1000 > since }) {
		return 0
	}
	for _, n := range s.Nodes { // so is that of a node that has left or booted
		if n.Since/1000 > since {
			return 0
		}
	}
	return since
}

// restartWithin is the seconds within which a start counts as the answer to a failure.
const restartWithin = 50

// lastDeath is when a resource was last found failed on a node where it ran, or 0.
func lastDeath(n *state.Node, resource string) (at int64) {
	for key, f := range n.Failures {
		if strings.HasPrefix(key, resource+"#"+policy.TaskMonitor) || strings.HasPrefix(key, resource+"#"+state.Noticed) {
			at = max(at, f.Last)
		}
	}
	return at
}
