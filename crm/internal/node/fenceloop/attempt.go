package fenceloop

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/crm/fencejob"
	"github.com/holdfast-ha/holdfast/crm/internal/fencerace"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// attempt is one try at fencing a node, for an ordered fencing or for a takeover:
//
//	lock ─ find levels ─ write note ─ off ─ record receipt ─ on ─ unlock ─ report "on" ─ remove note
type attempt struct {
	loop       *Loop
	job        *job
	state      *state.State // its configuration holds from the first use of a device on
	fencing    state.Fencing
	takeover   bool
	statusOnly bool                  // see [fencing.Spec]
	turns      *fencing.Turns        // in a race, these replace the delays of the devices
	record     func(*attempt)        // records the receipt, then calls proceed
	failed     func(*attempt, error) // is not called once the job is cancelled

	id       ID               // of the Fence request
	receipt  *fencing.Receipt // nil until the target is fenced
	powersOn bool             // the log will wait for a report that the target is on again
	staysOff bool             // the power-on is left to the controller
}

// start waits for the target's lock.
//
// Invariant: this node runs one attempt at a time for each target.
func (a *attempt) start() {
	l, f := a.loop, a.fencing
	l.lock(l.targets, f.Target, func() {
		l.findLevels(a.job, a.state, f.Target, fencing.Action(f.Action), a.prepare)
	})
}

// prepare writes a note if there may be no majority left to learn that the target is off.
//
// Invariant: the write of the note has ended before a device is used.
func (a *attempt) prepare(levels []fencing.Level, err error) {
	l, f := a.loop, a.fencing
	if a.statusOnly && err == nil {
		a.run(levels)
		return
	}
	if a.takeover && err == nil {
		levels, err = takeoverLevels(a.state, l.self, f.Target, f.Boot, levels)
	}
	if err != nil && (a.job.cancelled || !a.targetRebooted()) {
		a.fail(err)
		return
	}
	a.log(Warn, "fencing begins", "boot", f.Boot, "action", f.Action, "reason", f.Reason)
	if v := l.in.View; a.reboots() && (v.Voters() <= 2 || !v.Quorum) {
		l.writeNote(f, func() { a.run(levels) })
		return
	}
	a.run(levels)
}

// targetRebooted reports whether the target is heard in a later boot. The operation then
// confirms the fencing without a device, so the lack of one is no obstacle. Two voters
// that have no power device regain their majority in this way.
func (a *attempt) targetRebooted() bool {
	f := a.fencing
	return f.Boot != 0 && a.loop.in.View.Named(f.Target).Boot > f.Boot
}

// run starts the operation. It passes on the boot in which the target is heard now, so
// that a later boot is not switched off for an earlier one.
func (a *attempt) run(levels []fencing.Level) {
	if a.job.cancelled {
		a.fail(errCancelled)
		return
	}
	l, f := a.loop, a.fencing
	// Invariant: devices and the doubts about them are of one configuration. Correcting a device ends
	// its doubts, so its old plug would be switched unchecked.
	if a.state.Config.Version != l.in.State.Config.Version {
		a.state = l.in.State
		l.findLevels(a.job, a.state, f.Target, fencing.Action(f.Action), a.prepare)
		return
	}
	// A node that boots into a stopped cluster would start the services again if it finds a witness.
	if a.staysOff = l.in.State.Shutdown.UnderWay(); a.staysOff {
		levels = withoutPowerOn(levels)
	}
	target := l.in.View.Named(f.Target)
	spec := fencing.Spec{
		ID: fencing.OpID(fmt.Sprintf("%s.%d", f.ID, f.Attempt)), Target: f.Target, Boot: f.Boot, Action: fencing.Action(f.Action),
		Levels: levels, Delays: fencing.DrawDelays(levels, time.Duration(f.DelayMS)*time.Millisecond, l.random),
		Timing: timing(l.in.View, target), LastBeat: target.LastHeard, LastAnswer: target.LastAnswer, SeenBoot: target.Boot, StatusOnly: a.statusOnly,
		Powered: l.isPowered(target), Takes: fencerace.DeviceTime(a.state, f.Target).Turn(),
	}
	if a.turns != nil {
		spec.Delays = fencing.Delays{Turns: *a.turns}
	}
	if l.hasLost(f.Target) { // no other side is left to wait for
		spec.Delays = fencing.Delays{}
	}
	fencejob.Suspect(&spec, l.in.State, l.in.View, l.findings, l.in.Now)
	a.id = l.requestFor(a.job, Fence{spec, f, a.takeover}, a.ended)
	l.attempts[a.id] = a
}

// timing fits the waits of a fencing to the heartbeats. A target that is not up has been silent for
// the failure timeout, or for three heartbeats if its power is reported off. Only later signs of life are waited out.
func timing(v core.View, target core.MemberView) fencing.Timing {
	t := fencing.DefaultTiming()
	t.Heartbeat = v.Heartbeat
	switch {
	case target.Off:
		t.Recent = 3 * v.Heartbeat
	case target.State != core.Up:
		t.Recent = min(t.Watch, v.FailureTimeout)
	}
	return t
}

func (a *attempt) doubted(d fencing.Doubt) {
	a.loop.findings.Add(a.fencing.Target, a.state.Config.Version, d)
}

// confirmed records the receipt even if the job was cancelled: the target is off either way.
func (a *attempt) confirmed(r fencing.Receipt) {
	a.receipt, a.powersOn = &r, fencejob.NeedsPowerOn(r, a.loop.in.View.Format)
	a.record(a)
}

// proceed lets the operation switch the target on again, unless err is set.
func (a *attempt) proceed(err error) { a.loop.emit(Proceed{a.id, err}) }

// ended finishes the reboot. The lock is released before the report: the log may be
// unavailable for long, and the target may have to be fenced again meanwhile.
//
// Invariant: the note stays until the log has the report. Until then the target may be
// off with no other record of it.
func (a *attempt) ended(d Done) {
	l, f := a.loop, a.fencing
	delete(l.attempts, a.id)
	if n := l.notes[f.Target]; n != nil && a.job.cancelled && a.receipt == nil {
		n.until = l.in.Now.Add(fencerace.DeviceTime(a.state, f.Target).Turn())
	}
	if d.Err != nil || a.receipt == nil {
		a.fail(cmp.Or(d.Err, errors.New("the fencing operation finished without a confirmation")))
		return
	}
	a.log(Warn, "fencing ended", "receipt", a.receipt.String())
	note := l.notes[f.Target]
	if a.statusOnly { // the note belongs to an earlier attempt
		note = nil
	}
	if !a.powersOn {
		l.removeNote(note)
		l.targets.unlock(f.Target)
		return
	}
	if a.staysOff {
		d.StillOff = "the cluster is being stopped"
	}
	w := &state.Waking{Target: f.Target, Boot: f.Boot, Receipt: *a.receipt}
	l.retryPowerOn(a.state, w, 1, d.StillOff, func(stillOff string) {
		l.targets.unlock(w.Target)
		l.reportPowerOn(f.ID, w, stillOff, func() { l.removeNote(note) })
	})
}

func (a *attempt) fail(err error) {
	a.loop.targets.unlock(a.fencing.Target)
	if !a.job.cancelled {
		a.failed(a, err)
	}
}

func (a *attempt) reboots() bool { return fencing.Action(a.fencing.Action) == fencing.Reboot }

func (a *attempt) log(level Level, text string, fields ...any) {
	f := a.fencing
	a.loop.log(level, text, append([]any{"target", f.Target, "fencing", f.ID, "attempt", f.Attempt}, fields...)...)
}
