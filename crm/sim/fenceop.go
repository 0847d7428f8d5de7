package sim

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/fencejob"
	"github.com/holdfast-ha/holdfast/crm/internal/node/fenceloop"
	"github.com/holdfast-ha/holdfast/fencing"
)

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
	if beat := fenceloop.Heartbeat(d.state, view, o.Spec.Target); beat.At.After(o.beat) {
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
		o.step(fencing.Cancel{Why: "the receipt could not be recorded: " + err.Error()})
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
		if w.opts.Watchdogs {
			o.awaitWatchdog(x)
		} else {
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
