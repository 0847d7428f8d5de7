package history

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/alert"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/node/standalone"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/secretive"
	"github.com/holdfast-ha/holdfast/policy"
)

// longestValue is how much of an attribute's value an event quotes.
const longestValue = 200

// Entry lists all events of one entry of the log: those of [Between], and what only its command
// tells. cmd is nil if it was refused.
func Entry(before, after *state.State, cmd *state.Command, news []alert.Event) []Event {
	events := Between(before, after, news)
	if cmd == nil {
		return events
	}
	if cmd.TakeOver != nil {
		takeOver(events, before, cmd)
	}
	for i := range events {
		e := &events[i]
		explain(e, before, after, cmd)
		if ran := ranThere(before.Nodes[e.Node], e.Turn); len(ran) > 0 {
			promoted := promotedOn(before.Nodes[e.Node])
			e.Ran, e.Promoted = strings.Join(ran, " "), strings.Join(promoted, " ")
			e.Why = strings.TrimPrefix(e.Why+"; it ran "+plain.Few(withRoles(ran, promoted), namedResources), "; ")
		}
	}
	more := append(reported(before, after, cmd), failedNotifications(before, after, cmd)...)
	if e, ok := unaudited(before, after, cmd); ok {
		more = append(more, e)
	}
	for _, e := range more {
		e.Place, e.Part, e.At = Place{after.Term, after.Index}, len(events), lookup.Time(after.Clock)
		e.What, e.Why = plain.OneLine(e.What), plain.OneLine(e.Why)
		events = append(events, e)
	}
	return events
}

// takeOver puts the events of a takeover in the order in which they happened: the loss, the fencing, and
// what followed. They share one entry, since nothing could be written without a majority.
func takeOver(events []Event, before *state.State, cmd *state.Command) {
	o, rank := cmd.TakeOver, map[Kind]int{Node: -2, Fencing: -1}
	slices.SortStableFunc(events, func(a, b Event) int { return cmp.Compare(rank[a.Kind], rank[b.Kind]) })
	for i := range events {
		e := &events[i]
		e.Part = i
		switch {
		case e.Turn == Lost && o.Heard != 0:
			e.Ordered, e.Why = lookup.Time(o.Begun), "its last heartbeat was at "+lookup.Time(o.Heard).Format("15:04:05 MST")
		case e.Kind == Change && e.Turn == "":
			if e.Task = TaskTakeOver; before.Nodes[cmd.By] != nil && len(before.Nodes) > 2 {
				e.Why = "only these two nodes had a vote at that time"
			}
		}
	}
	if len(events) > 0 {
		events[0].LastHeard = lookup.Time(o.Heard)
	}
}

// explain adds why a node went and since when it was silent, whether one that joins has booted, and
// why the cluster cleaned up by itself.
func explain(e *Event, before, after *state.State, cmd *state.Command) {
	switch {
	case e.Kind == Change && cmd.Cleanup != nil:
		e.Why = whyCleaned(before, cmd)
	case e.Turn == StandbyOff && (cmd.StepRoll != nil || cmd.SteerRoll != nil):
		e.Why = "automatic: the rolling change has taken the node out of standby again"
	case e.Turn == StandbyOff && before.Settings.Nodes[e.Node].Quarantine != "" && cmd.Term != 0:
		e.Why = "automatic: the node was in standby after repeated fencing, but a service cannot run on any other node"
	case e.Kind == Node && cmd.Join != nil && cmd.Join.Crashed:
		e.Why = "the previous daemon crashed or was killed"
	case e.Turn == Joined && before.Nodes[e.Node] != nil && after.Nodes[e.Node] != nil:
		e.Why = "its machine has booted"
		if before.Nodes[e.Node].Boot == after.Nodes[e.Node].Boot {
			e.Why = "its machine has not rebooted"
		}
	case cmd.TakeOver != nil:
	case e.Kind == Fencing:
		e.Why = cmp.Or(failedStop(after, before.Nodes[e.Node]), e.Why)
	case e.Kind == Change && cmd.AddRule != nil && cmd.AddRule.Expires != 0:
		e.What += ", until " + lookup.Time(1000*cmd.AddRule.Expires).Format("2006-01-02 15:04:05 MST")
	case e.Kind != Node:
	case cmd.Lost != nil:
		e.Why, e.LastHeard = cmd.Lost.Why, lookup.Time(cmd.Lost.Heard)
	case cmd.FenceBegin != nil:
		e.Why = "it is being fenced"
	case cmd.FenceEnd != nil, cmd.Recovered != nil:
		e.Why = "it is known to be off"
	case cmd.Left != nil && before.Nodes[e.Node] != nil:
		e.Why = plain.OneLine(before.Nodes[e.Node].LeaveReason)
	}
}

