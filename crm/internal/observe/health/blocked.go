package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// listStranded lists what ran on nodes that are lost and not fenced, and what else waits for a failed fencing.
// The plan starts these after the fencing, so it does not list them as blocked.
func listStranded(b *report.Builder) {
	for _, n := range b.Out.Nodes {
		if !n.Unclean || n.Remote {
			continue
		}
		for _, p := range b.Out.Placement {
			if p.Node != n.Name || !lookup.Active(p) {
				continue
			}
			task, text := policy.TaskStart, fmt.Sprintf("last ran on %s, which has been lost since %s and is not fenced yet", n.Name, n.Since.Format(lookup.TimeFormat))
			if p.Role == policy.RolePromoted {
				task = policy.TaskPromote
			}
			switch {
			case p.Unmanaged && !n.Maintenance:
				text += "; not managed (maintenance), so it will stay stopped even after fencing"
			case !p.Unmanaged && !wantedBeside(b, p):
				continue
			}
			b.Out.Stranded = append(b.Out.Stranded, policy.Blocked{
				Task: task, Resource: p.Resource, Reasons: []policy.Reason{{Rule: "node-lost", Object: n.Name, Text: text}},
			})
		}
	}
	named, waiting := strandedNames(b), lookup.BehindFailedFencing(b.State, b.Decision)
	for _, id := range mapkeys.Sorted(waiting) {
		if x := waiting[id]; (x.Task == policy.TaskStart || x.Task == policy.TaskPromote) && !named[state.BaseName(x.Resource)] {
			named[state.BaseName(x.Resource)] = true
			b.Out.Stranded = append(b.Out.Stranded, x)
		}
	}
}

func strandedNames(b *report.Builder) map[string]bool {
	named := map[string]bool{}
	for _, x := range b.Out.Stranded {
		named[state.BaseName(x.Resource)] = true
	}
	return named
}

// behindFailedFencing finds what runs now, and would wait for a failed fencing after a stop or a failure.
func behindFailedFencing(b *report.Builder) {
	named := strandedNames(b)
	for _, node := range mapkeys.Sorted(b.State.Fencing) {
		if !lookup.FencingFails(b.State, node) {
			continue
		}
		var names []string
		devices, without := lookup.FenceDevices(b.State), b.State.Without(node)
		for _, p := range b.Out.Placement {
			name := state.BaseName(p.Resource)
			if _, absent := slices.BinarySearch(without, name); lookup.Running(p) && p.Node != node && !absent && !named[name] && !devices[name] {
				named[name], names = true, append(names, name)
			}
		}
		if len(names) > 0 {
			b.Warn(AwaitsFencing, "%s may still be running %s: until the node is fenced, these resources cannot restart after a stop or a failure", node, plain.Few(names, 5)).On(node)
		}
	}
}

// wantedBeside reports whether the plan replaces a lost instance on another node. Of a clone's instances, only the promoted one is replaced.
func wantedBeside(b *report.Builder, lost policy.Placement) bool {
	name, _, clone := strings.Cut(lost.Resource, ":")
	if clone && lost.Role != policy.RolePromoted {
		return false
	}
	return slices.ContainsFunc(b.Decision.Plan.Placement, func(p policy.Placement) bool {
		other, _, _ := strings.Cut(p.Resource, ":")
		return other == name && p.Node != lost.Node && lookup.Active(p) && (!clone || p.Role == policy.RolePromoted)
	})
}

// RuleDownSince is the rule of the reason that says since when a blocked resource does not run.
const RuleDownSince = "down-since"

// sideRules are those of reasons that count as the cause of a blocked action only if it has no other.
// That one node is away is seldom why none can run a resource.
var sideRules = []string{"standby", "offline", RuleDownSince, decide.RuleSpared, decide.RuleRetried, decide.RuleUntried}

func blockedActions(b *report.Builder) {
	stops, waiting, told := stopsByHand(b), waitingMembers(b), map[string]bool{}
	for _, members := range waiting {
		for _, name := range members {
			told[name] = true
		}
	}
	for _, x := range b.Out.Blocked {
		if x.Task == policy.TaskStart && told[x.Resource] {
			continue
		}
		what := strings.TrimSpace(x.Task + " " + x.Resource)
		if x.Node != "" {
			what += " on " + x.Node
		}
		e := b.Critical(Blocked, "%s is blocked", what).About(x.Resource, x.Node)
		if members := waiting[x.Resource]; x.Task == policy.TaskStart && members != nil {
			e.Text += " (and with it " + plain.Few(members, 3) + ")"
		}
		main := max(0, slices.IndexFunc(x.Reasons, func(why policy.Reason) bool { return !slices.Contains(sideRules, why.Rule) }))
		for i, why := range x.Reasons {
			if i == main {
				e.Text += ": " + why.Text
			} else if why.Rule == decide.RuleSpared {
				e.Text += "; " + why.Text
			} else if why.Rule == decide.RuleRetried || why.Rule == decide.RuleUntried {
				e.Detail = strings.TrimPrefix(e.Detail+"; "+why.Text, "; ")
			}
			e.Fix = cmp.Or(e.Fix, stops[why.Object])
		}
		if at := downSince(b.State, x.Resource); at > 0 {
			e.WithSince(time.Unix(at, 0).UTC())
		}
	}
}

// stopsByHand has the commands that take back an operator's stop or demotion. The keys are what a reason may name:
// the resource, its parts, and the colocations with it.
func stopsByHand(b *report.Builder) map[string]string {
	undo := map[string]string{}
	if len(b.Out.Blocked) == 0 {
		return undo
	}
	for _, m := range b.Out.Manual {
		role := policy.Role(b.State.Settings.Resources[m.Object].TargetRole)
		if m.ID == "target-role-"+m.Object && (role == policy.RoleStopped || role == policy.RoleUnpromoted) {
			for part := range state.Descendants(state.FindResource(b.Config, m.Object)) {
				undo[part] = m.Undo
			}
		}
	}
	for _, k := range b.Config.Constraints {
		if c := k.Colocation; c != nil && undo[c.With] != "" {
			undo[c.ID] = undo[c.With]
		}
	}
	return undo
}

// addDownSince adds to each blocked start since when the resource does not run.
func addDownSince(b *report.Builder) {
	for i, x := range b.Out.Blocked {
		if at := downSince(b.State, x.Resource); x.Task == policy.TaskStart && at > 0 {
			b.Out.Blocked[i].Reasons = append(slices.Clip(x.Reasons), policy.Reason{ // the decision is shared
				Rule: RuleDownSince, Object: x.Resource, Text: "it has not been running since " + time.Unix(at, 0).UTC().Format(lookup.TimeFormat),
			})
		}
	}
}

// downSince is when a resource ended where it ran last, in Unix seconds. If it ran nowhere, it is when its first start failed.
// It is 0 if that is not known. The stop that follows a failed start does not count.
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
