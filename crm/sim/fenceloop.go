package sim

import (
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/crm/fencejob"
	"github.com/holdfast-ha/holdfast/crm/internal/node/fenceloop"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/builtin/reservation"
	"github.com/holdfast-ha/holdfast/fencing/builtin/slots"
	"github.com/holdfast-ha/holdfast/fencing/builtin/watchdogonly"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// fenceDriver carries out the effects of the fencing loop under virtual time.
type fenceDriver struct {
	fenceLoop   *fenceloop.Loop
	fenceEvents []fenceloop.Event // the first one is being handled
	fenceOps    map[fenceloop.ID]*fenceOp
	cancelled   map[fenceloop.ID]bool
}

func newFenceDriver(h *host) fenceDriver {
	return fenceDriver{fenceLoop: fenceloop.New(h.name, h.w.rng.Float64), fenceOps: map[fenceloop.ID]*fenceOp{}, cancelled: map[fenceloop.ID]bool{}}
}

func (d *daemon) startFenceLoop() {
	notes := lists.Map(mapkeys.Sorted(d.h.notes), func(target string) state.Fencing { return d.h.notes[target] })
	d.stepFencing(fenceloop.Started{Notes: notes})
}

// stepFencing hands events to the loop. An event that an effect causes at once waits
// until the remaining effects of that step are carried out.
func (d *daemon) stepFencing(events ...fenceloop.Event) {
	stepping := len(d.fenceEvents) > 0
	d.fenceEvents = append(d.fenceEvents, events...)
	if stepping {
		return
	}
	for ; len(d.fenceEvents) > 0 && d.h.daemon == d; d.fenceEvents = d.fenceEvents[1:] {
		in := fenceloop.Input{Now: d.clock(), State: d.state, View: d.node.View(), MayRun: d.h.runs.Names, CutOff: d.h.lacksCarrier, Unleased: d.unleased}
		for _, effect := range d.fenceLoop.Step(in, d.fenceEvents[0]) {
			d.applyFenceEffect(effect)
		}
		if d.fenceLoop.EndsRuns() {
			d.h.haltAll("it had no majority")
		}
	}
}

func (d *daemon) applyFenceEffect(effect fenceloop.Effect) {
	switch e := effect.(type) {
	case fenceloop.Start:
		d.startFenceRequest(e.ID, e.Request)
	case fenceloop.Cancel:
		d.cancelled[e.ID] = true
		if o := d.fenceOps[e.ID]; o != nil {
			o.step(fencing.Cancel{Why: "the fencing is no longer needed"})
		}
	case fenceloop.Proceed:
		d.fenceOps[e.ID].proceed(e.Err)
	case fenceloop.Log:
		d.h.w.log(d.h.name, "logs: %s %v", e.Text, e.Fields)
	}
}

func (d *daemon) startFenceRequest(id fenceloop.ID, request fenceloop.Request) {
	done := func(err error) { d.stepFencing(fenceloop.Done{ID: id, Err: err}) }
	switch r := request.(type) {
	case fenceloop.Sleep:
		d.after(r.For, func() { done(nil) })
	case fenceloop.LearnDevices:
		d.stepFencing(fenceloop.Done{ID: id, Devices: d.fenceDevices(r.State)})
	case fenceloop.Fence:
		d.startFenceOp(id, r).listen()
	case fenceloop.PowerOn:
		d.startFenceOp(id, fenceloop.Fence{Spec: r.Spec})
	case fenceloop.Unfence:
		d.unfence(done)
	case fenceloop.QueryPower:
		d.queryPower(id, r)
	case fenceloop.PoweredOff:
		d.after(0, func() { d.step(core.PoweredOff{Name: r.Member, Boot: r.Boot}) })
		done(nil)
	case fenceloop.Propose:
		d.insistWhile(func() bool { return !d.cancelled[id] }, r.Command, firstPause, func(a reply) { done(a.failure()) })
	case fenceloop.TakeOver:
		d.takeOver(r.Receipt, r.Command, done)
	case fenceloop.StartWithout:
		d.ask(proposalLimit, func(key uint64) core.Input { return core.TakeOver{Key: key, Name: r.Member, Boot: r.Boot} }, func(a reply) { done(a.err) })
	case fenceloop.Barrier:
		d.barrier(proposalLimit, done)
	case fenceloop.WriteNote:
		d.h.notes[r.Fencing.Target] = r.Fencing
		done(nil)
	case fenceloop.RemoveNote:
		delete(d.h.notes, r.Target)
		done(nil)
	case fenceloop.AwaitOldAgents:
		d.awaitOldAgents(done)
	case fenceloop.StopResource:
		d.stopWhile(r.Action, func() bool { return fenceloop.StillIsolated(d.state, d.view, r.Index) }, done)
	case fenceloop.StopUnleased:
		d.stopWhile(r.Action, func() bool { return len(d.unleased()) > 0 }, done)
	case fenceloop.Restart:
		d.after(0, d.rejoin)
	case fenceloop.StopAll:
		d.find(r.Probes, func() { d.stopInOrder(d.allStops(), done) })
	default:
		done(fmt.Errorf("unknown request %T", r))
	}
}

// fenceDevices are the configured devices with the abilities of the simulated kind.
func (d *daemon) fenceDevices(s *state.State) fenceloop.Devices {
	w, list := d.h.w, fencejob.DevicesOn(s, d.h.name, d.clock())
	for i := range list {
		switch {
		case w.opts.Disks:
			list[i].Abilities = reservation.Device{}.Metadata().Abilities()
		case w.opts.SBD:
			list[i].Abilities = slots.Device{}.Metadata().Abilities()
		case w.opts.Watchdogs:
			list[i].Abilities = watchdogonly.Device{}.Metadata().Abilities()
		}
	}
	return fenceloop.Devices{List: list}
}

// queryPower is answered by a power switch only.
func (d *daemon) queryPower(id fenceloop.ID, q fenceloop.QueryPower) {
	w := d.h.w
	done := func(o fencing.Outcome, _ string) { d.stepFencing(fenceloop.Done{ID: id, Power: o}) }
	if w.opts.SBD || w.opts.Watchdogs {
		done(fencing.Failure, "")
		return
	}
	w.callDevice(d, fencing.RunDevice{Action: fencing.Status, Timeout: q.Step.Verify.Timeout}, func() fencing.Outcome { return w.powerStatus(q.Target) }, done)
}

// takeOver makes this node a majority, and c the first thing that it decides.
func (d *daemon) takeOver(r fencing.Receipt, c state.Command, then func(error)) {
	c.At = d.clock().UnixMilli()
	data, err := d.encode(c)
	if err != nil {
		then(err)
		return
	}
	d.ask(proposalLimit, func(key uint64) core.Input {
		return core.TakeOver{Key: key, Name: r.Target, Boot: r.Boot, Data: data}
	}, func(a reply) {
		if a.err == nil {
			d.h.w.stats.Takeovers++
			d.h.w.log(d.h.name, "has taken over from %s", r.Target)
		}
		then(a.failure())
	})
}

// fenceOp runs one fencing.Operation, as fencing/executor does with goroutines.
type fenceOp struct {
	fenceloop.Fence // of a power-on only Spec is set

	d         *daemon
	op        *fencing.Operation
	timer     uint64          // the latest WakeAt
	stopped   map[string]bool // runs of a device that have ended
	beat      time.Time       // the target's last heartbeat that the operation knows
	recording bool            // the loop has not answered Confirmed yet
	result    fenceloop.Done
}

func (d *daemon) startFenceOp(id fenceloop.ID, r fenceloop.Fence) *fenceOp {
	if d.h.w.opts.mutant.ignoresOthers {
		r.Spec.Others = nil
	}
	o := &fenceOp{Fence: r, d: d, op: fencing.New(r.Spec, d.clock()), stopped: map[string]bool{}, result: fenceloop.Done{ID: id}}
	d.fenceOps[id] = o
	o.step(fencing.Tick{})
	return o
}

// listen feeds the operation the heartbeats of the target and of the other members.
func (o *fenceOp) listen() {
	if o.op.Over() {
		return
	}
	d, view := o.d, o.d.node.View()
	if beat := fenceloop.SignOfLife(d.state, view, o.Spec.Target); beat.At.After(o.beat) && !(beat.Kernel && d.h.w.opts.mutant.ignoresKernel) {
		o.beat = beat.At
		o.step(beat)
	}
	if !d.h.w.opts.mutant.ignoresOthers {
		o.step(fencejob.Others(d.state, view, o.Spec.Target, d.clock()))
	}
	d.after(50*time.Millisecond, o.listen)
}

// stepAfterLatest is step for an event that may lead to a call of a device: a newer boot of the target is
// told first, as executor.Hooks.Latest has it.
func (o *fenceOp) stepAfterLatest(e fencing.Event) {
	if beat := fenceloop.Heartbeat(o.d.state, o.d.node.View(), o.Spec.Target); beat.Boot > o.Spec.Boot && o.Spec.Action != fencing.On && !o.op.Over() {
		o.step(beat)
	}
	o.step(e)
}

func (o *fenceOp) proceed(err error) {
	o.recording, o.result.Err = false, err
	if err != nil {
		o.step(fencing.Cancel{Why: "the fencing result could not be recorded: " + err.Error()})
		return
	}
	o.step(fencing.Recorded{})
}

// step carries out all effects of an event before it tells the loop of any, because the
// loop may step the operation again.
func (o *fenceOp) step(e fencing.Event) {
	d, id := o.d, o.result.ID
	var events []fenceloop.Event
	for _, effect := range o.op.Step(d.clock(), e) {
		if event := o.apply(effect); event != nil {
			events = append(events, event)
		}
	}
	if o.op.Over() && !o.recording && d.fenceOps[id] != nil {
		delete(d.fenceOps, id)
		events = append(events, o.result)
	}
	d.stepFencing(events...)
}

// apply carries out an effect, and returns the event for the loop if there is one.
func (o *fenceOp) apply(effect fencing.Effect) fenceloop.Event {
	d, w := o.d, o.d.h.w
	if _, timer := effect.(fencing.WakeAt); !timer {
		w.log(d.h.name, "fencing %s: %s", o.Spec.ID, effect)
	}
	switch x := effect.(type) {
	case fencing.RunDevice:
		switch {
		case w.opts.Watchdogs:
			o.awaitWatchdog(x)
		case w.opts.SBD:
			o.useSlots(x)
		default:
			w.useDevice(o, x)
		}
	case fencing.StopDevice:
		o.stopped[x.Attempt] = true
	case fencing.WakeAt:
		o.timer++
		timer := o.timer
		d.after(x.T.Sub(d.clock()), func() {
			if o.timer == timer && !o.op.Over() {
				o.stepAfterLatest(fencing.Tick{})
			}
		})
	case fencing.Doubted:
		return fenceloop.Doubted{ID: o.result.ID, Doubt: x.Doubt}
	case fencing.Confirmed:
		o.recording = true
		return fenceloop.Confirmed{ID: o.result.ID, Receipt: x.Receipt}
	case fencing.Done:
		o.result.StillOff = x.Dark
	case fencing.Failed:
		o.result.Err = x
	}
	return nil
}
