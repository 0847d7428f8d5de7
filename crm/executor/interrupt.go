package executor

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// A start may hang until its timeout, as with a mistyped "ready", and its correction would wait for that. So the
// start of an agent that allows it is interrupted, and fails as it would at the timeout, when
//
//   - the resource is removed, or gets parameters that restart it anyway;
//   - it is new, and holds up the recovery of a service;
//   - it copies a primary that is gone, and holds up the next promotion.

// startInProgress is a start that may be interrupted.
type startInProgress struct {
	resource string
	params   []string // as they were configured when it was ordered
	follows  bool     // it is that of a replica that copies a primary
	ctx      context.Context
	end      context.CancelCauseFunc
}

// noteStart remembers the configuration with which an interruptible start begins. e.mu is held.
func (e *Executor) noteStart(s *state.State, op *state.Operation) {
	if op.Action.Task != policy.TaskStart || !trait.Interruptible.Has(op.Class, op.Type) {
		return
	}
	start := startInProgress{resource: op.Action.HistoryID, params: configuredParams(s, op)}
	if trait.CopiesPrimary.Has(op.Class, op.Type) {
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
		case s.Changed["config"] > op.Index && trait.RestartsOnChange.Has(op.Class, op.Type) && !slices.Equal(start.params, configuredParams(s, op)):
			start.end(errors.New("its parameters have changed"))
		case start.follows:
			if primary, replica := otherInstances(s, op); !primary && replica {
				start.end(errors.New("the primary was lost, and starting this replica was delaying the promotion of another replica"))
			}
		default:
			if failed := s.RecoveryHeldBy(op); failed != "" {
				start.end(fmt.Errorf("this start was delaying the recovery of %s", failed))
			}
		}
	}
}

// isRemoved says whether an operation's resource is in force only until it has stopped.
func isRemoved(s *state.State, op *state.Operation) bool {
	name := state.BaseName(op.Action.Resource)
	return len(s.Removed) > 0 && state.FindResource(s.Config.Policy, name) == nil && state.FindResource(s.InForce(), name) != nil
}

// configuredParams returns the parameters of an operation's resource as they are written.
func configuredParams(s *state.State, op *state.Operation) []string {
	var out []string
	if r := state.FindResource(s.InForce(), state.BaseName(op.Action.Resource)); r != nil {
		for _, p := range static.Written(r.Params) {
			out = append(out, p.Name+"="+p.Value)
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

// otherInstances says whether the other nodes have a primary, and a replica, of an operation's resource.
// Those that a monitor has found dead since the order do not count.
func otherInstances(s *state.State, op *state.Operation) (primary, replica bool) {
	for _, n := range s.Nodes {
		for instance, h := range n.History {
			if n.Name == op.Node || state.BaseName(instance) != state.BaseName(op.Action.Resource) || !n.MayRun(instance) || diedAfter(h, op.Index) {
				continue
			}
			primary, replica = primary || n.Promoted(instance), replica || !n.Promoted(instance)
		}
	}
	return primary, replica
}

func diedAfter(h *state.ResourceHistory, index uint64) bool {
	for _, r := range h.Records {
		if r.CallID > int64(index) && r.IntervalMS > 0 && agents.Code(r.RC) == agents.NotRunning {
			return true
		}
	}
	return false
}
