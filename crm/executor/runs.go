package executor

import (
	"cmp"
	"maps"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Runs are the resources that this boot of the machine may have started, by history name.
// They are kept until a stop has succeeded, so they outlive the daemon, a failed stop and a
// cleaned-up history, and they end with the boot. Only a [state.Refresh] replaces or drops one
// that runs.
//
// They are pure, so that the simulator's hosts answer by the same rules.
//
// Invariants:
//
//   - What was started is stopped with the parameters of that start. The
//     configuration may say something else by now, or nothing at all.
//   - A stop that cannot be made, for lack of a parameter, a secret or an agent, is a
//     success where nothing was ever started: a mistake in a new resource does not get a
//     node fenced. Where something was started it stays a failure.
//   - A start that has not succeeded ends with a stop, or with a probe that has its parameters.
//     One with other parameters does not find what it has launched.
//   - A refused probe affects only its own node.
type Runs map[string]Run

// Run is how a resource was started.
type Run struct {
	// Params are the parameters of the start, with references to secrets and never
	// their values. There may have been none; nil if they are not known.
	Params map[string]string `json:"params"`
	// Unfinished says that the start has failed, was broken off, or is still under way, and no stop was tried.
	Unfinished bool `json:"unfinished,omitempty"`
	// Order is the operation that started or found the resource. With it a later daemon can stop the
	// resource without the log. It is nil if an older version has written the run.
	Order *state.Operation `json:"order,omitempty"`

	untried bool // nothing was known of it before the start that is under way
}

// Names is the set of their names.
func (r Runs) Names() map[string]bool {
	out := make(map[string]bool, len(r))
	for name := range r {
		out[name] = true
	}
	return out
}

// Orders returns the known orders by which the resources run, in no particular order.
func (r Runs) Orders() (orders []*state.Operation) {
	for _, run := range r {
		if run.Order != nil {
			orders = append(orders, run.Order)
		}
	}
	return orders
}

// given returns an action's parameters, never nil, since nil means unknown.
func given(a *policy.Action) map[string]string {
	if a.Params == nil {
		return map[string]string{}
	}
	return a.Params
}

// NeedsSecrets says whether an operation is pointless without the secrets in its
// parameters: it would make something run, or looks for what was never started here.
func (r Runs) NeedsSecrets(a *policy.Action) bool {
	switch a.Task {
	case policy.TaskStop, policy.TaskDemote, policy.TaskNotify:
		return false
	case policy.TaskMonitor:
		_, known := r[a.HistoryID]
		return !known
	}
	return true
}

// Before takes note of an operation that is about to be carried out, and gives it
// the parameters that it needs.
func (r Runs) Before(op *state.Operation) *state.Operation {
	a := &op.Action
	run, known := r[a.HistoryID]
	switch a.Task {
	case policy.TaskStart, policy.TaskMigrateFrom:
		r[a.HistoryID] = Run{Params: given(a), Order: op, Unfinished: true, untried: !known}
	case policy.TaskStop, policy.TaskDemote:
		if run.Params != nil {
			own := *op
			own.Action.Params = run.Params
			return &own
		}
	case policy.TaskDelete:
		if op.GivesUp() {
			delete(r, a.HistoryID)
		}
	}
	return op
}

// After takes what an operation came to and returns what the log is to be told.
func (r Runs) After(op *state.Operation, res agents.Result) policy.OpRecord {
	a := &op.Action
	run, known := r[a.HistoryID]
	ok := res.Status == agents.Done && res.Code == agents.OK
	switch a.Task {
	case policy.TaskStart, policy.TaskMigrateFrom:
		if run.untried && Refused(res) {
			delete(r, a.HistoryID)
		} else if known {
			run.untried, run.Unfinished = false, !ok
			r[a.HistoryID] = run
		}
	case policy.TaskReload:
		if ok {
			r[a.HistoryID] = Run{Params: given(a), Order: cmp.Or(run.Order, op)} // it runs with these as if it had been started with them
		}
	case policy.TaskMonitor:
		if !known && a.IntervalMS == 0 && (Refused(res) || res.Code == agents.ErrPermission) {
			return cannotRunHere(res)
		}
		if known && a.IntervalMS == 0 && (res.Status == agents.NotInstalled || res.Code == agents.ErrInstalled || res.Code == agents.ErrArgs) {
			return mayRun(res)
		}
		switch {
		case res.Status != agents.Done:
		case !known && runs(int64(res.Code)):
			r[a.HistoryID] = Run{Params: given(a), Order: op}
		case a.IntervalMS == 0 && res.Code == agents.NotRunning && run.Unfinished && !maps.Equal(run.Params, a.Params):
			res.Code, res.Reason = agents.ErrGeneric, "the resource may be partly running: an earlier start with different parameters did not succeed, and no stop followed"
		case known && runs(int64(res.Code)):
			run.Unfinished = false
			r[a.HistoryID] = run
		case a.IntervalMS == 0 && res.Code == agents.NotRunning:
			delete(r, a.HistoryID) // stopped outside the cluster; the controller trusts this result too
		}
	case policy.TaskStop:
		res = notDegraded(res)
		switch {
		case ok:
			delete(r, a.HistoryID)
		case known:
			run.Unfinished = false // a person who cleans this failure up has looked
			r[a.HistoryID] = run
		case Refused(res):
			res.Status, res.Code, res.Reason = agents.Done, agents.OK, ""
		default:
			rec := Record(res)
			rec.NeverRan = true
			return rec
		}
	}
	return Record(res)
}

// notDegraded makes a failure of "degraded". That is a success of monitors; of a stop it says that something still runs.
func notDegraded(res agents.Result) agents.Result {
	if res.Code == agents.Degraded || res.Code == agents.DegradedMaster {
		res.Code, res.Reason = agents.ErrGeneric, strings.TrimSuffix(res.Code.String()+": "+res.Reason, ": ")
	}
	return res
}

// cannotRunHere records a refused probe as "not installed". "Not configured" would be taken
// for a fault of the resource on every node, and "insufficient privileges" for something
// that runs and has failed: a service that is healthy elsewhere would be stopped because a
// node that has just booted lacks a file.
func cannotRunHere(res agents.Result) policy.OpRecord {
	if res.Status == agents.Done && res.Code != agents.ErrInstalled {
		res.Reason = strings.TrimSuffix(res.Code.String()+": "+res.Reason, ": ")
		res.Code = agents.ErrInstalled
	}
	return Record(res)
}

// mayRun turns a probe result that the engine would read as "not running" into a generic
// failure. It applies to a resource that this boot started and never stopped. During a
// package upgrade the agent or its tools may be missing while the service runs, and it must
// not be started a second time elsewhere.
func mayRun(res agents.Result) policy.OpRecord {
	what := res.Code.String()
	if res.Status != agents.Done {
		what = string(res.Status)
	}
	res.Reason = strings.TrimSuffix("the resource was started here and may be running, but its agent reports "+what+": "+res.Reason, ": ")
	res.Status, res.Code = agents.Done, agents.ErrGeneric
	return Record(res)
}

// Refused says whether an agent answered that it cannot do anything at all here:
// it was not found, it lacks a program, or it was given parameters that can never
// be right. The OCF resource agent API wants these codes before anything is
// touched.
func Refused(res agents.Result) bool {
	switch res.Status {
	case agents.NotInstalled, agents.NotSupported:
		return true
	case agents.Done:
		switch res.Code {
		case agents.ErrArgs, agents.ErrUnsupported, agents.ErrInstalled, agents.ErrConfigured:
			return true
		}
	}
	return false
}

func failedRecord(r policy.OpRecord) bool { return r.Status != policy.OpDone || r.RC != 0 }

// Adopt fills Runs from the history, for resources started by an earlier daemon of this
// boot that did not keep Runs.
func (r Runs) Adopt(me *state.Node) {
	for name, h := range me.History {
		if _, known := r[name]; known {
			continue
		}
		last, _ := h.LastRecord(name)
		answered := agents.Result{Status: agents.Done, Code: agents.Code(last.RC)}
		switch {
		case last.NeverRan, last.Operation == policy.TaskStop && !failedRecord(last), last.Operation == policy.TaskStart && Refused(answered):
		case h.Last != nil:
			r[name] = Run{Params: given(h.Last)}
		case last.Operation != "" && last.Operation != policy.TaskMonitor:
			r[name] = Run{}
		}
	}
}
