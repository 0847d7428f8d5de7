package witness

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/daemon"
	"github.com/holdfast-ha/holdfast/crm/internal/node/readdress"
	"github.com/holdfast-ha/holdfast/crm/internal/store/replica"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/sleep"
	"github.com/holdfast-ha/holdfast/membership"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/membership/identity"
	"github.com/holdfast-ha/holdfast/membership/wire"
)

// retry is between two attempts to serve a cluster whose files or address fail.
const retry = 10 * time.Second

// clusterMember is this witness's membership of one cluster.
type clusterMember struct {
	id     *identity.Identity
	dir    string // its files
	runDir string // its marks, which must not outlive a reboot
	mux    *wire.Mux
	log    hclog.Logger

	leave context.CancelFunc // ends it
	begun chan struct{}      // closed when it votes, or has a problem
	ended chan struct{}      // closed when it has ended

	once    sync.Once
	mu      sync.Mutex
	member  *membership.Member // nil while there is a problem
	problem error
}

// run serves the cluster until ctx ends, or returns core.ErrRemoved when it is no
// member any more. Whatever else happens is tried again: the other clusters need
// this process to live.
func (s *clusterMember) run(ctx context.Context) error {
	for {
		err := s.serve(ctx)
		if ctx.Err() != nil || errors.Is(err, core.ErrRemoved) {
			return err
		}
		s.set(nil, err)
		s.log.Error("this witness does not vote", "error", err)
		if sleep.For(ctx, retry) != nil {
			return nil
		}
	}
}

// serve runs one incarnation of the membership.
func (s *clusterMember) serve(ctx context.Context) error {
	dir := daemon.MembershipDir(s.dir)
	self, err := membership.Self(dir)
	if err != nil {
		return err
	}
	life, err := membership.CountStart(dir, s.runDir)
	if err != nil {
		return err
	}
	net, err := wire.Listen(wire.Config{
		Self: self, Identity: s.id, Mux: s.mux, Boot: life.Boot, Incarnation: life.Incarnation, Logger: s.log.Named("wire"),
	})
	if err != nil {
		return err
	}
	cfg := membership.DefaultConfig()
	cfg.Dir, cfg.RunDir, cfg.Name, cfg.Life = dir, s.runDir, s.id.Node(), life
	cfg.Sizer = state.EntrySizer{}
	cfg.Transport, cfg.App, cfg.Logger = net, &machine{state.New(), replica.NewCopy(s.log.Named("store"))}, s.log.Named("membership")
	m, err := membership.Open(ctx, cfg)
	if err != nil {
		return errors.Join(err, net.Close())
	}
	var addresses sync.WaitGroup
	defer addresses.Wait()
	addresses.Go(func() { readdress.Service{Net: net, Member: m}.Serve(ctx) })
	s.set(m, nil)
	select {
	case <-ctx.Done():
	case <-m.Done():
	}
	return errors.Join(m.Err(), m.Close())
}

func (s *clusterMember) set(m *membership.Member, problem error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.member, s.problem = m, problem
	s.once.Do(func() { close(s.begun) })
}

func (s *clusterMember) get() (*membership.Member, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.member, s.problem
}

// vote returns the witness's status in this cluster.
func (s *clusterMember) vote() api.Vote {
	out := api.Vote{Cluster: s.id.ClusterName(), ID: s.id.ClusterID(), Name: s.id.Node()}
	m, problem := s.get()
	if problem != nil {
		out.Problem = problem.Error()
	}
	if m == nil {
		return out
	}
	v := m.View()
	out.Leader, out.Quorum = v.LeaderName, v.Quorum
	for _, o := range v.Members {
		if o.Name == v.SelfName {
			out.Votes, out.Addresses = o.Voter, o.Addresses
			continue
		}
		out.Nodes++
		if o.State == core.Up {
			out.Up++
		}
	}
	return out
}

// turns checks that the membership's loop responds. A member with a known problem passes,
// because restarting the process would not help it.
func (s *clusterMember) turns(ctx context.Context) error {
	m, _ := s.get()
	if m == nil {
		return nil
	}
	_, err := m.Roster(ctx)
	if errors.Is(err, membership.ErrClosed) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("cluster %s (%s): %w", s.id.ClusterName(), s.id.ClusterID(), err)
	}
	return nil
}

// machine is a cluster's state and store as its log makes them. A witness needs them for nothing
// but snapshots: a node that was away long may find nobody else to get one from.
type machine struct {
	state *state.State
	store *replica.Copy
}

// Apply carries out one committed entry.
func (m *machine) Apply(e core.Entry) any {
	next, out := state.Apply(m.state, state.Entry{Index: e.Index, Term: e.Term, Data: e.Data})
	m.state = next
	m.store.Follow(next, e)
	return out
}

// ApplyData does so for the data lane.
func (m *machine) ApplyData(e core.Entry, own bool) any { return m.store.ApplyData(m.state, e, own) }

// Snapshot renders both.
func (m *machine) Snapshot() ([]byte, error) { return m.Freeze()(nil) }

// Freeze returns the function that does so later, behind some bytes.
func (m *machine) Freeze() func(head []byte) ([]byte, error) { return m.store.Freeze(m.state) }

// Restore replaces them.
func (m *machine) Restore(b []byte) error { return m.restored(m.store.Restore(b)) }

var _ membership.BulkApplication = (*machine)(nil)

// FreezeBulk implements [membership.BulkApplication].
func (m *machine) FreezeBulk() func(io.Writer) ([]byte, error) { return m.store.FreezeBulk(m.state) }

// RestoreBulk implements [membership.BulkApplication].
func (m *machine) RestoreBulk(b []byte, open func() (fs.File, error)) error {
	return m.restored(m.store.RestoreBulk(b, open))
}

func (m *machine) restored(s *state.State, err error) error {
	if err == nil {
		m.state = s
	}
	return err
}
