package follow

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/render"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// ended finds results of operations that were ordered after the change. The
// history keeps the last one of each kind, which is enough for all but the
// fastest sequences.
func (f *Follower) ended(s *state.State) []apitypes.Event {
	var out []apitypes.Event
	order := map[*apitypes.Ended]int64{} // when it was ordered
	for _, node := range mapkeys.Sorted(s.Nodes) {
		for _, name := range f.changed(s, node) {
			h := s.Nodes[node].History[name]
			out = append(out, f.failedNotifications(node, name, h, order)...)
			for _, id := range mapkeys.Sorted(h.Records) {
				rec := h.Records[id]
				key := fmt.Sprintf("done %s %s %d", node, name, rec.CallID)
				if rec.CallID <= int64(f.index) || f.seen[key] || rec.Status == policy.OpPending {
					continue
				}
				f.seen[key] = true
				e := apitypes.Ended{
					Task: h.Task(rec), Resource: name, Node: node, Interval: rec.IntervalMS, OK: !lookup.FailedRecord(rec),
					Result: render.ResultText(rec.RC), Reason: rec.ExitReason, ExecMS: rec.ExecMS,
				}
				switch {
				case !e.OK && f.undoes(name, rec):
					f.parts[state.BaseName(name)] = true // its next start is the change's
				case !e.OK && onlyReports(s, name, rec): // it is told, and fails no command
				case !e.OK:
					f.failed = append(f.failed, e)
				}
				left := leftKey(node, name)
				if e.Task == policy.TaskStart && f.before.running[left] && !f.seen[left] && s.Nodes[node].Joined <= f.index {
					stop := apitypes.Ended{Task: policy.TaskStop, Resource: name, Node: node, OK: true, Result: render.ResultText(0)}
					out, f.seen[left] = append(out, apitypes.Event{Ended: &stop}), true // the start has taken its place in the history
				}
				f.seen[left] = f.seen[left] || e.Task == policy.TaskStop
				out = append(out, apitypes.Event{Ended: &e})
				order[&e] = rec.CallID
			}
		}
	}
	// What waits for another one is ordered after its end. What has left no record came first.
	slices.SortStableFunc(out, func(a, b apitypes.Event) int { return cmp.Compare(order[a.Ended], order[b.Ended]) })
	// A removed resource leaves no record. It stops after its dependants, and before they start again.
	starts := func(e apitypes.Event) bool {
		return e.Ended.Task == policy.TaskStart || e.Ended.Task == policy.TaskPromote
	}
	if i := slices.IndexFunc(out, starts); i >= 0 {
		return slices.Insert(out, i, f.gone(s)...)
	}
	return append(out, f.gone(s)...)
}

// failedNotifications reports an instance's new notification failures, and adds them to order.
// They do not fail the command, because the cluster completes the change regardless.
func (f *Follower) failedNotifications(node, name string, h *state.ResourceHistory, order map[*apitypes.Ended]int64) (out []apitypes.Event) {
	for kind, rec := range h.Notifications {
		if key := fmt.Sprintf("notified %s %s %d", node, name, rec.CallID); rec.CallID > int64(f.index) && !f.seen[key] {
			e := &apitypes.Ended{
				Task: policy.TaskNotify, Resource: name, Node: node, ExecMS: rec.ExecMS,
				Result: lookup.NotificationResult(rec), Reason: strings.TrimSuffix(kind+": "+rec.ExitReason, ": "),
			}
			f.seen[key], order[e] = true, rec.CallID
			out = append(out, apitypes.Event{Ended: e})
		}
	}
	return out
}

