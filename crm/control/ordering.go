package control

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state"
)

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
	for i, op := range c.ordering.ops {
		op.ID, op.Index = state.OperationID(ev.Outcome.Index, i), ev.Outcome.Index
		if slices.Contains(ev.Outcome.Ops, op.ID) {
			c.ordered = append(c.ordered, &op)
		}
	}
	c.ordering = nil
}
