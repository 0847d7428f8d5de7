package sim

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/executor"
	"github.com/holdfast-ha/holdfast/crm/internal/access/secretref"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// worker models the goroutines of crm/executor. The decisions are the executor's own: Ledger
// for orders, MonitoredResources for monitors.
type worker struct {
	ledger    executor.Ledger
	lanes     map[string]*lane // per resource, what is done with it
	reports   map[string]*lane // per resource, what the log is told of it
	monitored executor.MonitoredResources
	told      map[string]uint64 // per resource, the index of its last report
	checks    map[string]func() // per resource, what ends the recurring monitor that runs at this moment
	adopted   bool
	batch     resultBatch
	ends      executor.LocalEnds
	ended     map[string]bool // resources whose last operation was a stop or demotion without an order
}

func newWorker(l executor.Ledger) worker {
	return worker{ledger: l, lanes: map[string]*lane{}, reports: map[string]*lane{}, monitored: executor.MonitoredResources{}, told: map[string]uint64{}, checks: map[string]func(){}, ended: map[string]bool{}}
}

// lane does one thing after the other.
type lane struct {
	queue []func(done func())
	busy  bool
}

func enqueue(lanes map[string]*lane, name string, f func(done func())) {
	l := lanes[name]
	if l == nil {
		l = &lane{}
		lanes[name] = l
	}
	l.queue = append(l.queue, f)
	if !l.busy {
		l.next()
	}
}

func busy(lanes map[string]*lane, name string) bool { return lanes[name] != nil && lanes[name].busy }

func (l *lane) next() {
	l.busy = len(l.queue) > 0
	if l.busy {
		f := l.queue[0]
		l.queue = l.queue[1:]
		f(l.next)
	}
}

// work takes on what the state orders.
func (d *daemon) work() {
	s := d.borrowed.Hide(d.state)
	var adopted []string
	if !d.adopted && d.ledger.Member(s) {
		d.adopted = true
		d.h.runs.Adopt(s.Nodes[d.h.name])
		adopted = d.monitored.Adopt(s.Nodes[d.h.name], d.inc)
	}
	for _, op := range d.ledger.Take(s) {
		d.h.w.truth.ordered(d, op)
		d.interrupt(op)
		enqueue(d.lanes, op.Action.HistoryID, func(done func()) { d.admit(op, d.h.monotonic().Add(leaseWait), done) })
	}
	for _, name := range adopted {
		d.lookOnce(name, d.monitored[name])
	}
	if !d.ledger.Member(s) {
		return
	}
	me := s.Nodes[d.h.name]
	d.monitored.DropUnknown(me, func(name string) bool {
		return !busy(d.lanes, name) && !busy(d.reports, name) && s.Index >= d.told[name]
	})
}

// carryOut runs an order in its resource's lane.
func (d *daemon) carryOut(op *state.Operation, done func()) {
	if !d.ledger.Owed(op.ID) {
		done() // it became void while it waited
		return
	}
	alone := d.ends.For(d.state, op)
	if d.h.w.opts.mutant.awaitsAllStops && d.ended["web"] && busy(d.lanes, "web") && op.Action.HistoryID != "web" {
		d.after(time.Second, func() { d.carryOut(op, done) })
		return
	}
	void := alone.Voids(op) || d.ended[op.Action.HistoryID] && alone.VoidsAfterEnd(op)
	if void && !d.h.w.opts.mutant.runsStaleOrders {
		d.voidWhenHeard(op, d.clock().Add(alone.HoldTime(op)), done)
		return
	}
	delete(d.ended, op.Action.HistoryID)
	op = d.runsBefore(d.monitored.Before(op))
	if op.Action.Task == policy.TaskCancel || op.Action.Task == policy.TaskDelete {
		d.answer(op, executor.Record(agents.Result{Status: agents.Done}))
		done()
		return
	}
	d.runAgent(op.Action, func(res agents.Result) {
		if res.Status == agents.Done && res.Code == agents.OK && op.Action.HistoryID == "power" && op.Action.Task != policy.TaskStop {
			d.h.w.truth.works[op.ID] = true
		}
		rec := d.h.runs.After(op, res)
		if m := d.h.w.opts.mutant; m.rawStopResult || m.rawProbeResult && op.Action.Task == policy.TaskMonitor {
			rec = executor.Record(res)
		}
		d.answer(op, rec)
		d.monitored.After(op, res)
		if a := &op.Action; a.IntervalMS > 0 {
			d.again(a.HistoryID, d.monitored[a.HistoryID].Recurring[a.IntervalMS])
		}
		done()
	})
}

// voidWhenHeard answers an order that is out of date for what this node has ended alone.
func (d *daemon) voidWhenHeard(op *state.Operation, until time.Time, done func()) {
	if d.ends.For(d.state, op).Busy() && d.clock().Before(until) {
		d.after(50*time.Millisecond, func() { d.voidWhenHeard(op, until, done) })
		return
	}
	d.report(op.Action.HistoryID, state.Result{Op: op.ID, Resource: op.Action.HistoryID, Void: true})
	done()
}

// again runs a recurring monitor after its interval, for as long as it stands.
func (d *daemon) again(name string, r *executor.Recurring) {
	interval := r.Op.Action.IntervalMS
	d.after(time.Duration(interval)*time.Millisecond, func() {
		if c := d.monitored[name]; c != nil && c.Recurring[interval] == r {
			d.repeat(name, r)
			d.again(name, r)
		}
	})
}

