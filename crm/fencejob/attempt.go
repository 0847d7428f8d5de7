package fencejob

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/policy"
)

// Key names one attempt of one fencing.
func Key(f *state.Fencing) string { return fmt.Sprintf("%s/%d", f.ID, f.Attempt) }

// Mine reports whether an attempt is assigned to this incarnation of the daemon.
func Mine(f *state.Fencing, self string, incarnation uint64) bool {
	return f.Running && f.Executor == self && f.Incarnation == incarnation
}

// WantsReboot reports whether a fencing, which may be nil, orders a reboot of this boot of its
// target.
func WantsReboot(f *state.Fencing, boot uint64) bool {
	return f != nil && f.Boot == boot && !f.MayStayUp && fencing.Action(f.Action) == fencing.Reboot
}

// MineToPowerOn reports whether a power-on is assigned to this incarnation of the daemon. Attempt
// 0 is part of the fencing itself.
func MineToPowerOn(w *state.Waking, self string, incarnation uint64) bool {
	return w.Running && w.Attempt > 0 && w.Executor == self && w.Incarnation == incarnation
}

// MineToUnfence returns the unfencing that is assigned to this incarnation of the daemon and
// not yet reported.
func MineToUnfence(s *state.State, self string, boot, incarnation uint64) (state.Unfence, bool) {
	n := s.Nodes[self]
	if n == nil || n.Phase != state.PhaseMember || n.Boot != boot || n.Incarnation != incarnation || !n.Unfencing.Running || n.Unfencing.Incarnation != incarnation {
		return state.Unfence{}, false
	}
	return state.Unfence{Node: self, Boot: boot, Incarnation: incarnation, Attempt: n.Unfencing.Attempt}, true
}

// Unfenced is the report of an unfencing. failed is empty if it succeeded.
func Unfenced(u state.Unfence, failed string, now time.Time) *state.Unfenced {
	end := &state.Unfenced{Node: u.Node, Boot: u.Boot, Incarnation: u.Incarnation, Attempt: u.Attempt, Error: failed}
	if failed != "" {
		end.Retry = now.Add(Backoff(u.Attempt)).UnixMilli()
	}
	return end
}

// PowerOnKey names one attempt to switch a fenced node on.
func PowerOnKey(w *state.Waking) string {
	return fmt.Sprintf("wake-%s-%d/%d", w.Target, w.Boot, w.Attempt)
}

// Resume is the fencing operation that only switches on. levels are those of a
// reboot.
func Resume(w *state.Waking, levels []fencing.Level) fencing.Spec {
	receipt := w.Receipt
	return fencing.Spec{
		ID: fencing.OpID(PowerOnKey(w)), Target: w.Target, Boot: w.Boot, Action: fencing.Reboot, Levels: levels, Fenced: &receipt,
		Timing: fencing.DefaultTiming(),
	}
}

// PowerOnPause is the pause before a node retries a failed power-on by itself. It is 0 if there is
// nothing to retry, or if there is a majority, whose controller assigns the retry.
func PowerOnPause(attempt int, stillOff string, quorum bool) time.Duration {
	if stillOff == "" || quorum {
		return 0
	}
	return Backoff(attempt)
}

// powerOnRepeats is how often a node that does not return is switched on again. A late "off" of an
// earlier attempt may have hit it while it booted. The limit protects a technician who opens
// the machine some minutes later.
const powerOnRepeats = 3

// PowerOnReport is the report of a power-on. stillOff says why it failed; format is the log's.
func PowerOnReport(target string, boot uint64, attempt int, stillOff string, now time.Time, format uint64) *state.Woken {
	w := &state.Woken{Target: target, Boot: boot, Attempt: attempt, Error: stillOff}
	if stillOff != "" {
		w.Retry = now.Add(Backoff(attempt + 1)).UnixMilli()
		return w
	}
	again := *w
	again.Retry = now.Add(time.Duration(attempt+1) * 30 * time.Second).UnixMilli()
	if c := (state.Command{Woken: &again}); attempt < powerOnRepeats && c.TooNew(format) == nil {
		return &again
	}
	return w
}

// NeedsPowerOn reports whether the target is to be switched on after the receipt, and the log's format
// can record that. It includes a target that was heard in a later boot, which a late "off" may
// have hit, and one whose lease expired after a power device had failed to answer.
func NeedsPowerOn(r fencing.Receipt, format uint64) bool {
	c := state.Command{FenceEnd: &state.FenceEnd{Wakes: true}}
	return r.Action == fencing.Reboot && (r.Class == fencing.Power || r.Class == fencing.Rebooted || r.Class == fencing.Lease) && c.TooNew(format) == nil
}

// Over reports whether the state no longer waits for the attempt f, and whether the attempt
// must be cancelled (void). One that ended with this node's receipt is not void: it may still
// have to switch the target on.
func Over(f *state.Fencing, s *state.State, self string) (over, void bool) {
	if now := s.Fencing[f.Target]; now != nil && now.ID == f.ID {
		return now.Attempt != f.Attempt || !now.Running, now.Attempt != f.Attempt
	}
	return true, !HasReceipt(s, f.ID, self)
}

// HasReceipt reports whether the log has an executor's receipt for a fencing.
func HasReceipt(s *state.State, id, executor string) bool {
	return slices.ContainsFunc(s.FenceLog, func(r state.FenceRecord) bool { return r.ID == id && r.OK && r.Executor == executor })
}

// TakeOverID is the ID of a takeover's fencing. It reaches the log only when there is a
// majority again.
func TakeOverID(begun time.Time) string { return fmt.Sprintf("%s%d", takeOver, begun.UnixMilli()) }

const takeOver = "takeover-"

// RecordLimit is how long the report of a power-on waits for the fencing to be recorded. A
// takeover that became unnecessary is never recorded.
const RecordLimit = 10 * time.Second

// Recorded reports whether the log has the end of a fencing. Without a majority the target is
// switched on before that.
//
// Invariant: the power-on is reported after the fencing. Otherwise the log would wait for that
// report for ever.
func Recorded(s *state.State, target, id string) bool {
	if f := s.Fencing[target]; f != nil && f.ID == id {
		return false
	}
	return !strings.HasPrefix(id, takeOver) || slices.ContainsFunc(s.FenceLog, func(r state.FenceRecord) bool {
		if r.Receipt == nil {
			return false
		}
		attempt, ok := strings.CutPrefix(string(r.Receipt.OpID), id)
		return ok && attempt != "" && (attempt[0] == '.' || attempt[0] == '/')
	})
}

// Backoff is the pause after a failed attempt. It grows, because frequent retries do not bring
// an unreachable device back.
func Backoff(attempt int) time.Duration {
	return min(time.Duration(attempt)*2*time.Second, 30*time.Second)
}

// UnrecordedLimit is how long a receipt may wait for a majority before the target
// is switched on again all the same.
const UnrecordedLimit = 5 * time.Second

// Needed ends the reason for fencing the other one of two voters.
const Needed = ", and there is no majority without it"

// Action is what the configuration wants done to a node that is fenced.
func Action(c *policy.Config) fencing.Action {
	for _, name := range []string{"fencing-action", "stonith-action"} {
		if v := strings.ToLower(state.Option(c, name)); v == "off" || v == "poweroff" {
			return fencing.Off
		}
	}
	return fencing.Reboot
}
