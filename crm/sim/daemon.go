package sim

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/executor"
	"github.com/holdfast-ha/holdfast/crm/internal/node/fenceloop"
	"github.com/holdfast-ha/holdfast/crm/internal/node/standalone"
	datalane "github.com/holdfast-ha/holdfast/crm/internal/store/lane"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/times"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// daemon is one incarnation of the program on a host. It carries out what the
// pure parts say, as package crm/daemon does with goroutines.
type daemon struct {
	h     *host
	node  *core.Node
	inc   uint64
	began time.Time

	state     *state.State
	view      core.View
	key       uint64
	waiting   map[uint64]func(reply)
	viewDue   bool // a call of watchView is scheduled
	notifying bool // a notification of the loops is scheduled

	control control.Controller
	leading uint64 // the term that this daemon prepares to control, or controls
	timer   uint64 // the latest WakeAt

	joining bool

	reporting bool // a report of faults or a promotion score is unanswered
	worker
	fenceDriver
	selfFencing
	storeDriver
	jobDriver
	rollDriver
	fileDriver
	standaloneDriver
}

// reply is what became of a proposal or a read.
type reply struct {
	index uint64
	out   state.Outcome
	value any
	err   error
}

// failure is the error or the refusal, or nil.
func (r reply) failure() error {
	if r.out.Refused != nil {
		return r.out.Refused
	}
	return r.err
}

var errTimeout = errors.New("no answer in time")

// proposalLimit is how long a loop of the daemon waits for an answer.
const proposalLimit = 10 * time.Second

func (h *host) startDaemon() {
	if h.voice == nil {
		h.starts++
	}
	n, err := core.New(h.clock(), core.Options{
		Config: h.w.timing, Self: h.self, Boot: h.boot, Incarnation: h.starts, Stored: h.disk.read(), Seed: h.seed, Format: h.format, Sizer: state.EntrySizer{},
	})
	if err != nil {
		h.w.violate("I2", "%s cannot start from the state on its own disk: %v", h.name, err)
		return
	}
	if h.voice != nil {
		n.Succeed(h.voice)
		h.voice = nil
	}
	d := &daemon{
		h: h, node: n, inc: h.starts, began: h.w.now, state: h.w.machine.first, waiting: map[uint64]func(reply){},
		control: *control.New(h.w.opts.control(h.name)),
		worker:  newWorker(executor.Ledger{Node: h.name, Incarnation: h.starts}), fenceDriver: newFenceDriver(h),
		jobDriver: jobDriver{reported: map[uint64]bool{}},
	}
	h.daemon, d.lease = d, d.newLease()
	h.w.log(h.name, "the daemon starts (%d)", d.inc)
	d.startStore()
	d.beat()
	if h.witness {
		return
	}
	d.after(250*time.Millisecond, d.joinLoop)
	d.startFenceLoop()
	if h.w.opts.addresses {
		d.after(standalone.Period, d.standaloneLoop)
	}
	if h.w.opts.Files {
		d.after(0, d.fileLoop)
	}
	if h.w.opts.Rolls || h.w.opts.Files {
		d.after(0, d.rollLoop)
	}
	if h.w.opts.SBD {
		d.after(0, d.pollSlots)
	}
	if h.w.opts.Watchdogs || h.w.opts.SBD {
		d.after(0, d.serviceWatchdog)
	}
}

// clock is the host's.
func (d *daemon) clock() time.Time { return d.h.clock() }

// run does something now, or when a freeze is over, unless the daemon ended.
func (d *daemon) run(do func()) {
	switch w := d.h.w; {
	case d.h.daemon != d:
	case d.h.frozen.After(w.now):
		w.after(d.h.frozen.Sub(w.now), func() { d.run(do) })
	default:
		do()
	}
}

// after sets a timer of the daemon. It never fires early by the host's clock, however slow that
// is.
func (d *daemon) after(wait time.Duration, do func()) {
	if d.h.drift < 0 && wait > 0 {
		wait += time.Duration(int64(wait)/1_000_000*-d.h.drift) + 2*time.Microsecond
	}
	d.h.w.after(wait, func() { d.run(do) })
}

func (d *daemon) beat() {
	d.step(core.Tick{})
	d.after(d.node.Period(), d.beat)
}

// step feeds the node and carries out what it asks for, until nothing is left.
func (d *daemon) step(in core.Input) {
	for queue := []core.Input{in}; len(queue) > 0 && d.h.daemon == d; queue = queue[1:] {
		for _, e := range d.node.Step(d.clock(), queue[0]) {
			if next := d.perform(e); next != nil {
				queue = append(queue, next)
			}
		}
	}
	if d.h.daemon == d && d.node.Changes() != d.view.Change {
		d.view = d.node.View()
		d.h.w.truth.leads(d)
		d.notifyView()
	}
}

func (d *daemon) perform(e core.Effect) core.Input {
	w := d.h.w
	switch e := e.(type) {
	case core.SendDatagram:
		w.send(packet{d.h, d.h.id, e.To, e.Payload, e.Link})
	case core.SendMessage:
		w.send(packet{d.h, d.h.id, e.To, e.Payload, -1})
	case core.Probe:
		d.probe(e.To)
	case core.Persist:
		d.persist(e)
	case core.Apply:
		if e.Entry.Lane {
			d.applyData(e)
		} else {
			d.apply(e)
		}
	case core.Restore:
		if err := d.restore(e.Data); err != nil {
			w.violate("I2", "%s cannot read a snapshot: %v", d.h.name, err)
			return nil
		}
		d.notifyJobs()
		d.notify()
	case core.TakeSnapshot:
		data, err := w.machine.snapshot(d.state, e.Bulk)
		if err == nil {
			data, err = datalane.Snapshot(data, 0, d.copy.Store())
		}
		return core.SnapshotTaken{Index: e.Index, Data: data, Err: err, Rereadable: w.opts.Clients}
	case core.ReadSnapshot:
		d.after(w.between(0, 50*time.Millisecond), func() { d.step(d.h.disk.reread(e)) })
	case core.Resolved:
		d.resolve(e.Key, reply{index: e.Index, value: e.Value, err: e.Err})
	case core.Notify:
		w.log(d.h.name, "sees %v", e.Event)
	case core.Fatal:
		d.fatal(e.Err)
	}
	return nil
}

