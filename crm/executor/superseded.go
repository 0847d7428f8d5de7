package executor

import (
	"context"
	"slices"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// A process with a mistyped "ready" never gets ready, and its correction would wait for the whole
// start timeout. New parameters restart the process anyway, so its start is interrupted and fails,
// as it would at the timeout. The new parameters clear that failure. Other agents are never
// interrupted: they may be in the middle of a recovery.

// startInProgress is a start that new parameters would interrupt.
type startInProgress struct {
	resource string
	params   []string // as they were configured when it was ordered
	ctx      context.Context
	end      context.CancelFunc
}

// noteStart remembers the configuration with which a process is about to start. e.mu is held.
func (e *Executor) noteStart(s *state.State, op *state.Operation) {
	if op.Action.Task == policy.TaskStart && op.Class == agents.BuiltIn && op.Type == "process" {
		ctx, end := context.WithCancel(e.ctx)
		e.starts[op.ID] = startInProgress{resource: op.Action.HistoryID, params: configuredParams(s, op), ctx: ctx, end: end}
	}
}

// endSuperseded interrupts the starts whose parameters have changed, and forgets those that are
// over. e.mu is held.
func (e *Executor) endSuperseded(s *state.State) {
	for id, start := range e.starts {
		switch op := s.Pending[id]; {
		case op == nil:
			delete(e.starts, id)
			e.enqueue(e.lanes, start.resource, start.end) // an order that became void still runs to its end
		case s.Changed["config"] > op.Index && !slices.Equal(start.params, configuredParams(s, op)):
			start.end()
		}
	}
}

// configuredParams returns the parameters of an operation's resource as they are written.
func configuredParams(s *state.State, op *state.Operation) []string {
	var out []string
	if r := state.FindResource(s.InForce(), state.BaseName(op.Action.Resource)); r != nil {
		for _, set := range r.Params {
			for _, p := range set.Pairs {
				out = append(out, p.Name+"="+p.Value)
			}
		}
	}
	slices.Sort(out)
	return out
}

// runOrder asks the agent, and turns an interrupted start into a failed one.
func (e *Executor) runOrder(op *state.Operation) (res agents.Result, nameless bool) {
	e.mu.Lock()
	start, ok := e.starts[op.ID]
	e.mu.Unlock()
	if !ok {
		return e.runNamed(e.ctx, op)
	}
	res, nameless = e.runNamed(start.ctx, op)
	if start.ctx.Err() != nil && (res.Status != agents.Done || res.Code != agents.OK) {
		res.Status, res.Code, res.Reason = agents.Done, agents.ErrGeneric, "interrupted, because its parameters have changed"
	}
	return res, nameless
}
