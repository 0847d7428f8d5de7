package transitions

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

const (
	together = 2 * time.Second  // causes this close count as one
	quiet    = 10 * time.Minute // an action after such a pause has a cause of its own, such as a rule with a time
	prompt   = 10 * time.Second // the same after an operator's change, on which the cluster acts at once
)

// Transition is what the cluster did after a change, a failure, or a node's coming or going.
type Transition struct {
	Number  uint64          `json:"number"` // the log index of its first action, the same on every node
	Causes  []history.Event `json:"causes"`
	Actions []history.Event `json:"actions"`
}

// Events are the causes and then the actions.
func (t Transition) Events() []history.Event { return slices.Concat(t.Causes, t.Actions) }

// Began is the time of the first event.
func (t Transition) Began() time.Time { return t.Events()[0].At }

// Ended is the time of the last action.
func (t Transition) Ended() time.Time { return t.Actions[len(t.Actions)-1].At }

func (t Transition) tookOver() bool {
	return slices.ContainsFunc(t.Actions, func(e history.Event) bool { return e.Task == history.TaskTakeOver })
}

// Of divides events, oldest first. Causes that led to no action are left out.
func Of(events []history.Event) []Transition {
	out, causes := []Transition{}, []history.Event{}
	for _, e := range events {
		if e = e.Typed(); e.Kind == history.Link || e.Action == state.AuditCredential || e.Action == state.AuditDraft || e.Action == state.AuditExec || e.Action == state.AuditAdministration {
			continue // no decision depends on it
		}
		if n := len(out); e.Kind == history.Quorum && n > 0 && len(causes) == 0 && out[n-1].tookOver() && e.At.Sub(out[n-1].Ended()) <= together {
			out[n-1].Actions = append(out[n-1].Actions, e) // it is what the takeover was for, and no new cause
			continue
		}
		if n := len(causes); n > 0 && (e.At.Sub(causes[n-1].At) > quiet || !isAction(e) && e.At.Sub(causes[n-1].At) > together) {
			causes = []history.Event{}
		}
		if n := len(causes); n > 0 && lateFor(causes, causes[n-1].At, e) {
			causes = []history.Event{}
		}
		last := len(out) - 1
		switch {
		case !isAction(e):
			causes = append(causes, e)
		case last < 0 || len(causes) > 0 || e.At.Sub(out[last].Ended()) > quiet || lateFor(out[last].Causes, out[last].Ended(), e):
			out, causes = append(out, Transition{Number: e.Index, Causes: causes, Actions: []history.Event{e}}), []history.Event{}
		default:
			out[last].Actions = append(out[last].Actions, e)
		}
	}
	return out
}

// lateFor says whether an action began too long after a time to follow from changes alone. Its cause
// is then no event, such as an attribute that an agent has set.
func lateFor(causes []history.Event, since time.Time, e history.Event) bool {
	changes := len(causes) > 0 && !slices.ContainsFunc(causes, func(c history.Event) bool { return c.Kind != history.Change })
	began := e.At.Add(-time.Duration(e.TookMS) * time.Millisecond)
	return changes && e.Kind == history.Resource && isAction(e) && began.Sub(since) > prompt
}

// isAction includes a takeover, and the standby that a fencing brings for a node that was fenced too often.
// As a cause either would part the fencing's end, and the recovery, from the loss of the node.
func isAction(e history.Event) bool {
	return e.Action == state.AuditQuarantine || e.Task == history.TaskTakeOver || e.Kind == history.Fencing || e.Kind == history.Resource && e.Task != policy.TaskMonitor
}
