package alert

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// Between is [Of] for a caller without the outcome. It looks at all histories.
func Between(before, after *state.State) []Event {
	var all state.Outcome
	for _, n := range after.Nodes {
		all.Recorded = slices.AppendSeq(all.Recorded, maps.Keys(n.History))
	}
	return Of(before, after, all)
}

// Of lists the events that one log entry caused, in a fixed order. Consecutive states
// share their unchanged parts, so the comparison is cheap.
func Of(before, after *state.State, out state.Outcome) []Event {
	var events []Event
	recorded := slices.Compact(slices.Sorted(slices.Values(out.Recorded)))
	at := time.UnixMilli(after.Clock)
	for _, name := range slices.Sorted(maps.Keys(after.Nodes)) {
		old, now := before.Nodes[name], after.Nodes[name]
		if old == now {
			continue
		}
		if old == nil {
			old = &state.Node{Phase: state.PhaseDown}
		}
		events = append(events, membership(old, now)...)
		events = append(events, attributes(old, now)...)
		events = append(events, strays(old, now)...)
		events = append(events, operations(old, now, after.Index, recorded)...)
		events = append(events, lastStops(before, after, now)...)
	}
	events = slices.Concat(events, servers(before, after), jobs(before, after))
	for _, f := range after.FenceLog {
		if f.Index > before.Index {
			events = append(events, wrong(f)...)
			e := fenced(f)
			if why := after.Settings.Nodes[f.Target].Quarantine; why != "" && before.Settings.Nodes[f.Target].Quarantine == "" {
				e.Text += "; it stays in standby because it was " + why
			}
			events = append(events, e)
		}
	}
	for i := range events {
		events[i].Index, events[i].At = after.Index, at
		events[i].Text = plain.OneLine(events[i].Text) // it quotes services and users
	}
	return events
}

func membership(old, now *state.Node) []Event {
	e := Event{Kind: Node, Node: now.Name, State: "lost"}
	switch {
	case old.Phase != state.PhaseMember && now.Phase == state.PhaseMember:
		e.State, e.Text = "member", "node "+now.Name+" joined the cluster"
	case old.Phase == state.PhaseMember && now.Phase == state.PhaseMember && old.Boot != now.Boot && old.Leaving: // as the last node of a shutdown
		e.State, e.Text = "member", "node "+now.Name+" has rebooted: it powered off before it had finished leaving the cluster"
	case old.Phase == state.PhaseMember && now.Phase == state.PhaseMember && old.Boot != now.Boot: // as after a power failure of all nodes
		e.State, e.Text = "member", "node "+now.Name+" is back from a crash or power loss: its resources were interrupted"
	case old.Phase == state.PhaseMember && (now.Phase == state.PhaseLost || now.Fenced): // a takeover records loss and fencing at once
		e.Text = "node " + now.Name + " is lost"
	case old.Phase == state.PhaseMember && now.Phase == state.PhaseDown:
		e.Text = "node " + now.Name + " left the cluster"
	default:
		return nil
	}
	return []Event{e}
}

// attributesOf includes the node's faults, which recipients know as attributes.
func attributesOf(n *state.Node) map[string]string {
	all := n.Report.Faults.AsAttributes()
	maps.Copy(all, n.Attributes)
	return all
}

func attributes(old, now *state.Node) []Event {
	var events []Event
	before, after := attributesOf(old), attributesOf(now)
	names := maps.Clone(after)
	maps.Copy(names, before)
	for _, name := range slices.Sorted(maps.Keys(names)) {
		was, had := before[name]
		value, has := after[name]
		if was == value && had == has {
			continue
		}
		text := fmt.Sprintf("attribute %s of node %s is %q", name, now.Name, value)
		if !has {
			text = fmt.Sprintf("attribute %s of node %s was removed", name, now.Name)
		}
		events = append(events, Event{Kind: Attribute, Node: now.Name, Attribute: name, Value: value, Text: text})
	}
	return events
}

// strays tells of the copies that a node has just found running, like a probe that expected none.
func strays(old, now *state.Node) []Event {
	if slices.Equal(old.Faults().Of(fault.Stray), now.Faults().Of(fault.Stray)) {
		return nil
	}
	var events []Event
	known := old.Strays()
	for _, name := range slices.Sorted(maps.Keys(now.Strays())) {
		if _, told := known[name]; !told {
			events = append(events, Event{
				Kind: Resource, Node: now.Name, Resource: name, Task: policy.TaskMonitor, Expected: 7,
				Text: fmt.Sprintf("%s runs on %s, where the cluster did not start it: see 'crm status'", name, now.Name),
			})
		}
	}
	return events
}

// Stray reports whether the event tells of such a copy, and not of an operation.
func (e Event) Stray() bool {
	return e.Kind == Resource && e.Task == policy.TaskMonitor && e.Interval == 0 && e.Status == policy.OpDone && e.RC == 0 && e.Expected == 7
}

