package control

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Idle says that nothing runs on a node, as far as a state knows, but what the
// cluster may not stop there; or, if not even that may be, nothing at all.
func Idle(s *state.State, now time.Time, node string, nothing bool) bool {
	d, err := Decide(s, now, node, false)
	return err == nil && !slices.ContainsFunc(d.Plan.Current, func(p policy.Placement) bool {
		return p.Node == node && p.Role != policy.RoleStopped && (nothing || !p.Unmanaged || p.Failed)
	})
}

// Isolated is what a node may do by itself that has lost the majority: end what
// the no-quorum-policy wants ended, in order, and nothing else. It starts
// nothing, promotes nothing and fences nobody: the others decide about this
// node, and nothing that it ran starts there before it is fenced.
func Isolated(s *state.State, now time.Time, self string) ([]policy.Action, error) {
	d, err := Decide(s, now, self, false)
	if err != nil {
		return nil, err
	}
	var out []policy.Action
	for _, a := range d.Ready {
		if a.Kind == policy.ResourceAction && a.Node == self && (a.Task == policy.TaskStop || a.Task == policy.TaskDemote) {
			out = append(out, a)
		}
	}
	return out, nil
}

// IsolationTimer is how long a node has been without a majority.
//
// Invariant: nothing is ended alone on a node that others count on. Entries that arrive say
// that it is part of a majority before the membership knows; they may have ordered what
// stands on what it would end.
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
