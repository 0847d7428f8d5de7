package control

import (
	"maps"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// A plan that cannot go on, because a node can not be fenced or orders contradict each other, may
// want the same notification again as soon as it was given: what it announces has not happened.
// Each call ends the monitor that runs at this moment, so without pauses nobody would look at the
// resource any more, and the log would grow.

// notifyRepeat is how often a notification was given at short intervals, and when last.
type notifyRepeat struct {
	row int
	at  time.Time
}

const (
	freeRepeats        = 4                // several changes in a row may ask for the same
	repeatWindow       = 15 * time.Second // a later one is another matter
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

// told counts a notification that was ordered.
func (t *turn) told(op state.Operation) {
	if op.Action.Task != policy.TaskNotify {
		return
	}
	maps.DeleteFunc(t.c.notifyRepeats, func(_ string, e notifyRepeat) bool { return t.now.Sub(e.at) > e.pause()+repeatWindow })
	key := repeatKey(op.Action)
	t.c.notifyRepeats[key] = notifyRepeat{t.c.notifyRepeats[key].row + 1, t.now}
}
