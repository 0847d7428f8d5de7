package executor

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// MonitoredResources are the resources that a daemon monitors, by history name. The type
// decides what to monitor and which results to report; the caller keeps the timers and runs
// the agents. It is pure, so the simulator uses the same rules.
type MonitoredResources map[string]*MonitoredResource

// MonitoredResource is a resource that runs here.
type MonitoredResource struct {
	Basis     *state.Operation     // the operation by which it runs
	Watched   bool                 // its agent may tell at once when something changes
	Recurring map[int64]*Recurring // monitors by interval

	expected int64 // what a monitor should say: 0, or 8 when promoted
	anyRole  bool  // the history does not say which of the two, as after a reload: the next look does
	found    int64 // the last finding without a recurring monitor
	mended   mended
}

// Recurring is a recurring monitor.
type Recurring struct {
	Op   *state.Operation
	last policy.OpRecord // what was reported last
}

// keep begins to monitor a resource, or notes that it runs by another operation now.
func (w MonitoredResources) keep(name string, op *state.Operation, expected agents.Code) *MonitoredResource {
	c := w[name]
	if c == nil {
		c = &MonitoredResource{Recurring: map[int64]*Recurring{}}
		w[name] = c
	}
	c.Basis, c.Watched, c.expected, c.found = op, true, int64(expected), int64(expected)
	return c
}

// Adopt starts monitoring the resources that an earlier incarnation left running, and
// returns their names. Call it before the first order: a newly ordered monitor is not the
// operation that started the resource, and the log would refuse reports based on it.
func (w MonitoredResources) Adopt(me *state.Node, incarnation uint64) []string {
	var names []string
	for _, name := range slices.Sorted(maps.Keys(me.History)) {
		h := me.History[name]
		if h.Last == nil || w[name] != nil || !Running(name, h) {
			continue
		}
		last, _ := h.LastRecord(name)
		expected := agents.OK
		if last.Operation == policy.TaskPromote || agents.Code(last.RC).Healthy() == agents.RunningMaster {
			expected = agents.RunningMaster
		}
		w.keep(name, &state.Operation{
			Index: uint64(last.TransitionID), Node: me.Name, Incarnation: incarnation, Action: *h.Last,
			Class: h.Class, Provider: h.Provider, Type: h.Type,
		}, expected).anyRole = h.Last.Task == policy.TaskReload
		names = append(names, name)
	}
	return names
}

// DropUnknown stops monitoring resources that have no history in the state, and returns
// their names. A state older than a resource's last report proves nothing, so settled must
// confirm that no operation or report is outstanding.
func (w MonitoredResources) DropUnknown(me *state.Node, settled func(name string) bool) []string {
	var names []string
	for name := range w {
		if me.History[name] == nil && settled(name) {
			delete(w, name)
			names = append(names, name)
		}
	}
	return names
}

// Running says whether the last one-off operation left the resource running.
func Running(name string, h *state.ResourceHistory) bool {
	last, ok := h.LastRecord(name)
	if !ok || last.Status != policy.OpDone {
		return false
	}
	switch last.Operation {
	case policy.TaskStart, policy.TaskPromote, policy.TaskDemote, policy.TaskMigrateFrom:
		return last.RC == 0
	case policy.TaskMonitor:
		return runs(last.RC)
	}
	return false
}

// runs says whether a monitor with this answer found the resource running.
func runs(rc int64) bool {
	code := agents.Code(rc).Healthy()
	return code == agents.OK || code == agents.RunningMaster
}

// Before is called before an operation runs. It suspends monitoring if the operation
// changes the resource, so that no monitor sees a half-finished change.
func (w MonitoredResources) Before(op *state.Operation) *state.Operation {
	a := &op.Action
	c := w[a.HistoryID]
	switch {
	case c == nil, a.Task == policy.TaskMonitor, a.Task == policy.TaskNotify:
	case a.Task == policy.TaskCancel:
		delete(c.Recurring, a.IntervalMS)
	case a.Task == policy.TaskReload: // what is promoted stays so
		own := *op
		own.Action.ExpectedRC = int(c.expected)
		delete(w, a.HistoryID)
		return &own
	default:
		delete(w, a.HistoryID)
	}
	return op
}

// After starts monitoring a resource that the operation has started or found running.
func (w MonitoredResources) After(op *state.Operation, res agents.Result) {
	a := &op.Action
	ok := res.Status == agents.Done
	switch {
	case a.Task == policy.TaskMonitor && a.IntervalMS > 0:
		w.repeat(op, Record(res))
	case a.Task == policy.TaskMonitor && ok:
		w.probed(op, res.Code)
	case a.Task == policy.TaskReload: // also after a failure: the resource runs on as it was
		w.keep(a.HistoryID, op, agents.Code(a.ExpectedRC))
	case !ok || res.Code != agents.OK:
	case a.Task == policy.TaskPromote:
		w.keep(a.HistoryID, op, agents.RunningMaster)
	case a.Task == policy.TaskStart || a.Task == policy.TaskDemote || a.Task == policy.TaskMigrateFrom:
		w.keep(a.HistoryID, op, agents.OK)
	}
}

// repeat begins the recurring monitor of an order whose first result is already
// reported.
func (w MonitoredResources) repeat(op *state.Operation, first policy.OpRecord) {
	a := &op.Action
	c := w[a.HistoryID]
	if c == nil {
		c = w.keep(a.HistoryID, op, agents.Code(a.ExpectedRC))
		c.Watched = false
	}
	c.Recurring[a.IntervalMS] = &Recurring{Op: op, last: first}
	c.Watched = c.Watched || first.Status == policy.OpDone && agents.Code(first.RC).Healthy() == agents.Code(a.ExpectedRC)
}

