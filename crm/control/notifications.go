package control

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Instances of a clone with notify = true rely on post-notifications even if the plan is
// interrupted: a database that got pre-promote waits for post-promote. So these
// notifications outlive their course, and the rest of the set waits for them.

// owedPrefix marks their ids: the new course may have notifications of the same name.
const owedPrefix = "owed "

// owes returns the post-notifications that are still due for the sets that abandon a course: those about
// operations that are done or in flight.
func (c *Controller) owes(co *course, givenUp func(set string) bool) []policy.Action {
	flying := decide.InFlightKeys(c.state)
	var index map[string]int // made when there is something to tell
	var out []policy.Action
	for _, a := range co.plan.Actions {
		if a.Task != policy.TaskNotify || a.Kind != policy.ResourceAction || !strings.HasPrefix(a.Detail, "post") || co.done[a.ID] || !givenUp(c.setOf(a)) {
			continue
		}
		if index == nil {
			index = make(map[string]int, len(co.plan.Actions))
			for i := range co.plan.Actions {
				index[co.plan.Actions[i].ID] = i
			}
		}
		first, told := co.before(index, a, flying)
		if !told || !c.canBeTold(a) {
			continue
		}
		if flying[a.ID] {
			continue // already in flight
		}
		a.ID, a.After = owedPrefix+a.ID, first
		out = append(out, a)
	}
	return out
}

// before are the operations in flight that an action has to wait for. told is false if it
// also waits for something that was never begun.
func (co *course) before(index map[string]int, a policy.Action, flying map[string]bool) (first []string, told bool) {
	seen := map[string]bool{}
	var walk func(a policy.Action) bool
	walk = func(a policy.Action) bool {
		for _, id := range a.After {
			i, known := index[id]
			if !known || seen[id] || co.done[id] {
				continue
			}
			seen[id] = true
			switch p := co.plan.Actions[i]; {
			case p.Kind == policy.PseudoAction:
				if !walk(p) {
					return false
				}
			case flying[id]:
				first = append(first, id)
			default:
				return false
			}
		}
		return true
	}
	return first, walk(a)
}

// canBeTold reports whether the instance that a notification is for runs on a member, or is starting there.
func (c *Controller) canBeTold(a policy.Action) bool {
	n := c.state.Nodes[a.Node]
	if n == nil || n.Phase != state.PhaseMember {
		return false
	}
	for _, op := range c.state.Pending {
		if op.Node == a.Node && op.Action.HistoryID == decide.HistoryName(a) && op.Action.Task == policy.TaskStart {
			return true
		}
	}
	h := n.History[decide.HistoryName(a)]
	if h == nil {
		return false
	}
	last, _ := h.LastRecord(decide.HistoryName(a))
	return last.Operation != policy.TaskStop || last.Status != policy.OpDone || last.RC != 0
}

// owing are the notifications that each set has to wait for.
func (c *Controller) owing(p *progress) map[string][]string {
	out := map[string][]string{}
	for _, a := range p.owed {
		if set := c.setOf(a); !slices.Contains(out[set], a.ID) {
			out[set] = append(out[set], a.ID)
		}
	}
	return out
}

// The instances of a clone with notify = true learn of a lost node's demotion and stop from the plan that
// fences it. A takeover has no such plan: the first decision comes when the node is off and forgotten.
// So the node that has taken over makes that plan afterwards, and owes its notifications.

// takeoverNews is how long after a takeover its notifications are still sent. A restarted daemon replays old takeovers.
const takeoverNews = 10 * time.Second

// takenOver is a member as it was before this node took over from it, if a change of the state tells of that.
func (c *Controller) takenOver(was, is *state.State) *state.Node {
	for _, f := range slices.Backward(is.FenceLog) {
		if f.Index <= was.Index {
			break
		}
		if n := was.Nodes[f.Target]; f.OK && f.Executor == c.cfg.Self && n != nil && n.Phase == state.PhaseMember {
			return n
		}
	}
	return nil
}

// owedForTakeover returns the notifications about a node that was taken over from, in order and only once.
//
// Invariant: they tell only of the fenced node, and only while it is off.
func (c *Controller) owedForTakeover(d *decide.Decision) []policy.Action {
	if c.tookOver == nil {
		return nil
	}
	lost := *c.tookOver
	c.tookOver, lost.Phase = nil, state.PhaseLost
	planned := c.progress != nil && c.progress.fences[lost.Name]
	if n := c.state.Nodes[lost.Name]; planned || n == nil || !n.Fenced || n.Joined != lost.Joined || d.At.Sub(time.UnixMilli(n.Since)) > takeoverNews {
		return nil
	}
	before := *c.state
	before.Nodes = maps.Clone(before.Nodes)
	before.Nodes[lost.Name] = &lost
	plan, err := policy.Decide(before.Input(d.Input.Now, c.cfg.Self, true))
	if err != nil {
		return nil // the decision itself has succeeded, and the recovery must not wait
	}
	var out []policy.Action
	earlier := map[string][]string{} // by set
	for _, a := range plan.Actions { // predecessors come first
		_, task, _ := strings.Cut(a.Detail, "-")
		if a.Kind != policy.ResourceAction || a.Task != policy.TaskNotify || decide.Undoes[task] == "" ||
			strings.TrimSpace(a.Meta["notify_"+task+"_uname"]) != lost.Name || !c.canBeTold(a) {
			continue
		}
		set := c.setOf(a)
		a.ID, a.After = owedPrefix+a.ID, slices.Clip(earlier[set])
		earlier[set], out = append(earlier[set], a.ID), append(out, a)
	}
	return out
}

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
