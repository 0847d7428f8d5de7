package executor

import (
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// LocalEnds keeps an [Alone] for each resource, so that a slow stop without quorum delays only the
// resources that a group, clone or constraint ties to it. The zero value is ready to use.
type LocalEnds struct {
	inProgress map[string]*Alone
	finished   Alone
	relations  decide.Relations
}

// Begins records that a stop or demotion without an order has begun.
func (l *LocalEnds) Begins(resource string) {
	if l.inProgress == nil {
		l.inProgress = map[string]*Alone{}
	}
	if l.inProgress[resource] == nil {
		l.inProgress[resource] = &Alone{}
	}
	l.inProgress[resource].Begins()
}

// Heard records that its result is in the log at index, or needs no report (0).
func (l *LocalEnds) Heard(resource string, index uint64) {
	l.finished.heard = max(l.finished.heard, index)
	a := l.inProgress[resource]
	if a.Heard(index); !a.Busy() {
		delete(l.inProgress, resource)
	}
}

// For returns the Alone that decides on an order: that of a related action in progress, or else that of all
// finished actions. The latter delays nothing, because the controller repeats a void order immediately.
func (l *LocalEnds) For(s *state.State, op *state.Operation) *Alone {
	for resource, a := range l.inProgress {
		if l.relations.Of(s, resource) == l.relations.Of(s, op.Action.HistoryID) {
			return a
		}
	}
	return &l.finished
}
