package etcd

import (
	"context"
	"errors"
	"io"
	"math"
	"math/rand/v2"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/holdfast-ha/holdfast/crm/internal/store/auth"
	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
)

// LeaseGrant begins a session.
func (s *Server) LeaseGrant(ctx context.Context, r *pb.LeaseGrantRequest) (*pb.LeaseGrantResponse, error) {
	a, err := s.authorize(ctx, isAuthenticated)
	if err != nil {
		return nil, err
	}
	session := &kv.Session{ID: r.ID, TTL: r.TTL, Node: s.store.Log.View().SelfName, Client: a.Owner()}
	if s.store.Log.View().Format >= settings.ExtendedFormat {
		session.Holder = a.holder(ctx)
	}
	if session.ID == 0 {
		session.ID = 1 + rand.Int64N(math.MaxInt64)
	}
	result := s.propose(ctx, kv.Op{Grant: session}, isAuthenticated)(ctx)
	if result.Err != nil {
		return nil, result.Err
	}
	return &pb.LeaseGrantResponse{Header: s.header(result.Revision), ID: session.ID, TTL: result.Session.TTL}, nil
}

// LeaseRevoke ends one.
func (s *Server) LeaseRevoke(ctx context.Context, r *pb.LeaseRevokeRequest) (*pb.LeaseRevokeResponse, error) {
	result := s.begin(ctx, r.ID, kv.Op{Revoke: r.ID})(ctx)
	if result.Err != nil {
		return nil, result.Err
	}
	return &pb.LeaseRevokeResponse{Header: s.header(result.Revision)}, nil
}

// begin queues an operation on a session of the caller.
func (s *Server) begin(ctx context.Context, id int64, op kv.Op) func(context.Context) kv.Result {
	// Revoking deletes keys, and this node's copy may not have all of them yet.
	permitted := func(a access) bool { return a.Root || (a.current || op.Revoke == 0) && a.mayUseSession(auth.Write, id) }
	a, err := s.authorize(ctx, permitted)
	if err == nil && (id == 0 || a.current && a.store.Session(id) == nil) {
		err = rpctypes.ErrGRPCLeaseNotFound
	}
	if err != nil {
		return func(context.Context) kv.Result { return kv.Result{Revision: s.store.Store().Revision, Err: err} }
	}
	return s.propose(ctx, op, permitted)
}

// renewal is a keepalive that waits for its answer.
type renewal struct {
	id     int64
	result func(context.Context) kv.Result
}

// LeaseKeepAlive renews sessions. A client may have thousands on one stream, so it reads on while
// earlier ones are in the log.
func (s *Server) LeaseKeepAlive(stream pb.Lease_LeaseKeepAliveServer) (err error) {
	ctx, cancel := context.WithCancel(stream.Context())
	defer cancel()
	renewals, ended := receive(ctx, stream.Recv, 1024, func(r *pb.LeaseKeepAliveRequest) renewal {
		return renewal{r.ID, s.begin(ctx, r.ID, kv.Op{Renew: r.ID})}
	})
	for revoked := s.store.Revoked(); err == nil; {
		select {
		case r, more := <-renewals:
			if !more {
				return ended()
			}
			err = s.answerRenewal(stream, r)
		case <-revoked:
			revoked = s.store.Revoked()
			_, err = s.authorize(ctx, isAuthenticated)
		}
	}
	return err
}

func (s *Server) answerRenewal(stream pb.Lease_LeaseKeepAliveServer, r renewal) error {
	result := r.result(stream.Context())
	answer := &pb.LeaseKeepAliveResponse{Header: s.header(result.Revision), ID: r.id}
	if result.Err == nil {
		answer.TTL = result.Session.TTL
	} else if !errors.Is(result.Err, rpctypes.ErrGRPCLeaseNotFound) { // that is told by the TTL 0
		return result.Err
	}
	return stream.Send(answer)
}

// receive reads a stream on a goroutine of its own. Once the channel is closed, ended says why; nil
// means that the client has sent all.
func receive[R, T any](ctx context.Context, recv func() (R, error), ahead int, prepare func(R) T) (_ <-chan T, ended func() error) {
	items, err := make(chan T, ahead), error(nil)
	go func() {
		defer close(items)
		for err == nil {
			var r R
			if r, err = recv(); err != nil {
				return
			}
			select {
			case items <- prepare(r):
			case <-ctx.Done():
				err = ctx.Err()
			}
		}
	}()
	return items, func() error {
		if errors.Is(err, io.EOF) {
			return nil
		}
		return err
	}
}

// LeaseTimeToLive describes a session. The TTL of one that is gone is -1.
func (s *Server) LeaseTimeToLive(ctx context.Context, r *pb.LeaseTimeToLiveRequest) (*pb.LeaseTimeToLiveResponse, error) {
	a, err := s.latest(ctx, func(a access) bool { return !r.Keys || a.mayUseSession(auth.Read, r.ID) })
	if err != nil {
		return nil, err
	}
	answer, session := &pb.LeaseTimeToLiveResponse{Header: s.header(a.store.Revision), ID: r.ID, TTL: -1}, a.store.Session(r.ID)
	switch {
	case session == nil:
		return answer, nil
	case !a.sees(session):
		return nil, rpctypes.ErrGRPCPermissionDenied
	}
	answer.TTL, answer.GrantedTTL = s.store.Left(session), session.TTL
	for _, k := range a.store.Attached(r.ID) {
		if r.Keys && a.May(auth.Read, k.Key, nil) {
			answer.Keys = append(answer.Keys, k.Key)
		}
	}
	return answer, nil
}

// LeaseLeases lists the sessions whose keys the caller may read.
func (s *Server) LeaseLeases(ctx context.Context, _ *pb.LeaseLeasesRequest) (*pb.LeaseLeasesResponse, error) {
	a, err := s.latest(ctx, isAuthenticated)
	if err != nil {
		return nil, err
	}
	answer := &pb.LeaseLeasesResponse{Header: s.header(a.store.Revision)}
	for session := range a.store.Sessions() {
		if a.mayUseSession(auth.Read, session.ID) {
			answer.Leases = append(answer.Leases, &pb.LeaseStatus{ID: session.ID})
		}
	}
	return answer, nil
}
