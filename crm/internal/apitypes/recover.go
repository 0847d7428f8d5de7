package apitypes

import (
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/internal/lists"
)

// RecoverRequest asks this node to continue without the majority.
type RecoverRequest struct {
	Off []string `json:"off"` // all other members: the operator has seen that they have no power
}

// Recovery describes the state from which a node continues without the majority, and what may be lost
// by it.
type Recovery struct {
	Node      string    `json:"node"`
	Voter     bool      `json:"voter"`     // it has a vote: one without may be far behind
	Majority  bool      `json:"majority"`  // there is one, and nothing has to be recovered
	Last      uint64    `json:"last"`      // entry of its log
	Term      uint64    `json:"term"`      // of that entry
	Committed uint64    `json:"committed"` // the last entry of which it knows that it was acknowledged
	Changed   time.Time `json:"changed"`   // when that was written
	Config    int64     `json:"config"`    // version of the active configuration
	Others    []Missing `json:"others"`
	Done      bool      `json:"done"`
}

// Missing is a member that a recovery leaves behind.
type Missing struct {
	Name      string    `json:"name"`
	Voter     bool      `json:"voter"`
	Witness   bool      `json:"witness,omitempty"`
	Heard     time.Time `json:"heard,omitzero"` // zero: not since this node's daemon started
	Last      uint64    `json:"last,omitempty"` // entry that its disk was known to have; 0: nothing is known
	Term      uint64    `json:"term,omitempty"`
	Committed uint64    `json:"committed,omitempty"` // the last that it was known to have applied
}

// Lost says how many changes this one is known to have had and the recovered node has not.
func (m *Missing) Lost(r *Recovery) uint64 { return max(m.Committed, r.Last) - r.Last }

// Names are those that must be off.
func (r *Recovery) Names() []string {
	return lists.Map(r.Others, func(m Missing) string { return m.Name })
}

// Account is one line for the audit.
func (r *Recovery) Account() string {
	parts := []string{fmt.Sprintf("continued from log entry %d of term %d, with %d entries known to be committed", r.Last, r.Term, r.Committed)}
	for _, m := range r.Others {
		known := "nothing known"
		if m.Last != 0 {
			known = fmt.Sprintf("had log entry %d of term %d, with %d entries committed", m.Last, m.Term, m.Committed)
		}
		parts = append(parts, m.Name+": "+known)
	}
	return strings.Join(parts, "; ")
}
