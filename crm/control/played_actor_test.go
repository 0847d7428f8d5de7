package control_test

import (
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/executor"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/times"
	"github.com/holdfast-ha/holdfast/policy"
)

// actor is one host of a stage. Its services are the ones of the scenarios' agent: they
// run, or are promoted, or not.
type actor struct {
	stage *stage
	name  string
	up    bool
	died  time.Time
	boot  uint64

	reported time.Time // when its latest result reaches the log

	is      map[string]string // "started" or "promoted", by resource
	devices map[string]bool   // fence devices that were started
	fails   map[string]string // how an action misbehaves: an exit code, "hang", "slow SECONDS"

	ledger    executor.Ledger
	monitored executor.MonitoredResources
	runs      executor.Runs
	lanes     map[string][]func(done func()) // what is to be done with a resource; the first is under way
	checks    map[string]func()              // ends the recurring monitor that runs at this moment
	fenceRuns map[string]bool
}

func (h *actor) begin() {
	h.up = true
	h.boot++
	h.devices = map[string]bool{}
	h.is, h.lanes, h.fenceRuns = map[string]string{}, map[string][]func(func()){}, map[string]bool{}
	if h.fails == nil {
		h.fails = map[string]string{}
	}
	h.checks = map[string]func(){}
	h.ledger = executor.Ledger{Node: h.name, Incarnation: h.boot}
	h.monitored, h.runs = executor.MonitoredResources{}, executor.Runs{}
}

// after does something later, unless the host dies before.
func (h *actor) after(d time.Duration, do func()) {
	boot := h.boot
	h.stage.after(d, func() {
		if h.up && h.boot == boot {
			do()
		}
	})
}

func (h *actor) hear(s *state.State) {
	if !h.up {
		return
	}
	for _, op := range h.ledger.Take(s) {
		if end := h.checks[op.Action.HistoryID]; end != nil && op.Action.Task != policy.TaskMonitor {
			end()
		}
		h.enqueue(op.Action.HistoryID, func(done func()) { h.carryOut(op, done) })
	}
	for _, f := range s.Fencing {
		if key := f.ID + "/" + strconv.Itoa(f.Attempt); f.Executor == h.name && f.Running && !h.fenceRuns[key] {
			h.fenceRuns[key] = true
			h.stage.runFencing(*f)
		}
	}
}

func (h *actor) enqueue(rsc string, do func(done func())) {
	h.lanes[rsc] = append(h.lanes[rsc], do)
	if len(h.lanes[rsc]) == 1 {
		h.next(rsc)
	}
}

func (h *actor) next(rsc string) {
	h.lanes[rsc][0](func() {
		if h.lanes[rsc] = h.lanes[rsc][1:]; len(h.lanes[rsc]) > 0 {
			h.next(rsc)
		}
	})
}

func (h *actor) carryOut(op *state.Operation, done func()) {
	if !h.ledger.Owed(op.ID) {
		done()
		return
	}
	op = h.runs.Before(h.monitored.Before(op))
	a := &op.Action
	if a.Task == policy.TaskCancel || a.Task == policy.TaskDelete {
		h.report(state.Result{Op: op.ID, Resource: a.HistoryID, Record: executor.Record(agents.Result{Status: agents.Done})})
		done()
		return
	}
	h.ask(op, func(res agents.Result) {
		h.monitored.After(op, res)
		rec := executor.RunsWith(metadata, op, h.runs.After(op, res))
		h.report(state.Result{Op: op.ID, Resource: a.HistoryID, Record: rec})
		if a.IntervalMS > 0 {
			h.again(a.HistoryID, h.monitored[a.HistoryID].Recurring[a.IntervalMS])
		}
		done()
	})
}

func (h *actor) report(r state.Result) {
	r.Node, r.Incarnation = h.name, h.boot
	h.reported = times.Later(h.reported, h.stage.now.Add(h.stage.lag())) // results keep their order
	h.after(h.reported.Sub(h.stage.now), func() { h.stage.apply(state.Command{By: h.name, Result: &r}) })
}

// again runs a recurring monitor for as long as it stands.
func (h *actor) again(name string, r *executor.Recurring) {
	interval := r.Op.Action.IntervalMS
	stands := func() bool { w := h.monitored[name]; return w != nil && w.Recurring[interval] == r }
	h.after(time.Duration(interval)*time.Millisecond, func() {
		if !stands() {
			return
		}
		h.enqueue(name, func(done func()) {
			if !stands() {
				done()
				return
			}
			over := false
			end := func() {
				if !over {
					over = true
					delete(h.checks, name)
					done()
					h.again(name, r)
				}
			}
			h.checks[name] = end
			h.ask(r.Op, func(res agents.Result) {
				if rec, news := r.Look(res, ""); news && !over {
					h.report(state.Result{Resource: name, Record: rec})
				}
				end()
			})
		})
	})
}

