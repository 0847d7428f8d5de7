package executor

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// A process with a mistyped "ready" never gets ready, and its correction would wait for the whole
// start timeout. New parameters restart the process anyway, so its start is interrupted and fails,
// as it would at the timeout. The new parameters clear that failure. The start of a process or unit
// also ends when it is removed, and when it is new and holds up the recovery of a service. Other agents but redis are never
// interrupted: they may be in the middle of a recovery.

// startInProgress is a start that may be interrupted.
type startInProgress struct {
	resource string
	params   []string // as they were configured when it was ordered
	follows  bool     // it is that of a Redis replica with a primary
	ctx      context.Context
	end      context.CancelCauseFunc
}

// noteStart remembers the configuration with which a process, a unit or Redis is about to start. e.mu is held.
func (e *Executor) noteStart(s *state.State, op *state.Operation) {
	if op.Action.Task != policy.TaskStart || !isProcess(op) && op.Class != "systemd" && !isRedis(op) {
		return
	}
	start := startInProgress{resource: op.Action.HistoryID, params: configuredParams(s, op)}
	if isRedis(op) {
		start.follows, _ = otherInstances(s, op)
	}
	start.ctx, start.end = context.WithCancelCause(e.ctx)
	e.starts[op.ID] = start
}

// endSuperseded interrupts the starts that nobody is to wait for, and forgets those that are
// over. e.mu is held.
func (e *Executor) endSuperseded(s *state.State) {
	for id, start := range e.starts {
		switch op := s.Pending[id]; {
		case op == nil:
			delete(e.starts, id)
			e.enqueue(e.lanes, start.resource, func() { start.end(nil) }) // an order that became void still runs to its end
		case s.Changed["config"] > op.Index && isRemoved(s, op):
			start.end(errors.New("it was removed"))
		case s.Changed["config"] > op.Index && isProcess(op) && !slices.Equal(start.params, configuredParams(s, op)):
			start.end(errors.New("its parameters have changed"))
		case start.follows:
			if primary, replica := otherInstances(s, op); !primary && replica {
				start.end(errors.New("its primary is gone, and the promotion of another replica waited for it"))
			}
		default:
			if failed := s.RecoveryHeldBy(op); failed != "" {
				start.end(fmt.Errorf("the recovery of %s waited for it", failed))
			}
		}
	}
}

func isProcess(op *state.Operation) bool { return op.Class == agents.BuiltIn && op.Type == "process" }

// isRemoved says whether an operation's resource is in force only until it has stopped.
func isRemoved(s *state.State, op *state.Operation) bool {
	name := state.BaseName(op.Action.Resource)
	return len(s.Removed) > 0 && state.FindResource(s.Config.Policy, name) == nil && state.FindResource(s.InForce(), name) != nil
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
		res.Status, res.Code, res.Reason = agents.Done, agents.ErrGeneric, "interrupted, because "+context.Cause(start.ctx).Error()
	}
	return res, nameless
}
