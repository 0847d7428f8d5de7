package dbservice

import (
	"context"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/agents/postgres"
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/node/local"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db"
	"github.com/holdfast-ha/holdfast/crm/internal/service/drbd/restore"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/datagate"
	"github.com/holdfast-ha/holdfast/internal/notify"
	"github.com/holdfast-ha/holdfast/internal/sleep"
	"github.com/holdfast-ha/holdfast/policy"
)

// The primary's agent measures how far its replicas lag. That changes with every commit, so it is not in the log.
// Every other daemon asks in the background, and a status takes the last answer: it waits for no node.

// lagSource is a database on the node of its primary.
type lagSource struct{ resource, node string }

// heardLags is an answer that counts until some time.
type heardLags struct {
	lags  apitypes.Lags
	until time.Time
}

// Agent is the agent of a built-in database.
type Agent interface {
	datagate.Reader
	Lags(resource string) map[string]postgres.Lag
}

// Service tracks the lag of database replicas, and reads the positions of servers for 'crm db'.
type Service struct {
	local.Node
	Agents   map[string]Agent // by type
	Restored *restore.Guard   // of DRBD volumes
	Peer     local.PeerFunc

	lags sync.Map // heardLags by lagSource
}

// agentOf returns the agent of a built-in database, or nil.
func (s *Service) agentOf(resource string) Agent {
	c := state.FindResource(s.Machine.State().Config.Policy, resource)
	if !db.KeepsRecord(c) {
		return nil
	}
	return s.Agents[c.Type]
}

// Lags are those of a database's replicas, as the primary on a node has lately measured them.
func (s *Service) Lags(resource, primary string) apitypes.Lags {
	if primary == s.Name {
		return s.ownLags(resource)
	}
	if v, ok := s.lags.Load(lagSource{resource, primary}); ok && time.Now().Before(v.(heardLags).until) {
		return v.(heardLags).lags
	}
	return nil
}

func (s *Service) ownLags(resource string) apitypes.Lags {
	agent := s.agentOf(resource)
	if agent == nil {
		return nil
	}
	lags := apitypes.Lags{}
	for node, lag := range agent.Lags(resource) {
		lags[node] = apitypes.Lag{Bytes: lag.Bytes, Seconds: lag.Time.Seconds()}
	}
	return lags
}

// Run keeps one asker for each database whose primary is on another member. Without one it sets no timer.
func (s *Service) Run(ctx context.Context) {
	var (
		askers    sync.WaitGroup
		stops     = map[lagSource]context.CancelFunc{}
		config    *policy.Config
		databases []*policy.Resource
	)
	defer askers.Wait()
	for {
		changed, st := s.Machine.Changed(), s.Machine.State()
		if st.Config.Policy != config {
			config, databases = st.Config.Policy, db.WithRecords(st.Config.Policy)
		}
		wanted := map[lagSource]bool{}
		for _, c := range databases {
			node := db.ReadReplication(st, c).Primary
			if n := st.Nodes[node]; n != nil && n.Phase == state.PhaseMember && node != s.Name {
				wanted[lagSource{c.ID, node}] = true
			}
		}
		for source, stop := range stops {
			if !wanted[source] {
				stop()
				delete(stops, source)
			}
		}
		for source := range wanted {
			if stops[source] == nil {
				asking, stop := context.WithCancel(ctx)
				stops[source] = stop
				askers.Go(func() { s.askLags(asking, source) })
			}
		}
		if notify.Wait(ctx, changed) != nil {
			return
		}
	}
}

// askLags asks once a second over one connection. In a large cluster it asks less often, so that a primary's
// daemon answers ten questions a second at most.
func (s *Service) askLags(ctx context.Context, from lagSource) {
	var client *api.Client
	defer func() {
		if s.lags.Delete(from); client != nil {
			client.Close()
		}
	}()
	for {
		period := max(time.Second, time.Duration(len(s.View().Members))*time.Second/10)
		if client == nil {
			client, _ = s.Peer(from.node) // the next round tries again
		}
		if client != nil {
			limited, cancel := context.WithTimeout(ctx, 2*period)
			if lags, err := client.Lags(limited, from.resource); err == nil {
				s.lags.Store(from, heardLags{lags, time.Now().Add(3 * period)})
			}
			cancel()
		}
		if sleep.For(ctx, period) != nil {
			return
		}
	}
}