// ask calls the agent.
func (h *actor) ask(op *state.Operation, then func(agents.Result)) {
	a := &op.Action
	rsc, task := number.ReplaceAllString(a.HistoryID, ""), a.Task
	if a.Meta["globally-unique"] == "true" {
		rsc = a.HistoryID
	}
	took := h.stage.millis(290, 310)
	switch {
	case task == policy.TaskMonitor && a.IntervalMS == 0:
		task = "probe"
		fallthrough
	case task == policy.TaskMonitor:
		took = h.stage.millis(5, 100)
	case task == policy.TaskReload:
		task = "reload-agent"
	}
	detail := ""
	if task == policy.TaskNotify {
		detail = lists(a.Meta)
	}
	began := h.stage.now.UnixMilli()
	end := func(rc string, res agents.Result) {
		if task != policy.TaskMonitor && op.Class != "stonith" {
			h.stage.calls = append(h.stage.calls, call{began, h.stage.now.UnixMilli(), rsc + " " + task + " " + h.name + " " + rc + detail})
		}
		if rc != "0" && rc != "8" {
			delete(h.stage.awaits, "crash "+rsc+" "+h.name)
		}
		if task == "probe" {
			delete(h.stage.awaits, "return of "+h.name)
		}
		h.stage.log("%s: %s %s %s%s", h.name, task, a.HistoryID, rc, detail)
		then(res)
	}
	how, seconds, _ := strings.Cut(h.fails[rsc+" "+task], " ")
	if how == "slow" {
		d, _ := time.ParseDuration(seconds + "s")
		took += d
	}
	if op.Class == "stonith" {
		h.after(took, func() { end("", agents.Result{Status: agents.Done, Code: fenceAnswer(h, a)}) })
		return
	}
	timeout := time.Duration(a.TimeoutMS) * time.Millisecond
	switch how {
	case "", "slow":
	case "hang":
		if task == policy.TaskMonitor {
			h.after(timeout, func() { then(agents.Result{Status: agents.TimedOut, Code: agents.ErrGeneric}) })
			return
		}
		h.stage.calls = append(h.stage.calls, call{began, began, rsc + " " + task + " " + h.name + " hang" + detail})
		h.after(timeout, func() { then(agents.Result{Status: agents.TimedOut, Code: agents.ErrGeneric}) })
		return
	default:
		code, _ := strconv.Atoi(how)
		h.after(h.stage.millis(5, 20), func() { end(how, agents.Result{Status: agents.Done, Code: agents.Code(code)}) })
		return
	}
	if took > timeout && timeout > 0 {
		h.after(timeout, func() { then(agents.Result{Status: agents.TimedOut, Code: agents.ErrGeneric}) })
		return
	}
	h.after(took, func() {
		scored := h.act(rsc, task, a.Meta)
		h.after(scored, func() {
			code := h.answer(rsc, task)
			end(strconv.Itoa(int(code)), agents.Result{Status: agents.Done, Code: code})
		})
	})
}

// fenceAnswer is what a fence device's start, stop or monitor says.
func fenceAnswer(h *actor, a *policy.Action) agents.Code {
	switch a.Task {
	case policy.TaskStart:
		h.devices[a.HistoryID] = true
	case policy.TaskStop:
		delete(h.devices, a.HistoryID)
	case policy.TaskMonitor:
		if !h.devices[a.HistoryID] {
			return agents.NotRunning
		}
	}
	return agents.OK
}

// act is what an action does; it takes a while longer if it tells the cluster a score.
func (h *actor) act(rsc, task string, meta map[string]string) time.Duration {
	score := ""
	switch task {
	case policy.TaskStart, policy.TaskMigrateFrom:
		if h.is[rsc] == "" || task == policy.TaskMigrateFrom {
			h.is[rsc] = "started"
		}
		score = "50"
	case policy.TaskStop, policy.TaskMigrateTo:
		delete(h.is, rsc)
	case policy.TaskPromote:
		if h.is[rsc] == "" {
			return 0
		}
		h.is[rsc], score = "promoted", "100"
		h.stage.checkPromoted(rsc, meta["promoted-max"])
	case policy.TaskDemote:
		if h.is[rsc] != "" {
			h.is[rsc] = "started"
		}
		score = "50"
	default:
		return 0
	}
	if meta["promoted-max"] == "" || task == policy.TaskMigrateFrom {
		return 0
	}
	h.after(h.stage.millis(5, 20), func() {
		h.stage.apply(state.Command{By: h.name, SetAttribute: &state.SetAttribute{Node: h.name, Name: "master-" + rsc, Value: score, Delete: score == ""}})
	})
	return 25 * time.Millisecond
}

// checkPromoted fails the test if more live hosts have the promoted role than the clone allows.
func (s *stage) checkPromoted(rsc, limit string) {
	count := 0
	for _, h := range s.hosts {
		if h.up && h.is[rsc] == "promoted" {
			count++
		}
	}
	if most, err := strconv.Atoi(limit); err == nil && count > most {
		s.t.Fatalf("%s is promoted on %d hosts\n%s", rsc, count, strings.Join(s.trace, "\n"))
	}
}

func (h *actor) answer(rsc, task string) agents.Code {
	is := h.is[rsc]
	switch task {
	case "probe", policy.TaskMonitor:
		switch is {
		case "promoted":
			return agents.RunningMaster
		case "":
			return agents.NotRunning
		}
	case policy.TaskPromote, "reload-agent":
		if is == "" {
			return agents.NotRunning
		}
	}
	return agents.OK
}

// metadata is what the scenarios' agent says of itself.
var metadata = &agents.Metadata{
	Parameters: []agents.Parameter{{Name: "color", Reloadable: true}, {Name: "port"}, {Name: "takes"}},
	Actions:    []agents.ActionDef{{Name: "reload-agent"}},
}
