package fencing

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// steps returns the devices of the stage at hand.
func (o *Operation) steps() []Step {
	if o.stage == restoring {
		return o.offs
	}
	return o.spec.Levels[o.level].Steps
}

func (o *Operation) current() Step { return o.steps()[o.step] }

// currentCall is what the stage at hand asks of the current device.
func (o *Operation) currentCall() Call {
	switch o.stage {
	case identifying, verifying:
		return o.current().Verify
	case restoring:
		return o.current().Restore
	default:
		return o.current().Do
	}
}

func (o *Operation) enterLevel(now time.Time, level int) {
	if level >= len(o.spec.Levels) {
		why := "every fencing level failed"
		if len(o.spec.Levels) == 0 {
			why = "no device can fence the node"
		}
		o.fail(why)
		return
	}
	o.stage, o.level, o.step, o.said, o.before = acting, level, 0, nil, nil
	if o.spec.StatusOnly {
		o.askStatus(now)
		return
	}
	o.enterStep(now)
}

// askStatus verifies a level without switching. Each of its power devices must have a status that nobody doubts.
func (o *Operation) askStatus(now time.Time) {
	for _, s := range o.steps() {
		doubted := slices.ContainsFunc(o.doubts, func(d Doubt) bool { return d.Device == s.Device })
		if !o.keepsOff() || doubted || s.Class == Power && !s.keepsOff {
			o.levelFailed(now, []string{s.Device}, "cannot tell whether the node is off")
			return
		}
		o.said = append(o.said, s.Device)
	}
	o.stage, o.lastSaid = verifying, now
	o.verify(now)
}

// enterStep turns to the current device: first its delay, then its first
// attempt. A manual device only waits.
func (o *Operation) enterStep(now time.Time) {
	o.try = 0
	s := o.current()
	if s.Class == Manual {
		o.report("%s is waiting for an operator: when %s is definitely off, run: crm node confirm-off %s", s.Device, o.spec.Target, o.spec.Target)
		return
	}
	if wait := o.delay(s); wait > 0 {
		o.resume = now.Add(wait)
		o.report("%s waits %v before its first attempt", s.Device, wait)
		return
	}
	o.call(now)
}

// delay is the wait before a device's first fencing attempt. It applies once per device,
// and never to a status check or to switching on after a reboot.
func (o *Operation) delay(s Step) time.Duration {
	if o.stage != acting || o.delayed[s.Device] {
		return 0
	}
	wait := o.spec.Delays.Device[s.Device]
	if len(o.delayed) == 0 {
		wait += o.spec.Delays.Start
	}
	o.delayed[s.Device] = true
	return wait
}

// call runs the current device once, unless a doubt about it must be resolved first.
func (o *Operation) call(now time.Time) {
	if o.stage == acting && o.spec.Action != On && o.current().Class == Power && !(o.hasTurn(now) && o.mayFence(now)) {
		return
	}
	s, c := o.current(), o.currentCall()
	if o.stage == acting && s.Class == Power {
		o.offRuns++
	}
	o.try++
	o.runs++
	o.attempt = fmt.Sprintf("%s/%d.%s.%s", o.spec.ID, o.runs, s.Device, c.Action)
	// Twice the timeout, because the device may be busy with another target
	// for as long before it turns to ours.
	o.attemptEnds = now.Add(2*c.Timeout + o.spec.Timing.Slack)
	o.emit(RunDevice{
		Attempt: o.attempt, Device: s.Device, Action: c.Action, Target: o.spec.Target, Boot: o.spec.Boot,
		PlugArg: s.PlugArg, Plug: s.Plug, Timeout: c.Timeout, OnTarget: s.OnTarget,
	})
}

// hasTurn reports whether the current power device may be called now, and otherwise waits. Once the first power device of
// a level has acted, the others follow within the same turn.
func (o *Operation) hasTurn(now time.Time) bool {
	if o.current().Device != o.powerDevices()[0] {
		return true
	}
	if wait := o.spec.Delays.Turns.Wait(now); wait > 0 {
		o.resume = now.Add(wait)
		o.report("%s waits %v for this node's turn", o.current().Device, wait)
		return false
	}
	o.offSent = now
	return true
}

// halt forgets the run under way and every wait.
func (o *Operation) halt() {
	if o.attempt != "" {
		o.emit(StopDevice{Attempt: o.attempt})
	}
	o.attempt, o.attemptEnds, o.resume, o.othersDeadline = "", time.Time{}, time.Time{}, time.Time{}
}

