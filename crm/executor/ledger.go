package executor

import (
	"cmp"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state"
)

// Ledger decides which orders of the log a daemon takes on. It is pure, so that
// the simulator holds its daemons to the same rules.
//
// Invariants: an order is taken on once; one for another incarnation, from
// before this daemon joined, or of a lower term than the highest taken on, never.
type Ledger struct {
	Node        string
	Incarnation uint64

	seen map[string]bool // operations taken on, while they are in the state
	term uint64          // highest term of an order
}

// Member says whether a state counts this very daemon as a member.
func (l *Ledger) Member(s *state.State) bool {
	me := s.Nodes[l.Node]
	return me != nil && me.Phase == state.PhaseMember && me.Incarnation == l.Incarnation
}

// Take returns what a state newly orders, in the log's order. While the daemon is not a
// member, all its orders are void.
func (l *Ledger) Take(s *state.State) []*state.Operation {
	if !l.Member(s) {
		clear(l.seen)
		return nil
	}
	for id := range l.seen {
		if s.Pending[id] == nil {
			delete(l.seen, id)
		}
	}
	var taken []*state.Operation
	for _, op := range l.orders(s) {
		if l.seen[op.ID] || op.Incarnation != l.Incarnation || op.Index <= s.Nodes[l.Node].Joined || op.Term < l.term {
			continue // known, or void: the state machine drops it, or its deadline passes
		}
		if l.seen == nil {
			l.seen = map[string]bool{}
		}
		l.seen[op.ID], l.term = true, op.Term
		taken = append(taken, op)
	}
	return taken
}

// Owed says whether an order is still in force. One that waited in its lane may
// have become void meanwhile: its node was lost and came back, or nobody waits
// for it any more.
func (l *Ledger) Owed(id string) bool { return l.seen[id] }

// orders returns this node's pending operations in log order. One state may hold orders of
// two leaders; in another order, the earlier leader's would be rejected for their lower
// term.
func (l *Ledger) orders(s *state.State) []*state.Operation {
	var mine []*state.Operation
	for _, op := range s.Pending {
		if op.Node == l.Node {
			mine = append(mine, op)
		}
	}
	slices.SortFunc(mine, func(a, b *state.Operation) int {
		return cmp.Or(cmp.Compare(a.Index, b.Index), cmp.Compare(a.ID, b.ID))
	})
	return mine
}
