package fenceloop

import (
	"fmt"
	"maps"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/fencejob"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// acceptPowerOns starts each power-on that the log assigns to this daemon, once. The log
// does so when a reboot has left its target off.
func (l *Loop) acceptPowerOns() {
	s := l.in.State
	for _, target := range slices.Sorted(maps.Keys(s.Waking)) {
		w := s.Waking[target]
		if fencejob.MineToPowerOn(w, l.self, l.in.View.Incarnation) && !l.accepted[fencejob.PowerOnKey(w)] {
			l.startPowerOn(w)
		}
	}
}

// startPowerOn runs an ordered power-on, and cancels it if the log withdraws the order.
func (l *Loop) startPowerOn(w *state.Waking) {
	j, s, key := &job{}, l.in.State, fencejob.PowerOnKey(w)
	l.accepted[key] = true
	l.when(func() bool {
		current := l.in.State.Waking[w.Target]
		return current == nil || fencejob.PowerOnKey(current) != key
	}, func() {
		delete(l.accepted, key)
		l.cancel(j)
	})
	l.log(Warn, "switching a fenced node on", "target", w.Target, "attempt", w.Attempt, "boot", w.Boot)
	l.powerOn(j, s, fencejob.Resume(w, nil), func(stillOff string) {
		if !j.cancelled {
			l.retryPowerOn(s, w, 1, stillOff, func(stillOff string) { l.reportPowerOn("", w, stillOff, func() {}) })
		}
	})
}

// powerOn finds the levels for spec and runs it once. stillOff is empty if that succeeded.
// Each run has an ID of its own, because the fencing executor answers an ID that it has
// finished before from memory, without using a device.
func (l *Loop) powerOn(j *job, s *state.State, spec fencing.Spec, then func(stillOff string)) {
	l.findLevels(j, s, spec.Target, fencing.Reboot, func(levels []fencing.Level, err error) {
		if err != nil {
			then(err.Error())
			return
		}
		spec.Levels = levels
		spec.ID += fencing.OpID(fmt.Sprintf(".%d", j.latest))
		l.requestFor(j, PowerOn{spec}, func(d Done) {
			if d.Err != nil {
				d.StillOff = d.Err.Error()
			}
			then(d.StillOff)
		})
	})
}

// retryPowerOn repeats a failed power-on while there is no majority. No controller can
// assign it to another node then, and the majority may need the target. It ends when the target is
// heard in a later boot: a takeover that waits for the target's lock keeps that boot from joining.
func (l *Loop) retryPowerOn(s *state.State, w *state.Waking, retry int, stillOff string, then func(stillOff string)) {
	pause := fencejob.PowerOnPause(retry, stillOff, l.in.View.Quorum)
	if pause == 0 {
		then(stillOff)
		return
	}
	l.sleep(pause, func() {
		if target := l.in.View.Named(w.Target); l.in.View.Quorum || target.State == core.Up && target.Boot > w.Boot {
			then(stillOff)
			return
		}
		l.powerOn(&job{}, s, fencejob.Resume(w, nil), func(stillOff string) { l.retryPowerOn(s, w, retry+1, stillOff, then) })
	})
}

// reportPowerOn tells the log the outcome of a power-on. fencingID is the fencing of which
// it was a part, or empty.
//
// Invariant: the report follows the end of that fencing in the log, which would otherwise
// wait for it for ever. The wait is limited, because a failed takeover reaches no log.
func (l *Loop) reportPowerOn(fencingID string, w *state.Waking, stillOff string, then func()) {
	recorded := func() bool { return fencejob.Recorded(l.in.State, w.Target, fencingID) }
	l.whenOrAfter(recorded, fencejob.RecordLimit, func() {
		report := fencejob.PowerOnReport(w.Target, w.Boot, w.Attempt, stillOff, l.in.Now, l.in.View.Format)
		l.request(Propose{state.Command{By: l.self, Woken: report}}, func(d Done) {
			if d.Err != nil {
				l.log(Debug, "the cluster no longer needs the fenced node to be switched on", "target", w.Target, "reason", d.Err)
			}
			then()
		})
	})
}

// withoutPowerOn returns levels with which a reboot ends after its first half.
func withoutPowerOn(levels []fencing.Level) []fencing.Level {
	levels = slices.Clone(levels)
	for i := range levels {
		levels[i].Steps = slices.Clone(levels[i].Steps)
		for j := range levels[i].Steps {
			levels[i].Steps[j].Restore = fencing.Call{}
		}
	}
	return levels
}
