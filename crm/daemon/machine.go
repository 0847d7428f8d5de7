package daemon

import (
	"context"
	"io"
	"io/fs"
	"sync/atomic"

	"github.com/holdfast-ha/holdfast/crm/alert"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/internal/store/replica"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/notify"
	"github.com/holdfast-ha/holdfast/membership"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// machine is the replicated state machine as the log feeds it. Readers take the
// present state without a lock, because a state never changes.
type machine struct {
	current atomic.Pointer[state.State]
	changes notify.Broadcast // but for the runs of jobs, which must not keep the controller busy
	entries notify.Broadcast // all changes, and the controller's decisions
	news    alert.Queue
	past    *history.Store
	store   *replica.Copy
	defects defects
}

func newMachine(log logger) *machine {
	m := &machine{store: replica.NewCopy(log.Named("store")), defects: defects{log: log}}
	m.current.Store(state.New())
	return m
}

// State is the present state.
func (m *machine) State() *state.State { return m.current.Load() }

// Apply carries out one committed entry.
func (m *machine) Apply(e core.Entry) any {
	before := m.current.Load()
	next, out := state.Apply(before, state.Entry{Index: e.Index, Term: e.Term, Data: e.Data})
	if out.Panic != nil {
		m.defects.log.Error("cannot apply a log entry; please report this bug", "index", e.Index, "stack", out.Panic.Stack)
	}
	onlyRuns := false
	_ = m.defects.catch("recording events", func() {
		m.noteEvents(before, next, out)
		onlyRuns = before.OnlyRuns(out.Command)
	})
	m.current.Store(next)
	if m.entries.Notify(); !onlyRuns {
		m.changes.Notify()
	}
	m.store.Follow(next, e)
	return out
}

// noteEvents precedes the publication of a state, so that a reader of the state finds its events.
func (m *machine) noteEvents(before, next *state.State, out state.Outcome) {
	switch {
	case next.Repairs.Held != nil:
	case before.Repairs.Held != nil: // as after a snapshot, the other nodes supply the missed events
		m.past.Jumped(history.Place{Term: next.Term, Index: next.Index})
	default:
		news := alert.Of(before, next, out)
		m.past.Note(history.Entry(before, next, out.Command, news))
		m.news.Add(news)
	}
}

// ApplyData queues what applications have written. It changes no state, and wakes no loop.
func (m *machine) ApplyData(e core.Entry, own bool) any { return m.store.ApplyData(m.State(), e, own) }

// Snapshot renders the present state and store.
func (m *machine) Snapshot() ([]byte, error) { return m.Freeze()(nil) }

// Freeze returns the function that does so later, behind some bytes.
func (m *machine) Freeze() func(head []byte) ([]byte, error) { return m.store.Freeze(m.checkpoint()) }

// checkpoint returns the state for a snapshot, and records its position in the history.
func (m *machine) checkpoint() *state.State {
	s := m.current.Load()
	m.past.Reached(history.Place{Term: s.Term, Index: s.Index})
	return s
}

// Restore replaces the state.
func (m *machine) Restore(b []byte) error { return m.restored(m.store.Restore(b)) }

var _ membership.BulkApplication = (*machine)(nil)

// FreezeBulk implements [membership.BulkApplication].
func (m *machine) FreezeBulk() func(io.Writer) ([]byte, error) {
	return m.store.FreezeBulk(m.checkpoint())
}

// RestoreBulk implements [membership.BulkApplication].
func (m *machine) RestoreBulk(b []byte, open func() (fs.File, error)) error {
	return m.restored(m.store.RestoreBulk(b, open))
}

func (m *machine) restored(s *state.State, err error) error {
	if err != nil {
		return err
	}
	m.past.Jumped(history.Place{Term: s.Term, Index: s.Index})
	m.current.Store(s)
	m.entries.Notify()
	m.changes.Notify()
	return nil
}

// Changed implements [local.Machine].
func (m *machine) Changed() <-chan struct{} { return m.changes.Next() }

// Applied implements [local.Machine].
func (m *machine) Applied() <-chan struct{} { return m.entries.Next() }

// Await implements [local.Machine].
func (m *machine) Await(ctx context.Context, holds func(*state.State) bool) error {
	for {
		changed := m.changes.Next()
		if holds(m.State()) {
			return nil
		}
		if err := notify.Wait(ctx, changed); err != nil {
			return err
		}
	}
}
