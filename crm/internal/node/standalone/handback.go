package standalone

import (
	"maps"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// Borrowed is the set of resources whose history in the log may be wrong for this node. It is never modified.
type Borrowed map[string]bool

func (b Borrowed) with(c *policy.Config) Borrowed {
	if c == nil {
		return b
	}
	all := Borrowed{}
	maps.Copy(all, b)
	state.EachResource(c, func(r *policy.Resource) { all[r.ID] = true })
	return all
}

// Has reports whether a resource or an instance is borrowed.
func (b Borrowed) Has(instance string) bool { return b[state.BaseName(instance)] }

// Hide returns the state without the orders and histories of borrowed resources, so that the first executor leaves them alone.
func (b Borrowed) Hide(s *state.State) *state.State {
	if b == nil {
		return s
	}
	s = state.Unasked(s, func(resource, _ string) bool { return b.Has(resource) })
	s.Pending = maps.Clone(s.Pending)
	maps.DeleteFunc(s.Pending, func(_ string, op *state.Operation) bool { return b.Has(op.Action.HistoryID) })
	return s
}

// handback is the progress of returning the borrowed resources.
type handback struct {
	proposing bool
	proposed  time.Time
}

// HandedBack marks the cleanups for the history. A cleanup with Forget covers all operations, whichever it names.
const HandedBack = "without-quorum"

// ProposalLimit bounds the proposals of one step, because a new private cluster waits for them.
const ProposalLimit = time.Second

// retryPause limits the proposals, because the leader immediately repeats an order that was declined.
const retryPause = 500 * time.Millisecond

// handBack declines the leader's orders for borrowed resources, which would otherwise expire and count as failures. Once the
// private cluster has ended, it has their histories forgotten. It is done when the leader asks for nothing but probes.
func (m *Machine) handBack() {
	if m.borrowed == nil || m.proposing || !m.follows() || m.private != nil && m.in.Now.Sub(m.proposed) < retryPause {
		return
	}
	s, self := m.in.State, m.in.View.SelfName
	for _, name := range mapkeys.Sorted(s.Nodes[self].History) {
		if m.private == nil && m.borrowed.Has(name) {
			m.out.Propose = append(m.out.Propose, state.Command{By: self, Cleanup: &state.Cleanup{Resource: name, Node: self, Operation: HandedBack, Forget: true}})
		}
	}
	for _, id := range mapkeys.Sorted(s.Pending) {
		if op := s.Pending[id]; op.Node == self && m.borrowed.Has(op.Action.HistoryID) && (m.private != nil || !decide.IsProbe(op.Action)) {
			m.out.Propose = append(m.out.Propose, state.Command{Result: &state.Result{Op: id, Node: self, Incarnation: op.Incarnation, Resource: op.Action.HistoryID, Void: true}})
		}
	}
	if m.proposing = len(m.out.Propose) > 0; m.proposing {
		m.proposed = m.in.Now
	} else if m.private == nil {
		m.borrowed = nil
	}
}

// Proposed ends the proposals of a step. The next step finds out from the state whether they have succeeded.
func (m *Machine) Proposed() { m.proposing = false }