// result handles a device's answer. Answers to any run but the current one are ignored.
func (o *Operation) result(now time.Time, r DeviceResult) {
	if r.Attempt == "" || r.Attempt != o.attempt {
		return
	}
	if o.laterBoot != 0 {
		o.endWithReboot(now, o.laterBoot)
		return
	}
	o.attempt, o.attemptEnds = "", time.Time{}
	switch o.stage {
	case identifying:
		o.identified(now, r)
	case acting:
		o.acted(now, r)
	case verifying:
		o.verified(now, r)
	case restoring:
		o.restored(now, r)
	case fresh, watching, recording, done, failed:
	}
}

// again schedules another attempt after a pause, if tries are left. A device that timed out
// is not retried, because the next level is more likely to work.
func (o *Operation) again(now time.Time, r DeviceResult) bool {
	if r.Outcome == TimedOut || o.try >= o.currentCall().Tries {
		return false
	}
	o.resume = now.Add(o.spec.Timing.Pause)
	o.report("%s %s; trying again in %v", o.current().Device, r.text(), o.spec.Timing.Pause)
	return true
}

func (o *Operation) acted(now time.Time, r DeviceResult) {
	s := o.current()
	if r.Outcome != Succeeded {
		if !o.again(now, r) {
			o.levelFailed(now, []string{s.Device}, fmt.Sprintf("%s %s", s.Do.Action, r.text()))
		}
		return
	}
	said := fmt.Sprintf("%s said %s", s.Device, s.Do.Action)
	if r.Reason != "" {
		said += " (" + r.Reason + ")"
	}
	o.said = append(o.said, said)
	o.lastSaid = now
	if !slices.ContainsFunc(o.offs, s.sameCalls) {
		o.offs = append(o.offs, s)
	}
	if o.step++; o.step < len(o.steps()) {
		o.enterStep(now)
		return
	}
	if o.spec.Action == On {
		o.finish(o.makeReceipt(now))
		return
	}
	o.stage, o.step = verifying, 0
	o.verify(now)
}

// verify asks the next device that can be asked; after the last it watches.
func (o *Operation) verify(now time.Time) {
	for o.step < len(o.steps()) && o.current().Verify.Action == "" {
		o.step++
	}
	if o.step < len(o.steps()) {
		o.try, o.sawOn = 0, false
		o.call(now)
		return
	}
	o.watch(now)
}

// verified handles the status check after an "off". A status of "on" fails the level,
// unless a retry returns "off".
//
// Invariant: if a device supports status, its "off" counts only after the status confirms
// it. A status check that fails is no confirmation.
func (o *Operation) verified(now time.Time, r DeviceResult) {
	s := o.current()
	o.sawOn = o.sawOn || r.Outcome == IsOn
	switch {
	case r.Outcome == IsOff:
		o.said[o.step] += ", status off"
		if o.sawOn { // the device answered before the power was gone
			o.offSent = o.offSent.Add(-now.Sub(o.lastSaid))
		}
	case o.spec.StatusOnly:
		o.levelFailed(now, []string{s.Device}, "status "+r.text())
		return
	case o.again(now, r):
		return
	case o.sawOn:
		o.emit(Alarm{Text: fmt.Sprintf("%s reported that %s is off, but its status is on: the device is faulty, or the wrong plug is configured",
			s.Device, o.spec.Target)})
		o.levelFailed(now, []string{s.Device}, "reported off, but status is on")
		return
	default:
		o.levelFailed(now, []string{s.Device}, "reported off, but the status query "+r.text())
		return
	}
	o.step++
	o.verify(now)
}

// watch waits for silence, if the target was heard shortly before the last device's answer
// or since.
func (o *Operation) watch(now time.Time) {
	o.stage = watching
	until := o.lastSaid.Add(o.spec.Timing.Watch)
	recent := o.lastSaid.Add(-cmp.Or(o.spec.Timing.Recent, o.spec.Timing.Watch))
	heard := o.lastBeat.After(recent) || o.spec.LastAnswer.After(recent) && o.keepsOff()
	if !heard || o.levelClass() != Power && len(o.networkDevices()) == 0 || !until.After(now) {
		o.settle(now)
		return
	}
	o.resume = until
	o.report("%s has just sent a heartbeat: waiting to confirm that its heartbeats have stopped", o.spec.Target)
}

