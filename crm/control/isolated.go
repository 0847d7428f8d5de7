package control

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Idle reports whether the state shows no resources on a node other than healthy unmanaged
// ones. With nothing set, those must be stopped too.
func Idle(s *state.State, now time.Time, node string, nothing bool) bool {
	d, err := decide.Decide(s, now, node, false)
	return err == nil && !slices.ContainsFunc(d.Plan.Current, func(p policy.Placement) bool {
		return p.Node == node && p.Role != policy.RoleStopped && (nothing || !p.Unmanaged || p.Failed)
	})
}

// Isolated returns the first stops and demotions that no-quorum-policy requires of a node
// without quorum. It leaves out notifications; [LocalStops] has them.
func Isolated(s *state.State, now time.Time, self string) ([]policy.Action, error) {
	stops := NewLocalStops(s, self, false)
	var out []policy.Action
	for {
		next, err := stops.Next(now)
		if err != nil || len(next) == 0 {
			return out, err
		}
		for _, a := range next {
			if a.Task == policy.TaskNotify {
				stops.Ended(a, true, now)
			} else {
				out = append(out, a)
			}
		}
	}
}

// IsolationTimer is how long a node has been without a majority.
//
// Invariant: a node does not stop resources by itself while the others rely on it. New log
// entries prove that it is part of a majority before the membership notices, and may have
// started resources that depend on the ones it would stop. So each entry resets the timer.
type IsolationTimer struct {
	since time.Time
	index uint64
}

// Lasts says whether it has lasted for the limit. alone is what the membership says, and
// index the last entry that was applied.
func (s *IsolationTimer) Lasts(now time.Time, alone bool, index uint64, limit time.Duration) bool {
	if !alone || index != s.index {
		*s = IsolationTimer{index: index}
		return false
	}
	if s.since.IsZero() {
		s.since = now
	}
	return now.Sub(s.since) >= limit
}
