// Package storetest runs the key-value store without a cluster daemon, for testing packages that use the
// store.
package storetest

import (
	"context"
	"sync"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/internal/store/replica"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/membership"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// Alone is a store whose log commits each batch at once. It ends with the test.
func Alone(t testing.TB, state func() *state.State) *replica.Service {
	own := replica.NewCopy(hclog.NewNullLogger())
	s := replica.NewService(own, log{own, state}, state)
	var running sync.WaitGroup
	running.Go(func() { s.Run(t.Context()) })
	t.Cleanup(running.Wait)
	return s
}

// AloneWith is Alone in a cluster that has only a coordination block.
func AloneWith(t testing.TB, c settings.Coordination) *replica.Service {
	s := state.New()
	s.Config.Cluster.Coordination = &c
	return Alone(t, func() *state.State { return s })
}

type log struct {
	copy  *replica.Copy
	state func() *state.State
}

func (l log) ProposeData(_ context.Context, batch []byte) (membership.Outcome, error) {
	return membership.Outcome{Value: l.copy.ApplyData(l.state(), core.Entry{Data: batch, Format: core.Format}, true)}, nil
}

func (log) Barrier(context.Context) error { return nil }

func (log) View() core.View {
	return core.View{Quorum: true, Leading: true, Term: 1, Format: core.Format}
}