// whyCleaned is empty for a cleanup that a person or an agent asked for.
func whyCleaned(before *state.State, cmd *state.Command) string {
	c := cmd.Cleanup
	switch {
	case cmd.Term == 0 && cmd.By == c.Node && !c.Forget && c.Operation != "" && before.Nodes[cmd.By] != nil:
		return "automatic: a missing prerequisite is available again"
	case cmd.Term == 0 && cmd.By == c.Node && c.Forget && c.Operation == standalone.HandedBack:
		return "automatic: the node has managed the resource without quorum, so it is probed again"
	case cmd.Term == 0 && cmd.By == c.Node && c.Forget && before.Nodes[cmd.By] != nil:
		return "automatic: a network link or secret that the resource needs is missing on the node"
	case cmd.Term == 0:
		return ""
	case c.Forget:
		return "automatic: the resource's recorded state on the node is out of date"
	case c.Operation == "" && lookup.Time(cmd.At).Sub(lookup.Time(before.Config.At)).Abs() < justNow:
		return "automatic: the configuration has changed"
	case c.Operation == "":
		return "automatic: the failure has expired, or the resource's configuration has changed"
	case c.Operation == policy.TaskStart+"_0":
		return "automatic: the resource is not running on any node, so the start is retried"
	}
	return "automatic: the resource was stopped because quorum was lost, not because it failed"
}

// unaudited is the event of a command that leaves no line in the audit.
func unaudited(before, after *state.State, cmd *state.Command) (Event, bool) {
	byPerson := cmd.By != "" && after.Nodes[cmd.By] == nil // agents and daemons write in their node's name
	switch {
	case cmd.Regained != nil:
		return regained(cmd.Regained), true
	case cmd.SetAttribute != nil:
		return attribute(cmd), byPerson
	case cmd.SetDraft != nil:
		_, existed := before.Drafts[cmd.SetDraft.Name]
		return Event{Kind: Change, Action: state.AuditDraft, By: cmd.By, What: "changed the draft " + cmd.SetDraft.Name}, existed && !cmd.SetDraft.Delete
	case cmd.EndMove != nil:
		m := before.Settings.Moves[cmd.EndMove.Resource]
		e := Event{Kind: Change, Action: state.AuditOther, By: cmd.By, Node: m.Node, Resource: m.Resource, What: "the move of " + m.Resource + " to " + m.Node + " was cancelled"}
		return e, byPerson && len(after.Settings.Moves) < len(before.Settings.Moves)
	case cmd.Unfenced != nil:
		u := cmd.Unfenced
		return switchedOn(u.Node, u.Node, "unfencing of node "+u.Node, "the node needs access to its storage before it can run resources", u.Error), true
	case cmd.Woken != nil && cmd.Woken.Error != "": // a success shows when the node joins
		w := cmd.Woken
		return switchedOn(cmd.By, w.Target, "power-on of node "+w.Target, "it was fenced by a reboot", w.Error), true
	}
	return Event{}, false
}

func regained(r *state.Regained) Event {
	without := time.Duration(r.WithoutMS) * time.Millisecond
	why := fmt.Sprintf("it had no quorum for %v from %s", without.Round(100*time.Millisecond), lookup.Time(r.Since).Format("2006-01-02 15:04:05 MST"))
	if r.Why != "" {
		why += ", when " + r.Why
	}
	return Event{Kind: Quorum, By: r.Node, Node: r.Node, What: "node " + r.Node + " has quorum again", Why: why, TookMS: r.WithoutMS}
}

func attribute(cmd *state.Command) Event {
	a := cmd.SetAttribute
	what, of := "attribute", "the cluster"
	switch {
	case a.Node != "":
		of = "node " + a.Node
	case a.Resource != "":
		of = a.Resource
	}
	if a.Utilization {
		what = "utilization"
	}
	is := fmt.Sprintf("is %q", plain.Line(a.Value, longestValue))
	switch {
	case a.Delete:
		is = "is removed"
	case secretive.Name(a.Name) || secretive.Value(a.Value):
		is = "is set"
	}
	return Event{Kind: Change, Action: state.AuditOther, By: cmd.By, Node: a.Node, Resource: a.Resource, What: fmt.Sprintf("%s %s of %s %s", what, plain.Line(a.Name, longestValue), of, is)}
}

func switchedOn(by, node, what, why, failure string) Event {
	e := Event{Kind: Fencing, By: cmp.Or(by, node), Node: node, Task: policy.TaskOn, What: what + " confirmed", Why: why}
	if failure != "" {
		e.What, e.Failed = what+" failed: "+failure, true
	}
	return e
}
