package executor

import (
	"os"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/policy"
)

// A daemon may end before the log has heard what it stopped or demoted without quorum. The last
// node of a cluster that is shut down always does. So each such action leaves a file beside the
// run files, and the next daemon of the boot reports it.
//
// Invariant: it is reported only if the agent still says so. While no daemon ran, somebody may
// have started the service by hand.

const aloneFile = ".alone"

// keepEndedAlone notes the task by which a resource was ended alone, or with "" forgets it.
// e.mu is held.
func (e *Executor) keepEndedAlone(name, task string) {
	if e.endedAlone[name] == task {
		return
	}
	var what any
	if delete(e.endedAlone, name); task != "" {
		e.endedAlone[name], what = task, task
	}
	if e.cfg.RunDir == "" {
		return
	}
	if err := writeKept(e.cfg.RunDir, name, aloneFile, what); err != nil {
		e.cfg.Logger.Warn("the next daemon will take this for a failure", "resource", name, "action", task, "error", err)
	}
}

// resumeEndedAlone has each of the resources that an earlier daemon ended alone looked at, before
// any order or monitor. e.mu is held.
func (e *Executor) resumeEndedAlone(names []string) {
	if e.cfg.RunDir == "" {
		return
	}
	for _, name := range names {
		path := keptPath(e.cfg.RunDir, name, aloneFile)
		if file, err := os.Stat(path); err == nil && os.Remove(path) == nil && e.monitored[name] != nil {
			e.alone.Begins()
			e.enqueue(e.lanes, name, func() { e.confirmEndedAlone(name, file.ModTime()) })
		}
	}
}

// confirmEndedAlone runs in the resource's lane.
func (e *Executor) confirmEndedAlone(name string, at time.Time) {
	e.mu.Lock()
	was := e.monitored[name]
	if was == nil {
		e.alone.Heard(0)
		e.mu.Unlock()
		return
	}
	op, promoted := was.Question(), was.expected == int64(agents.RunningMaster)
	e.mu.Unlock()
	switch res := e.run(e.ctx, op); {
	case res.Status == agents.Done && res.Code == agents.NotRunning:
		op.Action.Task = policy.TaskStop
	case res.Status == agents.Done && res.Code == agents.OK && promoted:
		op.Action.Task = policy.TaskDemote
	default:
		e.mu.Lock()
		e.alone.Heard(0)
		e.mu.Unlock()
		return
	}
	e.reportEndedAlone(was, e.before(op), agents.Result{Status: agents.Done, Code: agents.OK}, at)
}
