package ops

import (
	"context"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// withSuccessor is for a change that takes the primary of a database to a replica which has to become synchronous
// first. The change is judged as if it were, and proposed when the agent's record says so.
func (r *Request) withSuccessor(ch *Change, clone, node string) {
	next, needed := db.SuccessorOf(r.backend.State(), clone, node)
	if !needed {
		return
	}
	ch.Suppose = next.Supposed
	ch.Carry = func(propose func() (*apitypes.Change, error)) (*apitypes.Change, error) {
		if err := r.makeSynchronous(r.Ctx, next); err != nil {
			return nil, err
		}
		return propose()
	}
}

// Only the synchronous replica of a PostgreSQL primary may take over. For a move to another one, the node attribute
// NAME-wanted asks the primary's agent to make that one synchronous. The move is weighed as if it were already,
// and begins when the agent's record says so.

// successorLimit is how long a move waits for a replica to become synchronous.
const successorLimit = 8 * time.Second

// makeSynchronous returns when the replica may be promoted. It stays synchronous without the attribute.
func (s *Service) makeSynchronous(ctx context.Context, n db.Successor) error {
	want := func(ctx context.Context, value string) error {
		ctx, cancel := context.WithTimeout(ctx, changeLimit)
		defer cancel()
		set := &state.SetAttribute{Node: n.Node, Name: n.Database.ID + "-wanted", Value: value, Delete: value == ""}
		_, err := s.backend.Propose(ctx, state.Command{SetAttribute: set, By: s.backend.Self()})
		return err
	}
	if err := want(ctx, "yes"); err != nil {
		return err
	}
	defer func() { _ = want(context.WithoutCancel(ctx), "") }() // the agent removes one that stays when it stops
	wait, cancel := context.WithTimeout(ctx, successorLimit)
	defer cancel()
	for {
		changed := s.backend.Changed()
		if n.Ready(s.backend.State()) {
			return nil
		}
		select {
		case <-changed:
		case <-wait.Done():
			return apitypes.Errorf(apitypes.NotApplicable, "%s can not be promoted on %s: its replica has not become synchronous within %s; see 'crm status', and pg_stat_replication on the primary",
				n.Database.ID, n.Node, successorLimit)
		}
	}
}
