package zookeeper

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/holdfast-ha/holdfast/crm/internal/access/audit"
	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/replica"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/store/tlsfiles"
	"github.com/holdfast-ha/holdfast/crm/internal/store/zkserve"
	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
	"github.com/holdfast-ha/holdfast/internal/sleep"
	"github.com/holdfast-ha/holdfast/internal/sockets"
)

const (
	noteEvery   = 10 * time.Second // at most, for each reason
	acceptPause = 100 * time.Millisecond
)

// Server answers for one node. One that listens nowhere costs nothing.
type Server struct {
	// Secret reads the password of a SASL user from the named secret. Set it before the first connection.
	Secret func(name string) (string, error)
	// These fields are optional. Set them before the first connection.
	Authority tlsfiles.Authority
	Audit     *audit.Trail

	store  *replica.Service
	log    hclog.Logger
	follow func() // the store's tree, from the first call on
	begun  time.Time

	files    tlsfiles.Cache
	logins   loginLimiter
	listings chan struct{} // one value for each restricted four-letter command in progress

	mu    sync.Mutex
	core  *zkserve.Server
	noted map[string]*note

	secured     map[*conn]bool // the connections of the TLS port
	revocations uint64         // the cluster's count when these connections were last checked
}

// note is a reason that has been logged.
type note struct {
	at      time.Time
	skipped int
}

// NewServer listens nowhere yet.
func NewServer(store *replica.Service, node string, boot uint64, log hclog.Logger) *Server {
	s := &Server{store: store, log: log, begun: time.Now(), noted: map[string]*note{}, listings: make(chan struct{}, maxListings)}
	s.logins.expiry, s.secured, s.Audit = map[loginSource]time.Time{}, map[*conn]bool{}, audit.InMemory()
	s.core = zkserve.New(zkserve.Config{Node: node, Boot: boot, MaxConns: sockets.Share(4, zkserve.MaxConns), Settings: store.Settings, Note: s.note})
	s.core.Answered = func(took time.Duration, failed bool) { store.ObserveRequest("zookeeper", took, failed) }
	s.core.SetACL = func(c *zkserve.Conn, path string, permitted bool) {
		if what := fmt.Sprintf("set the ACL of the znode %.200q", path); permitted {
			s.Audit.Note(c.Author(), what)
		} else {
			s.Audit.Refused(c.Author(), what, "the znode's ACL does not permit this")
		}
	}
	s.follow = sync.OnceFunc(func() {
		store.FollowTree(func(steps []znode.Step) { s.do(func(now time.Time) { s.core.Applied(now, steps) }) })
	})
	return s
}

// note is called under the lock.
func (s *Server) note(c *zkserve.Conn, why string, details ...any) {
	last := s.noted[why]
	if last != nil && time.Since(last.at) < noteEvery {
		last.skipped++
		return
	}
	if details = append(details, "client", c.Address); last != nil && last.skipped > 0 {
		details = append(details, "others-before", last.skipped)
	}
	s.log.Warn("cannot serve a ZooKeeper client: "+why, details...)
	s.noted[why] = &note{at: time.Now()}
}

// do is the only way to the core. It sends the parcels that have become due.
//
// Invariant: a connection whose credential is revoked sees nothing that follows the revocation in the log.
func (s *Server) do(f func(now time.Time)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if count := s.store.Revocations(); count != s.revocations {
		s.revocations = count
		s.core.CloseRemovedUsers()
		for c := range s.secured {
			c.recheck(s.files.Last())
		}
	}
	now := time.Now()
	f(now)
	for _, p := range s.core.Parcels(now) {
		s.send(p)
	}
}

// send is called under the lock. If the log has a revocation before the parcel, the store refuses the parcel,
// which is then sent again without the requests of the connections that the revocation has closed.
func (s *Server) send(p *zkserve.Parcel) {
	op := kv.Op{Tree: p.Ops}
	if s.store.Log.View().Format >= settings.AccessFormat {
		op.Epoch = new(s.store.Store().Auth().Epoch + s.revocations)
	}
	result := s.store.Begin(op)
	go func() {
		err := result(context.Background()).Err // the store answers in time, and when it ends
		s.do(func(time.Time) {
			if errors.Is(err, rpctypes.ErrGRPCAuthOldRevision) && s.core.DropClosed(p) {
				s.send(p)
			} else {
				s.core.Settled(p, err == nil)
			}
		})
	}()
}

// Stats are the figures of this node.
func (s *Server) Stats() (stats zkserve.Stats) {
	s.do(func(time.Time) { stats = s.core.Stats() })
	return stats
}

// Port says who comes to a listener.
type Port struct {
	Local bool // only programs of this machine
	TLS   bool
}

// Serve answers until ctx ends, and then closes the listener and its connections.
func (s *Server) Serve(ctx context.Context, l net.Listener, port Port) {
	s.follow()
	var work sync.WaitGroup
	defer work.Wait()
	work.Go(func() {
		defer l.Close()
		s.runClock(ctx)
	})
	for ctx.Err() == nil {
		socket, err := l.Accept()
		if err != nil { // closed, or out of descriptors
			_ = sleep.For(ctx, acceptPause)
		} else if c := s.accept(socket, port); c != nil {
			work.Go(func() { c.run(ctx) })
		}
	}
}

func (s *Server) runClock(ctx context.Context) {
	for tick := time.Tick(zkserve.Tick); ctx.Err() == nil; {
		well := s.store.Log.View().Quorum && s.store.Err() == nil
		s.do(func(now time.Time) { s.core.Tick(now, well) })
		select {
		case <-tick:
		case <-ctx.Done():
		}
	}
}