// levelClass is what the success of the current level means: power is gone as
// soon as one power device took part.
func (o *Operation) levelClass() Class {
	class := Fabric
	for _, s := range o.spec.Levels[o.level].Steps {
		if s.Class == Power {
			return Power
		}
		if s.Class == Lease {
			class = Lease
		}
	}
	return class
}

func (o *Operation) makeReceipt(now time.Time) Receipt {
	r := Receipt{
		OpID: o.spec.ID, Action: o.spec.Action, Target: o.spec.Target, Boot: o.spec.Boot,
		Proof: strings.Join(o.said, "; "), Class: o.levelClass(), At: now,
	}
	for _, s := range o.spec.Levels[o.level].Steps {
		r.Devices = append(r.Devices, s.Device)
	}
	// An earlier attempt that seemed to fail may have done the work.
	if o.spec.Powered && o.keepsOff() && o.offRuns == len(o.powerDevices()) {
		r.TookMS = o.lastSaid.Sub(o.offSent).Milliseconds() + 1
	}
	return r
}

// confirm is the moment from which the receipt exists.
func (o *Operation) confirm(now time.Time) { o.confirmWith(o.makeReceipt(now)) }

func (o *Operation) confirmWith(r Receipt) {
	o.halt()
	o.receipt = &r
	o.stage = recording
	o.emit(Confirmed{Receipt: r})
}

// recorded lets the target be switched on again, on every device that had
// switched something off, those of failed levels included: else it would come
// back with half of its power supplies.
func (o *Operation) recorded(now time.Time) {
	if o.stage != recording {
		return
	}
	o.stage = restoring
	o.step = -1
	if o.spec.Action != Reboot {
		o.offs = nil
	}
	o.nextRestore(now)
}

// resumeReboot switches on what another executor has switched off. Which devices
// that were is not known for certain: the receipt names those that count, and
// "on" does no harm to the others.
func (o *Operation) resumeReboot(now time.Time) {
	for _, l := range o.spec.Levels {
		for _, s := range l.Steps {
			if !slices.ContainsFunc(o.offs, s.sameCalls) {
				o.offs = append(o.offs, s)
			}
		}
	}
	if len(o.offs) == 0 { // somebody has removed it meanwhile, and may put it back
		o.stillOff = "no fence device is configured for the node"
	}
	o.stage = recording
	o.recorded(now)
}

func (o *Operation) nextRestore(now time.Time) {
	for o.step++; o.step < len(o.offs); o.step++ {
		if o.current().Restore.Action != "" {
			o.try = 0
			o.call(now)
			return
		}
	}
	o.finish(*o.receipt)
}

func (o *Operation) restored(now time.Time, r DeviceResult) {
	s := o.current()
	if r.Outcome != Succeeded {
		if o.again(now, r) {
			return
		}
		o.report("%s could not switch %s on again: %s; %s stays fenced", s.Device, o.spec.Target, r.text(), o.spec.Target)
		if len(o.receipt.Devices) == 0 || slices.Contains(o.receipt.Devices, s.Device) {
			o.stillOff = fmt.Sprintf("%s %s", s.Device, r.text())
		}
	}
	o.nextRestore(now)
}

func (o *Operation) finish(r Receipt) {
	o.halt()
	o.receipt = &r
	o.stage = done
	o.emit(Done{Receipt: r, Dark: o.stillOff})
}

// levelFailed notes why and turns to the next level.
func (o *Operation) levelFailed(now time.Time, devices []string, why string) {
	o.halt()
	index := o.spec.Levels[o.level].Index
	for _, d := range devices {
		r := Reason{Level: index, Device: d, Text: why}
		o.reasons = append(o.reasons, r)
		o.report("%s", r)
	}
	o.enterLevel(now, o.level+1)
}

func (o *Operation) fail(why string) {
	if o.attempt != "" {
		o.reasons = append(o.reasons, Reason{
			Level: o.spec.Levels[o.level].Index, Device: o.current().Device,
			Text: string(o.currentCall().Action) + " was still in progress",
		})
	}
	o.halt()
	o.stage = failed
	o.emit(Failed{Target: o.spec.Target, Why: why, Reasons: slices.Clone(o.reasons)})
}

func (o *Operation) cancel(now time.Time, c Cancel) {
	switch {
	case o.Over():
	case o.receipt != nil:
		o.report("gave up powering %s on again: %s", o.spec.Target, c.Why)
		o.stillOff = "cancelled: " + c.Why
		o.finish(*o.receipt)
	default:
		o.fail("cancelled: " + c.Why)
	}
}