// probed handles a probe's result. A running resource is monitored from now on, however it
// was started. The probe becomes its basis, because it is the latest operation in the
// history and a report that named an earlier one would be void.
func (w MonitoredResources) probed(op *state.Operation, code agents.Code) {
	name := op.Action.HistoryID
	switch code.Healthy() {
	case agents.OK, agents.RunningMaster:
		basis := *op
		if old := w[name]; old != nil {
			basis.Action.Params = old.Basis.Action.Params // as it was started
		}
		c := w.keep(name, &basis, code.Healthy())
		c.found = int64(code) // the log now shows the probe's result, so a different one must be reported
		if r := c.Nearest(); r != nil && runs(r.last.RC) {
			r.last.RC = int64(code)
		}
	case agents.NotRunning:
		delete(w, name)
	}
}

// Look takes a recurring monitor's result and reports whether it has changed. why is the
// reason for an early check, or "".
func (r *Recurring) Look(res agents.Result, why string) (policy.OpRecord, bool) {
	rec := Record(res)
	reworded := res.Code != res.Code.Healthy() && rec.ExitReason != "" && withoutNumbers(rec.ExitReason) != withoutNumbers(r.last.ExitReason)
	if res.Status == agents.Cancelled || rec.RC == r.last.RC && rec.Status == r.last.Status && !reworded {
		return rec, false
	}
	r.last = rec
	return r.told(rec, why), true
}

// number matches a count, port, address or position, but not the digits in a name such as n1 or db-2.
var number = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(^|[^\pL\d_-])\d[\dA-F/.-]*`) })

// withoutNumbers is a reason without the counts and ports in it. A degraded resource is reported again
// when its cause changes, but not at each monitor.
func withoutNumbers(reason string) string { return number().ReplaceAllString(reason, "$1") }

// told completes a monitor's record for the log.
func (r *Recurring) told(rec policy.OpRecord, why string) policy.OpRecord {
	rec.ExitReason = cmp.Or(rec.ExitReason, why)
	rec.Operation, rec.IntervalMS = policy.TaskMonitor, r.Op.Action.IntervalMS
	rec.TransitionID, rec.ExpectedRC = int64(r.Op.Index), int64(r.Op.Action.ExpectedRC)
	return rec
}

// Nearest returns the monitor with the shortest interval, or nil. Health checks do not count:
// they do not ask the agent, and have an on-fail of their own.
func (c *MonitoredResource) Nearest() *Recurring {
	var best *Recurring
	for _, r := range c.Recurring {
		if !r.isCheck() && (best == nil || r.Op.Action.IntervalMS < best.Op.Action.IntervalMS) {
			best = r
		}
	}
	return best
}

// Question returns the one-off monitor operation for a resource without a recurring
// monitor.
func (c *MonitoredResource) Question() *state.Operation {
	op := *c.Basis
	op.ID = ""
	op.Action.Task, op.Action.IntervalMS = policy.TaskMonitor, 0
	return &op
}

// Look takes the result of Question and reports whether it has changed.
func (c *MonitoredResource) Look(res agents.Result, why string) (policy.OpRecord, bool) {
	rec := Record(res)
	if c.anyRole && rec.Status == policy.OpDone && runs(rec.RC) {
		c.anyRole, c.expected, c.found = false, int64(agents.Code(rec.RC).Healthy()), rec.RC
	}
	same := rec.RC == c.found && rec.Status == policy.OpDone
	c.found = rec.RC
	if res.Status == agents.Cancelled || same {
		return rec, false
	}
	return c.told(rec, why), true
}

// told completes the record of Question for the log.
func (c *MonitoredResource) told(rec policy.OpRecord, why string) policy.OpRecord {
	rec.ExitReason = cmp.Or(rec.ExitReason, why)
	rec.Operation, rec.ExpectedRC, rec.TransitionID = state.Noticed, c.expected, int64(c.Basis.Index)
	return rec
}

// EndedAlone takes the result of a stop or demotion that the node made by itself, without
// quorum. It returns the record for the log: the resource is stopped, or runs but is no
// longer promoted.
func (w MonitoredResources) EndedAlone(was *MonitoredResource, a *policy.Action, res agents.Result, now time.Time) policy.OpRecord {
	ok := res.Status == agents.Done && res.Code == agents.OK
	rec := Record(notDegraded(res))
	rec.Operation, rec.TransitionID, rec.LastChange = state.Noticed, int64(was.Basis.Index), now.Unix()
	switch {
	case ok && a.Task == policy.TaskDemote:
		rec.ExpectedRC, rec.ExitReason = int64(agents.RunningMaster), state.DemotedAlone
		w.keep(a.HistoryID, was.Basis, agents.OK)
	case ok:
		rec.RC, rec.ExitReason = int64(agents.NotRunning), state.StoppedAlone
		if r := was.Nearest(); r != nil { // reported as that monitor's result: a cleanup may have removed the start
			rec.Operation, rec.IntervalMS = policy.TaskMonitor, r.Op.Action.IntervalMS
			rec.TransitionID, rec.ExpectedRC = int64(r.Op.Index), int64(r.Op.Action.ExpectedRC)
		}
	default: // the log takes it for a monitor's finding
		rec.ExitReason = strings.TrimSuffix("its "+a.Task+" without quorum failed: "+rec.ExitReason, ": ")
	}
	return rec
}
