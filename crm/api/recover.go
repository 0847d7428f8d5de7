package api

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
)

// RecoverRequest asks this node to go on without the majority.
type RecoverRequest struct {
	Off []string `json:"off"` // all other members: the operator has seen that they have no power
}

// Recovery is what a node goes on with when the majority is lost, and what may be lost
// by it.
type Recovery struct {
	Node      string    `json:"node"`
	Voter     bool      `json:"voter"`     // it has a vote: one without may be far behind
	Majority  bool      `json:"majority"`  // there is one, and nothing has to be recovered
	Last      uint64    `json:"last"`      // entry of its log
	Term      uint64    `json:"term"`      // of that entry
	Committed uint64    `json:"committed"` // the last entry of which it knows that it was acknowledged
	Changed   time.Time `json:"changed"`   // when that was written
	Config    int64     `json:"config"`    // the version in force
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
	var out []string
	for _, m := range r.Others {
		out = append(out, m.Name)
	}
	return out
}

// account is one line for the audit.
func (r *Recovery) account() string {
	parts := []string{fmt.Sprintf("went on from entry %d of term %d, of which %d were known as committed", r.Last, r.Term, r.Committed)}
	for _, m := range r.Others {
		known := "nothing known"
		if m.Last != 0 {
			known = fmt.Sprintf("had entry %d of term %d, and %d committed", m.Last, m.Term, m.Committed)
		}
		parts = append(parts, m.Name+": "+known)
	}
	return strings.Join(parts, "; ")
}

// postRecover makes this node a majority by itself. A dry run only gives the account.
func (s *Server) postRecover(r *http.Request) (any, error) {
	var req RecoverRequest
	if err := decode(r, &req); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(r.Context(), changeLimit)
	defer cancel()
	out, err := s.backend.Prospect(ctx)
	if err != nil {
		return nil, err
	}
	st := s.backend.State()
	out.Changed, out.Config = milli(st.Clock), st.Config.Version
	if out.Majority {
		return nil, errorf(NotApplicable, "the cluster has a majority: nothing has to be recovered")
	}
	if err := s.allSilent(ctx, out.Names()); err != nil {
		return nil, err
	}
	if dryRun(r) {
		return out, nil
	}
	who, now := author(r.Context()), time.Now()
	cmd := state.Recovered{Node: out.Node, Account: out.account()}
	for _, m := range out.Others {
		if !slices.Contains(req.Off, m.Name) {
			return nil, errorf(Unsafe, "nobody says that %s is off: recovering needs all other members to be without power", m.Name)
		}
		if !m.Witness {
			receipt, err := s.confirmedOff(m, who, now)
			if err != nil {
				return nil, err
			}
			cmd.Receipts = append(cmd.Receipts, receipt)
		}
	}
	s.log.Warn("recovering without the majority", "author", who, "account", cmd.Account)
	if err := s.backend.Recover(ctx, req.Off, state.Command{By: who, Recovered: &cmd}); err != nil {
		return nil, errorf(Unsafe, "nothing was recovered: %v", err)
	}
	out.Done = true
	return out, nil
}

// confirmedOff is a person's word that a member is off, in whatever boot it was last seen.
func (s *Server) confirmedOff(m Missing, who string, now time.Time) (fencing.Receipt, error) {
	spec := fencing.Spec{ID: fencing.OpID("recover-" + m.Name), Target: m.Name, Boot: s.newestBoot(m.Name), Action: fencing.Off}
	receipt, err := fencing.ManualReceipt(spec, fencing.ManualConfirm{Who: who, Typed: m.Name}, m.Heard, now)
	if err != nil {
		return receipt, errorf(Unsafe, "%s may be on: it was heard %v ago; switch it off, and wait until it is silent", m.Name, now.Sub(m.Heard).Round(time.Millisecond))
	}
	return receipt, nil
}