func (d *daemon) apply(e core.Apply) {
	before, data := d.h.w.opts.mutant.mutate(d.state, e.Entry.Data)
	next, out := d.h.w.machine.apply(before, state.Entry{Index: e.Entry.Index, Term: e.Entry.Term, Data: data})
	d.h.w.checkPanic(out.Panic, data)
	d.h.w.truth.applied(d, e.Entry, next, out)
	d.state = next
	d.follow(e.Entry)
	d.h.countEntry()
	d.resolve(e.Key, reply{index: e.Entry.Index, out: out})
	if d.notifyJobs(); !before.OnlyRuns(out.Command) {
		d.notify()
	}
}

// fatal ends a daemon after a fatal error. Its unit restarts it.
func (d *daemon) fatal(err error) {
	h := d.h
	h.w.log(h.name, "the daemon stops: %v", err)
	if errors.Is(err, core.ErrRemoved) {
		h.gone = err
		h.endCommands()
		h.haltAll("it was removed")
		if n := h.w.truth.state.Nodes[h.name]; n != nil && n.Phase == state.PhaseMember { // it was called back meanwhile, and may have got orders
			h.blamed = times.Later(h.blamed, h.w.now.Add(h.w.grace()))
		}
		h.endDaemon()
		return
	}
	if s, ok := errors.AsType[*core.StartOver](err); ok {
		if h.startOver(s); !h.reverted {
			h.w.violate("I7", "%s is wrongly treated as having lost data on its disk: %v", h.name, err)
		}
		return
	}
	h.restartDaemon(2 * time.Second)
}

// ask hands the node an input that is answered, and calls then once: with the
// answer, or with an error after the limit.
func (d *daemon) ask(limit time.Duration, in func(key uint64) core.Input, then func(reply)) {
	d.key++
	key := d.key
	d.waiting[key] = then
	d.after(limit, func() {
		if d.waiting[key] != nil {
			d.resolve(key, reply{err: errTimeout})
			d.step(core.Abandon{Key: key})
		}
	})
	d.run(func() { d.step(in(key)) })
}

// resolve delivers a reply after a short delay, as a switch of goroutines would.
func (d *daemon) resolve(key uint64, r reply) {
	if then := d.waiting[key]; then != nil {
		delete(d.waiting, key)
		d.after(d.h.w.between(0, time.Millisecond), func() {
			if r.err == nil {
				d.h.w.truth.acked = max(d.h.w.truth.acked, r.out.Index)
			}
			then(r)
		})
	}
}

// propose brings a command to the log.
func (d *daemon) propose(c state.Command, term uint64, then func(reply)) {
	c.At = d.clock().UnixMilli()
	d.proposeStamped(c, term, then)
}

func (d *daemon) proposeStamped(c state.Command, term uint64, then func(reply)) {
	data, err := d.encode(c)
	if r, ok := errors.AsType[*state.Refusal](err); ok {
		then(reply{out: state.Outcome{Refused: r}})
		return
	}
	if err != nil {
		then(reply{err: err})
		return
	}
	d.ask(proposalLimit, func(key uint64) core.Input { return core.Propose{Key: key, Data: data, LeaderTerm: term} }, then)
}

// encode renders a command for the log, with the cluster's time.
func (d *daemon) encode(c state.Command) ([]byte, error) {
	c.SetClock(d.node.View().ClusterTime(d.clock()))
	return c.EncodeFor(d.view.Format)
}

// firstPause is the pause before a failed proposal is first repeated.
const firstPause = 20 * time.Millisecond

// insist proposes until the log has the command or refuses it.
func (d *daemon) insist(c state.Command, then func(reply)) {
	d.insistWhile(func() bool { return true }, c, firstPause, then)
}

func (d *daemon) insistWhile(wanted func() bool, c state.Command, pause time.Duration, then func(reply)) {
	if !wanted() {
		then(reply{err: context.Canceled})
		return
	}
	d.propose(c, 0, func(r reply) {
		if r.err == nil {
			then(r)
			return
		}
		d.after(pause, func() { d.insistWhile(wanted, c, min(2*pause, time.Second), then) })
	})
}

// barrier waits until all that was acknowledged before is applied here.
func (d *daemon) barrier(limit time.Duration, then func(error)) {
	acked := d.h.w.truth.acked
	d.ask(limit, func(key uint64) core.Input { return core.Read{Key: key} }, func(r reply) {
		if r.err == nil && d.state.Index < acked {
			d.h.w.violate("I2", "%s completed a read at log index %d, although index %d had already been acknowledged", d.h.name, d.state.Index, acked)
		}
		then(r.err)
	})
}

// notify schedules a notification of the loops. They see only the latest state.
func (d *daemon) notify() {
	if d.notifying || d.h.witness {
		return
	}
	d.notifying = true
	d.after(d.h.w.gather+d.h.w.between(0, 5*time.Millisecond), func() {
		d.notifying = false
		d.work()
		d.syncFiles()
		d.stepFencing(fenceloop.Changed{})
		d.decide(control.Changed{State: d.state})
	})
}
