package history

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/alert"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/secretive"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// Between lists what one entry of the log made happen. news are the alerts that it gives
// rise to, which are most of it.
func Between(before, after *state.State, news []alert.Event) []Event {
	var out []Event
	add := func(e Event) {
		e.Place, e.Part, e.At = Place{after.Term, after.Index}, len(out), time.UnixMilli(after.Clock).UTC()
		e.What, e.Why = plain.OneLine(e.What), plain.OneLine(e.Why)
		out = append(out, e)
	}
	for _, r := range newRecords(before.Audit, after.Audit) {
		e := auditEvent(r)
		e.Turn = standbyTurn(before.Settings.Nodes[e.Node], after.Settings.Nodes[e.Node])
		if c := &after.Config; e.Action == state.AuditConfig && e.ConfigVersion == c.Version {
			if c.Comment == "" {
				e.What = fmt.Sprintf("configuration version %d", c.Version)
			}
			e.Version = &state.Version{Version: c.Version, Documents: c.Documents, Author: c.Author, Comment: c.Comment, At: c.At}
		}
		add(e)
	}
	for target, f := range after.Fencing {
		if before.Fencing[target] == nil {
			add(Event{Kind: Fencing, By: f.Requested, Node: target, Task: f.Action, What: fmt.Sprintf("%s of node %s ordered", f.Action, target), Why: f.Reason})
		}
	}
	orders := ordersIn(before)
	for _, e := range news {
		switch e.Kind {
		case alert.Node:
			turn := phaseTurn(before.Nodes[e.Node], after.Nodes[e.Node])
			add(Event{Kind: Node, By: e.Node, Node: e.Node, What: e.Text, Turn: turn, Failed: turn == Lost})
		case alert.Resource:
			if e.Stray() {
				continue // it is told with the node's other reports
			}
			add(endedAlone(after, operation(before, orders()[e.Resource], e), e.Reason))
		case alert.JobFailed, alert.JobMissed, alert.JobLate:
			add(Event{Kind: Job, By: cmp.Or(e.Node, "cluster"), Node: e.Node, Task: string(e.Kind), What: e.Text, Failed: e.Kind != alert.JobLate})
		case alert.Servers:
			add(Event{Kind: Resource, By: e.Node, Node: e.Node, Resource: e.Resource, Task: e.Task, What: e.Text, Failed: e.Task != alert.ServerGood})
		}
	}
	for _, e := range slices.Concat(foundStopped(before, after), foundRunning(before, after)) {
		add(e)
	}
	for _, name := range restarted(before, after) {
		add(Event{Kind: Node, By: name, Node: name, What: "the daemon of node " + name + " was restarted"})
	}
	for _, e := range brokenOff(before, after) {
		add(e)
	}
	for _, f := range after.FenceLog {
		if f.Index > before.Index {
			e := fenced(f)
			if attempt := before.Fencing[f.Target]; attempt != nil && attempt.Since != 0 {
				e.Ordered, e.TookMS = lookup.Time(attempt.Since), max(f.Ended-attempt.Since, 0)
			}
			if f.Receipt != nil && f.Receipt.Class == fencing.Rebooted && before.Settings.Nodes[f.Target].Quarantine != after.Settings.Nodes[f.Target].Quarantine {
				e.What += ", which counts towards automatic standby after repeated fencing"
			}
			add(e)
		}
	}
	return out
}

// foundStopped tells of what ran before a maintenance, and has ended since: a probe does not find it,
// or its node has booted.
func foundStopped(before, after *state.State) (out []Event) {
	if len(before.Unwatched) == 0 {
		return nil
	}
	add := func(name, node, why string) {
		out = append(out, Event{Kind: Resource, By: node, Node: node, Resource: name, Task: policy.TaskStop, What: "found " + name + " stopped on " + node, Why: why})
	}
	for id, op := range before.Pending {
		name, was, is := op.Action.HistoryID, before.Nodes[op.Node], after.Nodes[op.Node]
		if after.Pending[id] == nil && op.Action.Task == policy.TaskMonitor && op.Action.IntervalMS == 0 &&
			was != nil && is != nil && was.MayRun(name) && is.History[name] != nil && !is.MayRun(name) {
			add(name, op.Node, "it stopped while it was unmanaged or in maintenance")
		}
	}
	for node, was := range before.Nodes {
		if is := after.Nodes[node]; is != nil && is.Boot != was.Boot {
			for _, k := range was.Kept {
				add(k.Resource, node, "it was still running when the node left the cluster, and the node has rebooted since")
			}
		}
	}
	slices.SortFunc(out, func(a, b Event) int { return strings.Compare(a.What, b.What) }) // the same on all nodes
	return out
}