// repeat runs a recurring monitor once more and reports a change.
func (d *daemon) repeat(name string, r *executor.Recurring) {
	enqueue(d.lanes, name, func(done func()) {
		if c := d.monitored[name]; c == nil || c.Recurring[r.Op.Action.IntervalMS] != r {
			done()
			return
		}
		d.checks[name] = d.runAgent(r.Op.Action, func(res agents.Result) {
			delete(d.checks, name)
			if rec, news := r.Look(res, ""); news {
				d.report(name, state.Result{Resource: name, Record: rec})
			}
			done()
		})
	})
}

// interrupt ends the check that an order would have to wait for.
func (d *daemon) interrupt(op *state.Operation) {
	if end := d.checks[op.Action.HistoryID]; end != nil && op.Action.Task != policy.TaskMonitor {
		end()
	}
}

// notice checks a resource at once, as the executor does when an agent signals a failure.
func (d *daemon) notice(name string) {
	c := d.monitored[name]
	switch {
	case c == nil || !c.Watched:
	case c.Nearest() != nil:
		d.repeat(name, c.Nearest())
	default:
		d.lookOnce(name, c)
	}
}

// lookOnce checks a resource that has no recurring monitor.
func (d *daemon) lookOnce(name string, c *executor.MonitoredResource) {
	enqueue(d.lanes, name, func(done func()) {
		if c == nil || d.monitored[name] != c {
			done()
			return
		}
		d.runAgent(c.Question().Action, func(res agents.Result) {
			if rec, news := c.Look(res, ""); news {
				d.report(name, state.Result{Resource: name, Record: rec})
			}
			done()
		})
	})
}

// runAgent runs an operation on the host's agent. What it does happens whether
// the daemon lives or not; then is called only if it does. The function that it returns
// cancels what has not ended.
func (d *daemon) runAgent(a policy.Action, then func(agents.Result)) (cancel func()) {
	h, w := d.h, d.h.w
	timeout := time.Duration(a.TimeoutMS) * time.Millisecond
	if timeout <= 0 {
		timeout = 20 * time.Second
	}
	if res := d.lacks(&a); res != nil {
		d.after(time.Millisecond, func() { then(*res) })
		return func() {}
	}
	req := agents.Request{Resource: thing(decide.HistoryName(a)), Action: agents.Action(a.Task), Timeout: timeout, Params: a.Params, Node: h.name}
	if a.Task == policy.TaskStart {
		w.truth.mayStart(h, req.Resource)
		h.mayStart(req.Resource)
	}
	if loadsProxy(a) {
		h.loadProxy(a)
	}
	op := h.agent.Begin(req, w.now)
	h.open = append(h.open, op)
	boot := h.boot
	isOpen := func() bool {
		if !h.up || h.boot != boot || !slices.Contains(h.open, op) {
			return false
		}
		h.open = slices.DeleteFunc(h.open, func(o *fake.Operation) bool { return o == op })
		return true
	}
	w.after(min(min(op.Takes, timeout)+w.between(time.Millisecond, 30*time.Millisecond), timeout), func() {
		if !isOpen() {
			return
		}
		if loadsProxy(a) {
			h.checkFileSet()
		}
		was := h.agent.State(req.Resource)
		res := op.End(w.now)
		if is := h.agent.State(req.Resource); is != was || a.Task != policy.TaskMonitor {
			w.log(h.name, "%s %s: %s", a.Task, req.Resource, res)
		}
		if a.Task == policy.TaskStart && h.agent.State(req.Resource) == fake.Started {
			w.truth.started(h, req.Resource)
		}
		h.ended(decide.HistoryName(a), a, was, res, h.daemon == d)
		w.truth.look(w)
		d.run(func() { then(res) })
	})
	return func() {
		if isOpen() {
			res := op.Abandon(w.now, agents.Cancelled)
			d.run(func() { then(res) })
		}
	}
}

// lacks is the answer to an operation that can not do without a secret, or nil. No node has those that
// parameters refer to.
func (d *daemon) lacks(a *policy.Action) *agents.Result {
	if a.Task == policy.TaskStart && slices.Contains(d.h.lacking, a.HistoryID) {
		d.h.w.concern(a.HistoryID, 0)
		return &agents.Result{Status: agents.Done, Code: agents.ErrInstalled, Reason: "this node lacks the secret"}
	}
	alwaysNeedsSecrets := d.h.w.opts.mutant.alwaysNeedsSecrets
	for _, value := range a.Params {
		if _, secret, isRef := secretref.Parse(value); isRef && (alwaysNeedsSecrets || d.h.runs.NeedsSecrets(a)) {
			res := &agents.Result{Status: agents.Done, Code: agents.ErrInstalled, Reason: "this node has no secret " + secret}
			if alwaysNeedsSecrets {
				res.Code = agents.ErrConfigured
			}
			return res
		}
	}
	return nil
}

// runsBefore gives an operation the parameters that it needs.
func (d *daemon) runsBefore(op *state.Operation) *state.Operation {
	if ready := d.h.runs.Before(op); !d.h.w.opts.mutant.forgetsStarts {
		return ready
	}
	return op
}

// answer brings an operation's result to the log.
func (d *daemon) answer(op *state.Operation, rec policy.OpRecord) {
	d.report(op.Action.HistoryID, state.Result{Op: op.ID, Resource: op.Action.HistoryID, Record: rec})
}

// report tells the log, until it has it. Reports of one resource keep their order.
func (d *daemon) report(name string, r state.Result) { d.reportThen(name, r, func(uint64) {}) }

func (d *daemon) reportThen(name string, r state.Result, heard func(index uint64)) {
	r.Node, r.Incarnation = d.h.name, d.inc
	enqueue(d.reports, name, func(done func()) {
		d.proposeResult(r, func(a reply) {
			d.told[name] = a.index
			heard(a.index)
			done()
		})
	})
}
