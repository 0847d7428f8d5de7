package fencejob

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
)

// Hunted is the former name of [BeingFenced].
//
// Deprecated: Use [BeingFenced].
func Hunted(s *state.State, target string, quorum bool) bool {
	return BeingFenced(s, target, quorum)
}

// Condemns is the former name of [WantsReboot].
//
// Deprecated: Use [WantsReboot].
func Condemns(f *state.Fencing, boot uint64) bool {
	return WantsReboot(f, boot)
}

// MineToWake is the former name of [MineToPowerOn].
//
// Deprecated: Use [MineToPowerOn].
func MineToWake(w *state.Waking, self string, incarnation uint64) bool {
	return MineToPowerOn(w, self, incarnation)
}

// WakeKey is the former name of [PowerOnKey].
//
// Deprecated: Use [PowerOnKey].
func WakeKey(w *state.Waking) string {
	return PowerOnKey(w)
}

// Alone is the former name of [PowerOnPause].
//
// Deprecated: Use [PowerOnPause].
func Alone(attempt int, stillOff string, quorum bool) time.Duration {
	return PowerOnPause(attempt, stillOff, quorum)
}

// Revive is the former name of [BlindPowerOn].
//
// Deprecated: Use [BlindPowerOn].
func Revive(target string, boot uint64, attempt int, levels []fencing.Level) fencing.Spec {
	return BlindPowerOn(target, boot, attempt, levels)
}

// Woken is the former name of [PowerOnReport].
//
// Deprecated: Use [PowerOnReport].
func Woken(target string, boot uint64, attempt int, stillOff string, now time.Time, format uint64) *state.Woken {
	return PowerOnReport(target, boot, attempt, stillOff, now, format)
}

// Wakes is the former name of [NeedsPowerOn].
//
// Deprecated: Use [NeedsPowerOn].
func Wakes(r fencing.Receipt, format uint64) bool {
	return NeedsPowerOn(r, format)
}

// Settled is [NoteObsolete] with the facts of the view as separate parameters.
//
// Deprecated: Use [NoteObsolete].
func Settled(s *state.State, target string, up, right, quorum bool, voters, attempt int) bool {
	return noteObsolete(s.Nodes[target], up, right, quorum && voters != 2, attempt)
}
