package fencing

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// beat handles a heartbeat of the target.
func (o *Operation) beat(now time.Time, b TargetBeat) {
	at := b.At
	if at.IsZero() || at.After(now) {
		at = now
	}
	switch {
	case b.Kernel && b.Boot <= o.spec.Boot:
		o.spec.LastAnswer = at
	case o.spec.Action == On || b.Boot < o.spec.Boot:
	case o.spec.Boot == 0 && b.Joined:
		// Never seen before, but a member somewhere: the very node to fence.
		o.heard(now, at)
	case b.Boot > o.spec.Boot:
		o.rebooted(now, b.Boot)
	default:
		o.heard(now, at)
	}
}

// rebooted handles a target that shows a newer boot. The old boot is over, so the node must not be fenced again.
// A request that a device has accepted cannot be recalled, however. The confirmation waits for it, or else
// the node would rejoin, receive resources, and then lose power.
func (o *Operation) rebooted(now time.Time, boot uint64) {
	switch until := o.offSent.Add(o.spec.Takes); {
	case o.receipt != nil || o.stage == failed || o.laterBoot != 0:
	case o.stage == acting && o.attempt != "" && o.current().keepsOff && now.Before(until):
		o.laterBoot, o.resume = boot, until
		o.report("%s has rebooted, but %s may still switch it off: waiting for the device", o.spec.Target, o.current().Device)
	default:
		o.endWithReboot(now, boot)
	}
}

// endWithReboot confirms the fencing by a later boot. The device of an unfinished attempt is asked for "on" afterwards.
func (o *Operation) endWithReboot(now time.Time, boot uint64) {
	o.laterBoot = 0
	if o.stage == acting && o.attempt != "" {
		o.offs = append(o.offs, o.current())
	}
	o.confirmWith(RebootedReceipt(o.spec.ID, o.spec.Action, o.spec.Target, o.spec.Boot, boot, now))
}

// RebootedReceipt is the receipt for a boot of a target that was heard in a later
// one.
func RebootedReceipt(id OpID, action Action, target string, boot, later uint64, now time.Time) Receipt {
	return Receipt{
		OpID: id, Action: action, Target: target, Boot: boot,
		Proof: fmt.Sprintf("%s already runs boot %d", target, later), Class: Rebooted, At: now,
	}
}

// heard handles a heartbeat from the boot that is being fenced.
func (o *Operation) heard(now, at time.Time) {
	if at.After(o.lastBeat) {
		o.lastBeat = at
	}
	switch o.stage {
	case verifying, watching:
		if o.contradicts(at, o.levelClass(), o.lastSaid) {
			o.failContradicted(now, at)
		}
	case recording, restoring, done:
		if !o.alarmed && o.contradicts(at, o.receipt.Class, o.receipt.At) {
			o.alarmed = true
			o.emit(Alarm{Text: fmt.Sprintf("%s (boot %d) is still sending heartbeats %v after it was confirmed off (%s): "+
				"switch it off manually now, then test its fence devices", o.spec.Target, o.spec.Boot, at.Sub(o.receipt.At), o.receipt.Proof)})
		}
	case fresh, identifying, acting, failed:
	}
}

// confirmUnlessAnswering fails the level if the target's machine answers while its devices keep it off, as a guest
// does that has migrated to another hypervisor. Probes are not authenticated, so this leaves no [Doubt].
func (o *Operation) confirmUnlessAnswering(now time.Time) {
	if !o.keepsOff() || !o.contradicts(o.spec.LastAnswer, Power, o.lastSaid) {
		o.confirm(now)
		return
	}
	o.levelFailed(now, o.powerDevices(), "reported off, but the node's address still answers: check that the device controls that node, and that no firewall replies on the node's behalf")
}

// keepsOff reports whether the current level leaves its target off. After a reset, the next kernel may answer.
func (o *Operation) keepsOff() bool {
	return slices.ContainsFunc(o.steps(), func(s Step) bool { return s.keepsOff })
}

// contradicts says whether a heartbeat received at that time was sent after the target was
// said to be off. A fabric device or a lease leaves the target running, so heartbeats never contradict
// it.
func (o *Operation) contradicts(at time.Time, class Class, said time.Time) bool {
	return !class.mayRunOn() && at.After(said.Add(o.spec.Timing.Grace))
}

// failContradicted fails the level when its devices reported "off" but the target still
// sends heartbeats. It cannot tell which device was wrong, so it doubts all power devices
// of the level.
func (o *Operation) failContradicted(now, at time.Time) {
	names, age := o.powerDevices(), at.Sub(o.lastSaid)
	for _, name := range names {
		d := Doubt{Device: name, Text: fmt.Sprintf("%s reported that %s is off, but the node (boot %d) sent a heartbeat %v later: "+
			"the device is faulty, or the wrong plug is configured", name, o.spec.Target, o.spec.Boot, age)}
		if silent := o.silent(); len(silent) > 0 {
			d.Hit, d.HitBoot = silent[0], o.before[silent[0]].Boot
			d.Text += ", because " + strings.Join(silent, ", ") + " stopped responding"
		}
		o.doubt(d)
	}
	o.levelFailed(now, names, fmt.Sprintf("reported off, but a heartbeat came %v later", age))
}
