package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// stranded lists what ran on nodes that are lost and not fenced. The plan has it start
// elsewhere after the fencing, so the plan does not list it as blocked, although it is
// unavailable.
func (b *statusBuilder) stranded() {
	b.sinceWhen()
	for _, n := range b.out.Nodes {
		if !n.Unclean || n.Remote {
			continue
		}
		for _, p := range b.out.Placement {
			if p.Node != n.Name || !lookup.Active(p) {
				continue
			}
			task, text := policy.TaskStart, fmt.Sprintf("last run on %s, which is lost since %s and not fenced yet", n.Name, n.Since.Format(lookup.TimeFormat))
			if p.Role == policy.RolePromoted {
				task = policy.TaskPromote
			}
			switch {
			case p.Unmanaged && !n.Maintenance:
				text += "; not managed (maintenance), so the fencing alone starts nothing"
			case !p.Unmanaged && !b.wantedBeside(p):
				continue
			}
			b.out.Stranded = append(b.out.Stranded, policy.Blocked{
				Task: task, Resource: p.Resource, Reasons: []policy.Reason{{Rule: "node-lost", Object: n.Name, Text: text}},
			})
		}
	}
	b.behindFencing()
}

// behindFencing adds the other starts and promotions that wait for a failed fencing, and warns of what runs
// now and would wait, too.
func (b *statusBuilder) behindFencing() {
	named, waiting := map[string]bool{}, lookup.BehindFailedFencing(b.state, b.decision)
	for _, x := range b.out.Stranded {
		named[state.BaseName(x.Resource)] = true
	}
	for _, id := range mapkeys.Sorted(waiting) {
		if x := waiting[id]; (x.Task == policy.TaskStart || x.Task == policy.TaskPromote) && !named[state.BaseName(x.Resource)] {
			named[state.BaseName(x.Resource)] = true
			b.out.Stranded = append(b.out.Stranded, x)
		}
	}
	for _, node := range mapkeys.Sorted(b.state.Fencing) {
		if !lookup.FencingFails(b.state, node) {
			continue
		}
		var names []string
		devices, without := lookup.FenceDevices(b.state), b.state.Without(node)
		for _, p := range b.out.Placement {
			name := state.BaseName(p.Resource)
			if _, absent := slices.BinarySearch(without, name); lookup.Running(p) && p.Node != node && !absent && !named[name] && !devices[name] {
				named[name], names = true, append(names, name)
			}
		}
		if len(names) > 0 {
			b.warn("it is not certain that %s does not run %s: until it is fenced, nothing of that starts again after a stop or a failure", node, plain.Few(names, 5))
		}
	}
}

// notEmptied warns of failures whose on-fail = standby is not followed.
func (b *statusBuilder) notEmptied() {
	for _, x := range b.decision.NotEmptied {
		b.warn("%s failed on %s, which is not put in standby for that: %s; %s", x.Resource, x.Node, x.Why, x.WayOut)
	}
}

// wantedBeside says whether the plan has a resource take the place of a lost one on another
// node. The copies of a clone stand for themselves, but for the promoted one.
func (b *statusBuilder) wantedBeside(lost policy.Placement) bool {
	name, _, clone := strings.Cut(lost.Resource, ":")
	if clone && lost.Role != policy.RolePromoted {
		return false
	}
	return slices.ContainsFunc(b.decision.Plan.Placement, func(p policy.Placement) bool {
		other, _, _ := strings.Cut(p.Resource, ":")
		return other == name && p.Node != lost.Node && lookup.Active(p) && (!clone || p.Role == policy.RolePromoted)
	})
}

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