// operations finds the results that this entry brought. Monitors with the expected result
// cause no event.
func operations(old, now *state.Node, index uint64, recorded []string) []Event {
	var events []Event
	for _, name := range recorded {
		h := now.History[name]
		if h == nil || h == old.History[name] {
			continue
		}
		for _, id := range slices.Sorted(maps.Keys(h.Records)) {
			r := h.Records[id]
			if r.CallID != int64(index) || r.Status == policy.OpPending {
				continue
			}
			if quiet(r) && !remark(old.History[name], id, r) || len(events) > 0 && events[len(events)-1].Resource == name {
				continue // a failure stands in two records
			}
			r.Operation = h.Task(r)
			if e := operation(now.Name, name, r); !old.History[name].KnownDead() || !afterDeath(&e) {
				events = append(events, e)
			}
		}
	}
	return events
}

// afterDeath is for an event of a resource whose crash has been told. It reports whether the event only tells that again.
// A demotion that finds nothing running is told, but not as a failure.
func afterDeath(e *Event) (repeats bool) {
	if e.Task == policy.TaskDemote && e.Status == policy.OpDone && e.RC == 7 {
		e.Expected, e.Text = e.RC, fmt.Sprintf("%s on %s needed no demotion: it was not running any more", e.Resource, e.Node)
	}
	return e.Task == policy.TaskMonitor && (e.RC != e.Expected || e.Status != policy.OpDone)
}

// lastStops finds the stops by which something removed from the configuration has ended on
// a node: with them the state forgets it, so that they are in no history.
func lastStops(before, after *state.State, now *state.Node) []Event {
	old := before.Nodes[now.Name]
	if len(before.Removed) == len(after.Removed) || old == nil || old.Joined != now.Joined || old.Phase != now.Phase {
		return nil
	}
	var events []Event
	for _, id := range slices.Sorted(maps.Keys(before.Pending)) {
		op := before.Pending[id]
		name := op.Action.HistoryID
		if op.Node != now.Name || op.Action.Task != policy.TaskStop || after.Pending[id] != nil || old.History[name] == nil || now.History[name] != nil {
			continue
		}
		events = append(events, operation(now.Name, name, policy.OpRecord{Operation: policy.TaskStop}))
	}
	return events
}

// quiet reports whether a result needs no alert: a monitor with the expected result, or a
// probe with a normal answer.
func quiet(r policy.OpRecord) bool {
	if r.Operation != policy.TaskMonitor || r.Status != policy.OpDone {
		return false
	}
	answers := r.RC == 0 || r.RC == 7 || r.RC == 8 // running, not running, promoted
	return r.RC == r.ExpectedRC || r.IntervalMS == 0 && answers
}

// remark reports whether a healthy monitor result announces a repair that the agent made.
// Such a report has a reason and names the same order as the previous result.
func remark(old *state.ResourceHistory, id string, r policy.OpRecord) bool {
	if old == nil || r.IntervalMS == 0 || r.ExitReason == "" {
		return false
	}
	last, known := old.Records[id]
	return known && last.TransitionID == r.TransitionID
}

func operation(node, resource string, r policy.OpRecord) Event {
	task := r.Operation
	if task == state.Noticed {
		task = policy.TaskMonitor
	}
	e := Event{
		Kind: Resource, Node: node, Resource: resource, Task: task, Interval: time.Duration(r.IntervalMS) * time.Millisecond,
		RC: r.RC, Expected: r.ExpectedRC, Status: r.Status, Took: time.Duration(r.ExecMS) * time.Millisecond,
		Reason: plain.OneLine(r.ExitReason), Text: fmt.Sprintf("%s of %s on %s: ok", task, resource, node),
	}
	switch {
	case r.Degraded():
		e.Text = fmt.Sprintf("%s on %s is running but degraded", resource, node)
		if r.ExitReason != "" {
			e.Text += ": " + plain.OneLine(r.ExitReason)
		}
	case r.Status != policy.OpDone || r.RC != r.ExpectedRC:
		e.Text = fmt.Sprintf("%s of %s on %s failed: %s", task, resource, node, failure(r))
	case task == policy.TaskMonitor && r.ExitReason != "":
		e.Text = fmt.Sprintf("%s on %s is healthy: %s", resource, node, plain.OneLine(r.ExitReason))
	}
	return e
}

func failure(r policy.OpRecord) string {
	text := fmt.Sprintf("exit code %d, expected %d", r.RC, r.ExpectedRC)
	if r.Status == policy.OpTimeout {
		text = "timed out"
	}
	if role := r.WrongRole(); role != "" {
		text += ": " + role
	}
	if r.ExitReason != "" {
		text += " (" + r.ExitReason + ")"
	}
	return text
}

// wrong tells of each fence device that said that the node is off, and was wrong.
func wrong(f state.FenceRecord) []Event {
	var events []Event
	for _, d := range f.Doubts {
		events = append(events, Event{Kind: Fencing, Node: f.Target, Task: f.Action, RC: 1, Status: policy.OpError, Text: d.Text})
	}
	return events
}

func fenced(f state.FenceRecord) Event {
	e := Event{
		Kind: Fencing, Node: f.Target, Task: f.Action, Took: time.Duration(f.Ended-f.Begun) * time.Millisecond,
		Text: fmt.Sprintf("node %s was fenced (%s) by %s: %s", f.Target, f.Action, f.Executor, f.Reason),
	}
	if !f.OK {
		e.RC, e.Status = 1, policy.OpError
		e.Text = fmt.Sprintf("fencing of %s (%s) by %s failed: %s", f.Target, f.Action, f.Executor, f.Error)
	}
	return e
}
