package executor

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// lack records failures whose only cause is a prerequisite missing on this node: a link, an
// interface, a disk, a secret or a name server. They are cleared when it is back, so that the node
// can run the resource again without an operator and they do not add up to
// migration-threshold.
type lack struct {
	Op       *state.Operation // the last one that has failed for it
	Failed   map[string]bool  // operations that have, such as "start_0"
	Nameless bool             // it was name servers
	Reason   string

	end context.CancelFunc // ends the waiting
}

// runNamed is run, and finds out whether a start has failed while no name server
// answered, of which its agent knows nothing.
func (e *Executor) runNamed(ctx context.Context, op *state.Operation) (res agents.Result, nameless bool) {
	defer func() {
		if res.Aside != "" && e.cfg.FoundAside != nil {
			e.cfg.FoundAside(ctx, op.Action.Resource, res.Aside)
		}
	}()
	if op.Action.Task != policy.TaskStart {
		return e.run(ctx, op), false
	}
	span := e.cfg.Names.Begin()
	defer span.End()
	res = e.run(ctx, op)
	if res.Status == agents.Done && res.Code == agents.OK || res.Lacks || res.Code == agents.ErrConfigured {
		return res, false
	}
	missed, likely := span.Missed(ctx)
	if !likely {
		return res, missed
	}
	if res.Reason == "" {
		res.Reason = res.Code.String()
	}
	res.Reason += fmt.Sprintf(" (note: %s could not reach any name server at the time, which may be the cause)", e.cfg.Node)
	return res, true
}

// regain handles an operation's result. After a failure for a missing prerequisite it waits
// for that to return; a successful start clears such failures. record is the failure's name
// in the history, and nameless means that no name server answered.
func (e *Executor) regain(op *state.Operation, record string, res agents.Result, nameless bool) {
	name := op.Action.HistoryID
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.cfg.Regained == nil || e.ctx.Err() != nil {
		return
	}
	if op.Action.Task == policy.TaskStart && res.Status == agents.Done && res.Code == agents.OK {
		e.clearLackFailures(name)
	}
	if !res.Lacks && !nameless {
		return
	}
	l := &lack{Op: op, Failed: map[string]bool{record: true}, Nameless: nameless, Reason: res.Reason}
	if old := e.lacks[name]; old != nil {
		old.end()
		maps.Copy(l.Failed, old.Failed)
	}
	e.await(name, l)
}

// await waits until this node has what was lacking, and has the failures forgotten
// then. e.mu is held.
func (e *Executor) await(name string, l *lack) {
	await := e.cfg.Names.Await
	if !l.Nameless {
		await = func(ctx context.Context) bool { return e.awaitNeeds(ctx, l.Op) }
	}
	ctx, end := context.WithCancel(e.ctx)
	l.end = end
	e.lacks[name] = l
	e.keepLack(name)
	e.wg.Go(func() {
		defer end()
		if !await(ctx) {
			return
		}
		e.mu.Lock()
		defer e.mu.Unlock()
		if ctx.Err() == nil {
			e.cfg.Logger.Info("a missing prerequisite is available again on this node", "resource", name, "reason", l.Reason)
			e.clearLackFailures(name)
		}
	})
}

// awaitNeeds waits for an operation's secrets, and then for all that its agent needs for a start.
func (e *Executor) awaitNeeds(ctx context.Context, op *state.Operation) bool {
	agent, err := e.cfg.Agents(specOf(op))
	if err != nil || !e.awaitSecrets(ctx, &op.Action) {
		return false
	}
	e.mu.Lock()
	req := e.runningRequest(op)
	e.mu.Unlock()
	awaiter, waits := agent.(agents.Awaiter)
	return !waits || awaiter.Await(ctx, req)
}

// clearLackFailures has the failures for a lack forgotten, after their reports. e.mu is held.
func (e *Executor) clearLackFailures(name string) {
	l := e.lacks[name]
	if l == nil {
		return
	}
	l.end()
	delete(e.lacks, name)
	e.keepLack(name)
	for _, record := range slices.Sorted(maps.Keys(l.Failed)) {
		e.enqueue(e.out, name, func() { e.cfg.Regained(e.ctx, name, record) })
	}
}

// endAwait stops waiting for a prerequisite when the resource is deleted or started again.
// A failure of the new start must not be cleared on account of an earlier one. e.mu is
// held.
func (e *Executor) endAwait(a *policy.Action) {
	l := e.lacks[a.HistoryID]
	switch {
	case l == nil:
	case a.Task == policy.TaskDelete:
		l.end()
		delete(e.lacks, a.HistoryID)
		e.keepLack(a.HistoryID)
	case a.Task == policy.TaskStart:
		l.end()
		delete(l.Failed, recordOf(a))
		e.keepLack(a.HistoryID)
	}
}

// recordOf is an operation's name in the history of its resource.
func recordOf(a *policy.Action) string { return fmt.Sprintf("%s_%d", a.Task, a.IntervalMS) }

// lackFile is the suffix of the files that store a resource's lack. They are kept beside
// the run files, and vanish with them at a reboot.
const lackFile = ".lack"

// keepLack brings a resource's file in step with what it waits for, so that the next
// daemon goes on waiting. e.mu is held.
func (e *Executor) keepLack(name string) {
	if e.cfg.RunDir == "" {
		return
	}
	var what any
	if l := e.lacks[name]; l != nil {
		what = l
	}
	if err := writeKept(e.cfg.RunDir, name, lackFile, what); err != nil {
		e.cfg.Logger.Warn("cannot record on disk that this resource lacks a prerequisite; this information will be lost if the daemon restarts", "resource", name, "error", err)
	}
}

// resume goes on waiting for what earlier daemons of this boot have waited for, if the
// failures still count. e.mu is held.
func (e *Executor) resume(me *state.Node) {
	if e.cfg.RunDir == "" {
		return
	}
	files, _ := filepath.Glob(filepath.Join(e.cfg.RunDir, "*"+lackFile)) // the pattern is a good one
	for _, file := range files {
		l := &lack{}
		b, err := os.ReadFile(file)
		if err == nil {
			err = json.Unmarshal(b, l)
		}
		if err != nil || l.Op == nil {
			e.cfg.Logger.Warn("cannot read the record of which prerequisite a resource lacks: if the resource does not start, run 'crm resource cleanup'", "file", file, "error", err)
			continue
		}
		name := l.Op.Action.HistoryID
		for record := range l.Failed {
			probed := record == "monitor_0" && me.LastFailed(name) // a failed probe has no count
			if me.Failures[name+"#"+record].Count == 0 && !probed {
				delete(l.Failed, record)
			}
		}
		if len(l.Failed) > 0 {
			e.await(name, l)
		} else {
			e.keepLack(name)
		}
	}
}
