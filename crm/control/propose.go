package control

import (
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
)

// refusal is how often in a row a proposal was refused, and when it may be proposed again.
type refusal struct {
	times int
	until time.Time
}

// The pause after a refusal doubles from the first to the longest. Each refusal
// is an entry of the log, which changes the state's index and by that wakes this
// controller: without a pause it could go on for ever.
const (
	firstPause   = 200 * time.Millisecond
	longestPause = 5 * time.Second
)

// tagSubject is what a tag is about, whatever state it was proposed on.
func tagSubject(tag string) string {
	if strings.HasPrefix(tag, "begin ") {
		return "begin"
	}
	return tag
}

// answered records the outcome of a proposal. A stale one may be repeated at once, since the next decision
// sees the newer state. After any other refusal there is a pause.
func (c *Controller) answered(now time.Time, ev Answered) {
	key := tagSubject(ev.Tag)
	refused := ev.Outcome.Refused
	if ev.Err == "" && strings.HasPrefix(ev.Tag, suspendVoteTag) {
		c.refused[key] = refusal{until: now.Add(longestPause)} // the membership shows it a moment later
		return
	}
	if ev.Err == "" && refused == nil {
		delete(c.refused, key)
		return
	}
	r := c.refused[key]
	if refused == nil || refused.Kind != state.Stale || r.times > 0 {
		r.until = now.Add(min(firstPause<<min(r.times, 10), longestPause))
	}
	r.times++
	c.refused[key] = r
}

// propose emits a command once: not while the same tag is unanswered, and not
// before its time after a refusal.
func (t *turn) propose(tag string, cmd state.Command) bool {
	if !t.begin(tag) {
		return false
	}
	c := t.c
	cmd.At, cmd.By, cmd.Term = t.now.UnixMilli(), c.cfg.Self, c.term
	t.effects = append(t.effects, Propose{Tag: tag, Term: c.term, Command: cmd})
	return true
}

// begin says whether something may be asked for now, and notes that it is.
func (t *turn) begin(tag string) bool {
	c := t.c
	if c.proposed[tag] {
		return false
	}
	if r := c.refused[tagSubject(tag)]; t.now.Before(r.until) {
		t.wake(r.until)
		return false
	}
	c.proposed[tag] = true
	return true
}

// A controller sees only the latest state. On a busy machine a quick operation may begin and end
// between two of them. Only the log's answer to the order then tells that it was carried out.
//
// Invariant: while an order is unanswered, nothing more is ordered and no later state is decided on.
// No decision would know whether that order is to come, in flight or over. A dependency could be stopped
// while the resource starts, and a course would be abandoned for the result of its own operation. The wait
// delays little: later proposals stand behind the order in the log.

// ordering is a batch of operations that the log has not answered yet.
type ordering struct {
	tag string
	ops []state.Operation
}

// noteOrdered keeps for the next decision which operations of the batch were begun.
func (c *Controller) noteOrdered(ev Answered) {
	if c.ordering == nil || c.ordering.tag != ev.Tag {
		return
	}
	begun := ev.Outcome.Ops // in the order of the batch
	for i, op := range c.ordering.ops {
		op.ID, op.Index = state.OperationID(ev.Outcome.Index, i), ev.Outcome.Index
		if len(begun) > 0 && begun[0] == op.ID {
			c.ordered, begun = append(c.ordered, &op), begun[1:]
		}
	}
	c.ordering = nil
}
