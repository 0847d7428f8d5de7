package sim

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/sbd"
	"github.com/holdfast-ha/holdfast/fencing/selffence"
	"github.com/holdfast-ha/holdfast/internal/sbdmessage"
)

// sbdHeader has the timeouts of every SBD disk.
var sbdHeader = sbd.Header{Watchdog: watchdogTimeout, MessageWait: 2 * watchdogTimeout, Loop: time.Second}

// sbdDisk is one SBD disk as it concerns one host.
type sbdDisk struct {
	slot        sbd.Slot
	brokenPaths int // faults that keep the host from reading and writing the disk
}

// sbdDisks returns the number of SBD disks.
func (o Options) sbdDisks() int {
	if !o.SBD {
		return 0
	}
	return 1 + int(o.Seed%3)
}

// drawLostPaths adds the loss of SBD disks to every second run. Each loss begins near another fault.
func drawLostPaths(rng *rand.Rand, during time.Duration, faults []Fault) []Fault {
	if rng.IntN(2) == 0 {
		return faults
	}
	for _, f := range faults {
		if rng.IntN(3) == 0 {
			kind := []string{"sbd-path", "sbd-paths"}[rng.IntN(2)]
			at := max(0, f.At-5*time.Second+time.Duration(rng.Int64N(int64(10*time.Second)))) % during
			faults = append(faults, Fault{
				At: at, For: min(time.Duration(rng.Int64N(int64(kinds[kind].longest))), during-at),
				Kind: kind, Node: []int{f.Node, f.With}[rng.IntN(2)], With: f.With,
			})
		}
	}
	return faults
}

// breakPaths breaks or repairs the paths from a host to so many disks.
func breakPaths(disks, by int) func(*world, Fault, *host, *host) {
	return func(_ *world, f Fault, h, _ *host) {
		for i := range min(disks, len(h.sbd)) {
			h.sbd[(f.With+i)%len(h.sbd)].brokenPaths += by
		}
	}
}

// pollSlots reads the node's slots every second and then writes its state to them, as fencing/watcher does.
// The daemon may pause between a read and its effect.
func (d *daemon) pollSlots() {
	h := d.h
	d.after(sbdHeader.Loop, d.pollSlots)
	var looks []selffence.Looked
	for i, disk := range h.sbd {
		if disk.brokenPaths > 0 && !h.w.opts.mutant.feedsWithoutDisks {
			continue
		}
		look := selffence.Looked{Disk: i, Began: h.monotonic()}
		if disk.slot.Message.Boot == h.boot && disk.brokenPaths == 0 {
			look.Sight.Message = disk.slot.Message
		}
		looks = append(looks, look)
	}
	d.after(h.w.between(0, 20*time.Millisecond), func() {
		if d.watch == nil && len(looks) <= len(h.sbd)/2 {
			return
		}
		d.armWatchdog()
		for _, look := range looks {
			d.stepSelfFencing(look)
		}
		h.writeSlots(sbd.Watched)
	})
}

func (h *host) writeSlots(s sbd.State) {
	overwrites := h.daemon != nil && h.daemon.joined() && h.daemon.view.Quorum || h.w.opts.mutant.overwritesNewerSlot
	for i := range h.sbd {
		if disk := &h.sbd[i]; h.up && disk.brokenPaths == 0 && (overwrites || disk.slot.Beat.Boot <= h.boot) {
			disk.slot.Beat = sbd.Beat{State: s, Watchdog: watchdogTimeout, Boot: h.boot, Count: disk.slot.Beat.Count + 1}
		}
	}
}

// useSlots is the SBD fence device.
func (o *fenceOp) useSlots(x fencing.RunDevice) {
	d, w := o.d, o.d.h.w
	answer := func(outcome fencing.Outcome, why string) {
		if !o.stopped[x.Attempt] {
			o.stopped[x.Attempt] = true
			o.stepAfterLatest(fencing.DeviceResult{Attempt: x.Attempt, Outcome: outcome, Reason: why})
		}
	}
	d.after(x.Timeout, func() { answer(fencing.TimedOut, "no answer") })
	if x.Action == fencing.Status {
		before := d.readSlots(x.Target)
		d.after(sbdmessage.QuietTime, func() {
			switch {
			case slices.ContainsFunc(before, func(v sbdmessage.View) bool { return v.Err != nil }):
				answer(fencing.Failure, errDisk.Error())
			case slices.Equal(before, d.readSlots(x.Target)):
				answer(fencing.IsOff, "")
			default:
				answer(fencing.IsOn, "")
			}
		})
		return
	}
	delivery := sbdmessage.New(x.Target, sbd.Message{Kind: sbd.Reset, From: d.h.name, Boot: x.Boot}, len(d.h.sbd))
	var poll func()
	poll = func() {
		if o.stopped[x.Attempt] {
			return
		}
		write, proof, err := delivery.Step(d.h.monotonic(), d.readSlots(x.Target))
		d.after(w.between(0, 20*time.Millisecond), func() { o.writeMessage(delivery, write) })
		switch {
		case err != nil:
			answer(fencing.Failure, err.Error())
		case proof != "", w.opts.mutant.skipsWatchdogWait:
			answer(fencing.Succeeded, proof)
		default:
			d.after(sbdHeader.Loop, poll)
		}
	}
	d.after(0, poll)
}

func (d *daemon) readSlots(node string) []sbdmessage.View {
	var views []sbdmessage.View
	for i, disk := range d.h.w.host(node).sbd {
		if d.h.sbd[i].brokenPaths > 0 {
			views = append(views, sbdmessage.View{Err: errDisk})
		} else {
			views = append(views, sbdmessage.View{Header: sbdHeader, Slot: disk.slot})
		}
	}
	return views
}

func (o *fenceOp) writeMessage(delivery *sbdmessage.Delivery, disks []int) {
	w := o.d.h.w
	target := w.host(delivery.Target)
	for _, i := range disks {
		if o.d.h.sbd[i].brokenPaths == 0 {
			target.sbd[i].slot.Message = delivery.Message
		}
	}
	if len(disks) > 0 && target.up && target.boot == delivery.Message.Boot {
		w.truth.checkCause(w, o, target)
	}
}
