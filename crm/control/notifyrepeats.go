package control

import (
	"maps"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// A plan that is stuck, because a node cannot be fenced or orderings conflict, may ask for
// the same notification again at once, since the announced action never happens. Each
// notification interrupts the running monitor. Without a backoff the resource would go
// unmonitored and the log would keep growing.

// notifyRepeat is how often a notification was given at short intervals, and when last.
type notifyRepeat struct {
	row int
	at  time.Time

	resource string // the primitive that is notified
}

const (
	freeRepeats        = 4                // several changes in a row may ask for the same
	repeatWindow       = 15 * time.Second // after this gap the count starts again
	longestRepeatPause = 20 * time.Second
)

func (e notifyRepeat) pause() time.Duration {
	if e.row < freeRepeats {
		return 0
	}
	return min(200*time.Millisecond<<min(e.row-freeRepeats, 10), longestRepeatPause)
}

func repeatKey(a policy.Action) string { return a.ID + " " + a.Detail + " " + a.Node }

// repeating says whether a notification has to wait because it was given too often just now.
func (t *turn) repeating(a policy.Action) bool {
	if a.Task != policy.TaskNotify {
		return false
	}
	e := t.c.notifyRepeats[repeatKey(a)]
	until := e.at.Add(e.pause())
	if !t.now.Before(until) {
		return false
	}
	t.wake(until)
	return true
}

// told counts a notification that was ordered. When a change of its resource is ordered, the plan is
// not stuck, and the count begins anew: several switchovers in a row must not wait.
func (t *turn) told(op state.Operation) {
	name := state.BaseName(op.Action.Resource)
	if decide.Begins(op.Action.Task) || decide.Ends(op.Action.Task) {
		maps.DeleteFunc(t.c.notifyRepeats, func(_ string, e notifyRepeat) bool { return e.resource == name })
	}
	if op.Action.Task != policy.TaskNotify {
		return
	}
	maps.DeleteFunc(t.c.notifyRepeats, func(_ string, e notifyRepeat) bool { return t.now.Sub(e.at) > e.pause()+repeatWindow })
	key := repeatKey(op.Action)
	t.c.notifyRepeats[key] = notifyRepeat{t.c.notifyRepeats[key].row + 1, t.now, name}
}
