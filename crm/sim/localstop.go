package sim

import (
	"cmp"
	"errors"
	"slices"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

var errNotStopped = errors.New("the resource was not stopped")

// stopWhile stops or demotes a resource without an order, if that is still wanted when
// the resource's turn comes.
func (d *daemon) stopWhile(a policy.Action, wanted func() bool, then func(error)) {
	if d.h.w.opts.mutant.keepsRunning {
		return
	}
	a.HistoryID = decide.HistoryName(a)
	d.interrupt(&state.Operation{Action: a})
	enqueue(d.lanes, a.HistoryID, func(done func()) {
		ended := func(ok bool) {
			done()
			if !ok {
				then(errNotStopped)
				return
			}
			then(nil)
		}
		if !wanted() {
			ended(false)
			return
		}
		d.endOne(a, ended)
	})
}

// stopInOrder runs stops one after the other, whatever their results.
func (d *daemon) stopInOrder(stops []policy.Action, then func(error)) {
	if len(stops) == 0 {
		then(nil)
		return
	}
	d.stopWhile(stops[0], func() bool { return true }, func(error) { d.stopInOrder(stops[1:], then) })
}

// endOne ends one resource and tells the log when there is one again.
func (d *daemon) endOne(a policy.Action, then func(ok bool)) {
	name := decide.HistoryName(a)
	a.HistoryID = name
	was := d.monitored[name]
	op := d.runsBefore(d.monitored.Before(&state.Operation{Action: a}))
	d.ends.Begins(name)
	d.ended[name] = true
	d.runAgent(op.Action, func(res agents.Result) {
		d.h.runs.After(op, res)
		if was != nil {
			d.reportThen(name, state.Result{Resource: name, Alone: true, Record: d.monitored.EndedAlone(was, &a, res, d.clock())}, func(index uint64) { d.ends.Heard(name, index) })
		} else {
			d.ends.Heard(name, 0)
		}
		then(res.Status == agents.Done && res.Code == agents.OK)
	})
}

// find runs the probes of a fenced boot, and notes the resources that run.
func (d *daemon) find(probes []policy.Action, then func()) {
	if len(probes) == 0 || d.h.w.opts.mutant.probesNothing {
		then()
		return
	}
	op := &state.Operation{Action: probes[0]}
	op.Action.HistoryID = decide.HistoryName(op.Action)
	d.runAgent(op.Action, func(res agents.Result) {
		d.h.runs.After(op, res)
		d.find(probes[1:], then)
	})
}

// allStops are the stops of all monitored resources, in the reverse order of their starts.
func (d *daemon) allStops() []policy.Action {
	var started []*state.Operation
	if !d.adopted { // and a fenced boot never will
		started, d.adopted = d.h.runs.Orders(), true
	}
	for _, name := range mapkeys.Sorted(d.monitored) {
		started = append(started, d.monitored[name].Basis)
	}
	slices.SortStableFunc(started, func(a, b *state.Operation) int { return cmp.Or(cmp.Compare(b.Index, a.Index), cmp.Compare(b.ID, a.ID)) })
	var stops []policy.Action
	for _, op := range started {
		a := op.Action
		a.Task, a.IntervalMS, a.StartDelayMS = policy.TaskStop, 0, 0
		stops = append(stops, a)
	}
	return stops
}