// changed are the resources that the change is about and whose history on a node is not the one
// that was looked at before, sorted. A state never changes, so the same history is the same value.
func (f *Follower) changed(s *state.State, node string) []string {
	now, before := s.Nodes[node], &state.Node{}
	if f.looked != nil && f.looked.Nodes[node] != nil {
		before = f.looked.Nodes[node]
	}
	if now == before {
		return nil
	}
	var names []string
	for name, h := range now.History {
		if before.History[name] != h && f.concerns(name) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

func leftKey(node, resource string) string { return "left " + node + " " + state.BaseName(resource) }

// gone tells which removed resources have stopped since the last look.
func (f *Follower) gone(s *state.State) []apitypes.Event {
	var out []apitypes.Event
	var runs map[string]bool // by leftKey; made when it is needed
	for _, x := range f.before.leaving {
		key := leftKey(x.Node, x.Resource)
		if f.seen[key] {
			continue
		}
		if runs == nil {
			runs = f.stillThere(s)
		}
		if !runs[key] {
			f.seen[key] = true
			out = append(out, apitypes.Event{Ended: &x})
		}
	}
	return out
}

// stillThere are the removed resources that have not stopped, by leftKey. One has not if it was
// configured again meanwhile: then its history has gone on.
func (f *Follower) stillThere(s *state.State) map[string]bool {
	there := map[string]bool{}
	for _, r := range s.Removed {
		for resource, nodes := range r.On {
			for _, node := range nodes {
				there["left "+node+" "+resource] = true
			}
		}
	}
	for node, n := range s.Nodes {
		for name, h := range n.History {
			for _, rec := range h.Records {
				if rec.Operation == policy.TaskDemote || rec.CallID <= int64(f.index) {
					there[leftKey(node, name)] = true
				}
			}
		}
	}
	return there
}

// undoes says whether a record is that of a start that was ordered under an earlier configuration.
// Its failure is no failure of the change, which may be its very correction.
func (f *Follower) undoes(resource string, rec policy.OpRecord) bool {
	return f.object == "" && !f.parts[state.BaseName(resource)] && rec.Operation == policy.TaskStart && rec.TransitionID < int64(f.index)
}

// onlyReports says whether a record is that of a check with on-fail = "ignore".
func onlyReports(s *state.State, resource string, rec policy.OpRecord) bool {
	r := state.FindResource(s.Config.Policy, state.BaseName(resource))
	ignores := func(p policy.Pair) bool { return p.Name == "on-fail" && p.Value == "ignore" }
	return r != nil && rec.IntervalMS > 0 && slices.ContainsFunc(r.Operations.List, func(op policy.Op) bool {
		return op.Name == rec.Operation && op.Interval == fmt.Sprintf("%dms", rec.IntervalMS) && slices.ContainsFunc(op.Attributes, ignores)
	})
}

// WentBack reports an operator's move that has ended with the resource, or its promoted role,
// elsewhere: its agents prefer another node, or the target was lost on the way.
func WentBack(s *state.State, d *decide.Decision, m state.Move) []policy.Blocked {
	if m.Node == "" || m.Returns {
		return nil
	}
	at := lookup.Homes(s, d.Plan.Current, m.Resource)
	if len(at) == 0 || slices.Contains(at, m.Node) {
		return nil
	}
	what, task := m.Resource, policy.TaskStart
	if lookup.Promotable(s.Config.Policy, m.Resource) {
		what, task = "the promoted role", policy.TaskPromote
	}
	why := "the move finished with " + what + " on " + strings.Join(at, ", ")
	if n := s.Nodes[m.Node]; n != nil && (n.Phase != state.PhaseMember || n.Since > m.At) {
		why += ", because " + m.Node + " became unavailable: see 'crm history'"
	} else if failed := decide.PassedOver(s, m.Resource, m.Node); len(failed) > 0 {
		why += ": " + failed[0].Text
	} else {
		why += ": see 'crm explain " + m.Resource + " " + m.Node + "'"
	}
	return []policy.Blocked{{Resource: m.Resource, Node: m.Node, Task: task, Reasons: []policy.Reason{{Rule: "move", Object: m.Resource, Text: why}}}}
}

// moveOf is the move that a command asks for, if any. One with a lifetime is a rule, and counts if it
// would take the resource to its node.
func moveOf(w preview.World, from *state.State, cmd state.Command) state.Move {
	if m := cmd.StartMove; m != nil {
		return state.Move{Resource: m.Resource, Node: m.Node, Returns: m.Returns, At: w.Now.UnixMilli()}
	}
	if r := cmd.AddRule; r != nil && r.Expires != 0 && r.Pins(r.Resource) {
		if slices.Contains(lookup.Homes(from, w.Placement(w.With(from, cmd)), r.Resource), r.Node) {
			return state.Move{Resource: r.Resource, Node: r.Node, At: w.Now.UnixMilli()}
		}
	}
	return state.Move{}
}
