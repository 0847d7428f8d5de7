package executor

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// adopt begins to monitor resources that run here by an order which an earlier incarnation
// carried out, and returns their names. That is done once: everything later passes through
// this executor. e.mu is held.
func (e *Executor) adopt(s *state.State) []string {
	if e.adopted || !e.ledger.Member(s) {
		return nil
	}
	e.adopted, e.inherited = true, nil
	e.runs.Adopt(s.Nodes[e.cfg.Node])
	names := e.monitored.Adopt(s.Nodes[e.cfg.Node], e.cfg.Incarnation)
	e.resumeEndedAlone(slices.Collect(maps.Keys(s.Nodes[e.cfg.Node].History)))
	for _, name := range names {
		e.syncMonitors(name)
	}
	e.resume(s.Nodes[e.cfg.Node])
	return names
}

func (e *Executor) busyLane(name string) bool { return e.lanes[name] != nil }

func (e *Executor) owes(name string) bool { return e.out[name] != nil }

// End carries out a stop, demote or notify without an order, because it has lost the majority and
// its policy says so. The result goes to the log once there is a majority again.
func (e *Executor) End(ctx context.Context, a policy.Action) agents.Result {
	return e.EndWhile(ctx, a, func() bool { return true })
}

// EndWhile is End, but calls wanted when the resource's lane becomes free and cancels if it
// returns false. The action may have queued behind a slow start, and by then the majority
// may be back and rely on the resource.
func (e *Executor) EndWhile(ctx context.Context, a policy.Action, wanted func() bool) agents.Result {
	name := a.HistoryID
	if name == "" {
		name = a.Resource
		a.HistoryID = name
	}
	op := &state.Operation{Action: a, Node: e.cfg.Node, Class: a.Class, Provider: a.Provider, Type: a.Type}
	done := make(chan agents.Result, 1)
	e.mu.Lock()
	e.interrupt(op)
	e.enqueue(e.lanes, name, func() {
		if !wanted() {
			done <- agents.Result{Status: agents.Cancelled, Code: agents.ErrGeneric, Reason: "the operation is no longer needed"}
			return
		}
		done <- e.endAlone(op)
	})
	e.mu.Unlock()
	select {
	case res := <-done:
		return res
	case <-ctx.Done():
		return agents.Result{Status: agents.Cancelled, Code: agents.ErrGeneric, Reason: ctx.Err().Error()}
	case <-e.ctx.Done():
		return agents.Result{Status: agents.Cancelled, Code: agents.ErrGeneric, Reason: "the executor stopped"}
	}
}

// Find probes the resources of which this boot has no record, so that [Executor.EndAll] also stops those that run.
func (e *Executor) Find(ctx context.Context, probes []policy.Action) {
	for i, a := range probes {
		a.HistoryID = cmp.Or(a.HistoryID, a.Resource)
		op := &state.Operation{ID: fmt.Sprintf("%08d", i), Action: a, Node: e.cfg.Node, Class: a.Class, Provider: a.Provider, Type: a.Type}
		e.mu.Lock()
		known := e.runs[a.HistoryID].Order != nil
		e.mu.Unlock()
		if known {
			continue
		}
		if res := e.run(ctx, op); res.Status == agents.Done && runs(int64(res.Code)) {
			e.mu.Lock()
			e.inherited = append(e.inherited, op)
			e.mu.Unlock()
		}
	}
}

// EndAll stops all monitored resources, in reverse order of starting. It is for a node that
// still runs after fabric fencing, whose resources have been started elsewhere. A daemon that starts
// in such a boot can never join, so it stops the resources of its predecessors instead.
func (e *Executor) EndAll(ctx context.Context) map[string]agents.Result {
	e.mu.Lock()
	all := e.inherited
	e.inherited = nil
	for _, w := range e.monitored {
		all = append(all, w.Basis)
	}
	e.mu.Unlock()
	slices.SortFunc(all, func(a, b *state.Operation) int {
		return cmp.Or(cmp.Compare(b.Index, a.Index), cmp.Compare(b.ID, a.ID))
	})
	results := map[string]agents.Result{}
	for _, op := range all {
		a := op.Action
		a.Task, a.IntervalMS, a.StartDelayMS = policy.TaskStop, 0, 0
		a.Class, a.Provider, a.Type = op.Class, op.Provider, op.Type
		results[a.HistoryID] = e.End(ctx, a)
	}
	return results
}

// DemotedAlone lists the resources that were demoted without an order, and have had none since.
func (e *Executor) DemotedAlone() map[string]bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	out := map[string]bool{}
	for name, task := range e.endedAlone {
		out[name] = task == policy.TaskDemote
	}
	return out
}

// endAlone runs in the resource's lane. What it finds is told as a notice.
func (e *Executor) endAlone(op *state.Operation) agents.Result {
	name := op.Action.HistoryID
	e.mu.Lock()
	was := e.monitored[name]
	if e.endedAlone[name] == policy.TaskStop && op.Action.Task != policy.TaskStop {
		// A daemon that is stopped after it has lost quorum plans from a state that lacks these
		// stops. Some agents start a stopped service when they are asked to demote it.
		e.mu.Unlock()
		return agents.Result{Status: agents.Done, Code: agents.OK, Reason: "the resource is already stopped"}
	}
	if op.Action.Task == policy.TaskNotify { // it changes nothing, so the log is not told
		e.mu.Unlock()
		return e.run(e.ctx, op)
	}
	e.alone.Begins(name)
	e.mu.Unlock()
	op = e.before(op)
	res := e.run(e.ctx, op)
	e.reportEndedAlone(was, op, res, time.Now())
	return res
}

// reportEndedAlone takes the result of a stop or demotion without an order. was is the resource
// as it was monitored before.
func (e *Executor) reportEndedAlone(was *MonitoredResource, op *state.Operation, res agents.Result, at time.Time) {
	name := op.Action.HistoryID
	e.mu.Lock()
	e.runs.After(op, res)
	e.keepRun(name)
	if res.Status == agents.Done && res.Code == agents.OK {
		e.keepEndedAlone(name, op.Action.Task)
	}
	if was == nil {
		e.alone.Heard(name, 0)
		e.mu.Unlock()
		return
	}
	rec := e.monitored.EndedAlone(was, &op.Action, res, at)
	e.syncMonitors(name)
	e.mu.Unlock()
	e.send(name, state.Result{Node: e.cfg.Node, Incarnation: e.cfg.Incarnation, Resource: name, Record: rec, Alone: true}, func(index uint64) { e.alone.Heard(name, index) })
}