// phaseTurn is for a node whose membership has changed. One that was removed has left.
func phaseTurn(old, now *state.Node) Turn {
	switch {
	case now != nil && (now.Phase == state.PhaseLost || now.Fenced):
		return Lost
	case now == nil || now.Phase == state.PhaseDown:
		return Left
	case old != nil && old.Phase == state.PhaseMember:
		return Rebooted
	}
	return Joined
}

func standbyTurn(old, now state.NodeSetting) Turn {
	switch was, is := old.Standby || old.StandbyReboot, now.Standby || now.StandbyReboot; {
	case was == is:
		return ""
	case is:
		return StandbyOn
	}
	return StandbyOff
}

// restarted are the members whose daemon is another one in the same boot of the machine.
func restarted(before, after *state.State) []string {
	var names []string
	for name, now := range after.Nodes {
		old := before.Nodes[name]
		if old != nil && old != now && old.Phase == state.PhaseMember && now.Phase == state.PhaseMember && old.Boot == now.Boot && old.Incarnation != now.Incarnation {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// Earlier are the events before a time that a state itself tells of. It remembers little:
// that is for what happened before the store was there.
func Earlier(s *state.State, before time.Time) []Event {
	var out []Event
	add := func(e Event, at int64) {
		if e.At = time.UnixMilli(at).UTC(); before.IsZero() || e.At.Before(before) {
			out = append(out, e)
		}
	}
	for _, r := range s.Audit {
		add(auditEvent(r), r.At)
	}
	for _, f := range s.FenceLog {
		add(fenced(f), f.Ended)
	}
	slices.SortStableFunc(out, func(a, b Event) int { return a.At.Compare(b.At) })
	return out
}

// takenBack words the end of a resource's settings as the commands do.
var takenBack = map[string]string{"maintenance": "maintenance off", "is-managed": "managed again", "target-role": "start (target-role as configured)"}

// auditEvent is the event of an audit record.
func auditEvent(r state.AuditRecord) Event {
	if r = r.Typed(); r.Action == state.AuditSetting && r.Resource != "" {
		var changes []string
		for name, value := range r.Changed {
			if value == "" {
				changes = append(changes, takenBack[name])
			} else {
				changes = append(changes, name+"="+value)
			}
		}
		r.What = "resource " + r.Resource + ": " + strings.Join(changes, ", ")
	}
	return Event{Kind: Change, By: r.By, What: secretive.Remark(r.What), Action: r.Action, Node: r.Node, Resource: r.Resource, ConfigVersion: r.Version}
}

// newRecords returns the records that the later of two bounded lists has gained.
func newRecords(before, after []state.AuditRecord) []state.AuditRecord {
	if len(before) == 0 {
		return after
	}
	last := before[len(before)-1]
	for i := len(after) - 1; i >= 0; i-- {
		if after[i] == last {
			return after[i+1:]
		}
	}
	return after
}

// operation is what became of an order to a node, or what a monitor found.
func operation(before *state.State, orders []*state.Operation, e alert.Event) Event {
	out := Event{Kind: Resource, By: e.Node, Node: e.Node, Resource: e.Resource, Task: e.Task, Failed: e.Status != policy.OpDone || e.RC != e.Expected}
	out.TookMS = e.Took.Milliseconds()
	mount := false
	for _, op := range orders {
		if op.Node == e.Node && op.Action.Task == e.Task && op.Action.IntervalMS == e.Interval.Milliseconds() {
			out.Why, out.Ordered, mount = reasons(before, &op.Action), lookup.Time(op.At), trait.Mount.Has(op.Class, op.Type)
		}
	}
	rec := policy.OpRecord{Operation: e.Task, RC: e.RC, ExpectedRC: e.Expected, Status: e.Status, ExitReason: e.Reason}
	result := resultText(rec)
	switch {
	case rec.Degraded():
		out.Failed, out.What, out.Why = false, fmt.Sprintf("%s on %s: %s", e.Resource, e.Node, result), ""
	case out.Failed && e.Task == policy.TaskMonitor:
		out.What, out.Why = fmt.Sprintf("%s failed on %s: %s", e.Resource, e.Node, result), ""
	case e.Task == policy.TaskMonitor && e.Reason != "":
		out.What, out.Why = fmt.Sprintf("%s on %s is healthy: %s", e.Resource, e.Node, e.Reason), ""
	case e.Task == policy.TaskDemote && e.Status == policy.OpDone && agents.Code(e.RC) == agents.NotRunning && failedBefore(before, e):
		out.Failed, out.What, out.Why = false, fmt.Sprintf("%s on %s needed no demotion", e.Resource, e.Node), "it was not running any more"
	case out.Failed:
		out.Result = plain.OneLine(result)
		out.What = out.failedOn(e.Node)
	default:
		out.What = fmt.Sprintf("%s %s on %s", done(e.Task), e.Resource, e.Node)
		if e.Task == policy.TaskStop && mount && e.Reason != "" { // such as the processes that were in its way
			out.What += " (" + e.Reason + ")"
		}
	}
	return out
}

// ordersIn returns the operations in flight by their history, which it finds when they are first needed.
func ordersIn(s *state.State) func() map[string][]*state.Operation {
	return sync.OnceValue(func() map[string][]*state.Operation {
		orders := make(map[string][]*state.Operation, len(s.Pending))
		for _, op := range s.Pending {
			orders[op.Action.HistoryID] = append(orders[op.Action.HistoryID], op)
		}
		return orders
	})
}

// failedOn is the sentence of an operation that has failed on some nodes.
func (e *Event) failedOn(nodes string) string {
	return e.Task + " of " + e.Resource + " on " + nodes + " failed: " + e.Result
}

// failedBefore says whether a failure of a resource was known since its last operation on a node.
func failedBefore(before *state.State, e alert.Event) bool {
	n := before.Nodes[e.Node]
	if n == nil || n.History[e.Resource] == nil {
		return false
	}
	h := n.History[e.Resource]
	last, _ := h.LastRecord(e.Resource)
	for id, r := range h.Records {
		if state.IsLastFailure(id) && r.CallID > last.CallID {
			return true
		}
	}
	return false
}

// endedAlone explains a stop or demotion that a node made without quorum. It reaches the log only
// when quorum is back, so the text says when it happened.
func endedAlone(after *state.State, e Event, reason string) Event {
	n := after.Nodes[e.Node]
	if e.Failed || reason != state.StoppedAlone && reason != state.DemotedAlone || n == nil || n.History[e.Resource] == nil {
		return e
	}
	last, _ := n.History[e.Resource].LastRecord(e.Resource)
	e.Why = "this happened at " + time.Unix(last.LastChange, 0).UTC().Format("2006-01-02 15:04:05 MST") + ", when " + e.Node + " had no quorum"
	return e
}

// done is a task that has been carried out, in words.
func done(task string) string {
	switch task {
	case policy.TaskStop:
		return "stopped"
	case policy.TaskMigrateTo:
		return "migrated out"
	case policy.TaskMigrateFrom:
		return "migrated in"
	case policy.TaskMonitor:
		return "checked"
	case "reload-agent":
		return "reloaded"
	}
	return strings.TrimSuffix(task, "e") + "ed"
}

func fenced(f state.FenceRecord) Event {
	e := Event{Kind: Fencing, By: f.Executor, Node: f.Target, Task: f.Action, Why: f.Reason, What: fmt.Sprintf("%s of node %s confirmed", f.Action, f.Target)}
	e.Ordered, e.TookMS = lookup.Time(f.Begun), max(f.Ended-f.Begun, 0)
	if !f.OK {
		e.What, e.Failed = fmt.Sprintf("%s of node %s failed: %s", f.Action, f.Target, f.Error), true
	} else if f.Action != policy.TaskOn {
		e.Turn = Fenced
	}
	if f.OK && f.Receipt != nil && f.Receipt.Class == fencing.Rebooted {
		e.What = fmt.Sprintf("node %s has rebooted, so it no longer needs to be fenced", f.Target)
	}
	return e
}

func resultText(r policy.OpRecord) string {
	result := cmp.Or(r.WrongRole(), agents.Code(r.RC).String())
	if r.Status == policy.OpTimeout {
		result = "timed out"
	}
	if r.ExitReason != "" && r.ExitReason != result {
		result += ": " + r.ExitReason
	}
	return result
}
