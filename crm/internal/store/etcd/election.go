package etcd

import (
	"bytes"
	"cmp"
	"context"
	"errors"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
)

// Clients recognize these errors by their text.
var (
	errNotElected    = status.Error(codes.Unknown, "election: not leader")
	errNobodyElected = status.Error(codes.Unknown, "election: no leader")
	errNoLeaderKey   = status.Error(codes.Unknown, `"leader" field must be provided`)
)

// Campaign waits until all earlier candidates are gone. As in etcd, it does not check that the caller's lease is still alive.
func (s *Server) Campaign(ctx context.Context, r *v3electionpb.CampaignRequest) (*v3electionpb.CampaignResponse, error) {
	c, queued, err := s.enqueue(ctx, r.Name, r.Value, r.Lease)
	if err != nil {
		return nil, rpctypes.Error(err)
	}
	answer := &v3electionpb.CampaignResponse{Header: queued.Header, Leader: &v3electionpb.LeaderKey{Name: r.Name, Key: c.key, Rev: c.created, Lease: c.lease}}
	if existing := queued.Responses[0].GetResponseRange().GetKvs(); len(existing) > 0 && !bytes.Equal(existing[0].Value, r.Value) {
		if _, err := s.Proclaim(ctx, &v3electionpb.ProclaimRequest{Leader: answer.Leader, Value: r.Value}); err != nil {
			_, _ = s.dequeue(ctx, c.key, c.created) // otherwise the key expires with its lease
			return nil, err
		}
	}
	r.Value = nil // no memory account covers a waiting call
	if _, err := s.awaitTurn(ctx, c); err != nil {
		return nil, rpctypes.Error(err)
	}
	return answer, nil
}

// Proclaim changes the leader's value without a new election.
func (s *Server) Proclaim(ctx context.Context, r *v3electionpb.ProclaimRequest) (*v3electionpb.ProclaimResponse, error) {
	if r.Leader == nil {
		return nil, errNoLeaderKey
	}
	if _, err := s.authorize(ctx, mayRead(kv.Span{Key: r.Leader.Key})); err != nil { // before a lease is granted
		return nil, rpctypes.Error(err)
	}
	lease, err := s.leaseOrImplicit(ctx, r.Leader.Lease)
	if err != nil {
		return nil, rpctypes.Error(err)
	}
	put, err := s.Txn(ctx, ifCreatedAt(r.Leader.Key, r.Leader.Rev, kv.Single(&pb.PutRequest{Key: r.Leader.Key, Value: r.Value, Lease: lease})))
	switch {
	case err != nil:
		return nil, rpctypes.Error(err)
	case !put.Succeeded:
		return nil, errNotElected
	}
	return &v3electionpb.ProclaimResponse{Header: put.Header}, nil
}

// Resign passes the leadership to the next candidate. It also succeeds for a former leader.
func (s *Server) Resign(ctx context.Context, r *v3electionpb.ResignRequest) (*v3electionpb.ResignResponse, error) {
	if r.Leader == nil {
		return nil, errNoLeaderKey
	}
	deleted, err := s.dequeue(ctx, r.Leader.Key, r.Leader.Rev)
	if err != nil {
		return nil, rpctypes.Error(err)
	}
	return &v3electionpb.ResignResponse{Header: deleted.Header}, nil
}

// Leader returns the current leader's key and value.
func (s *Server) Leader(ctx context.Context, r *v3electionpb.LeaderRequest) (*v3electionpb.LeaderResponse, error) {
	head, err := s.Range(ctx, headOf(queueNamed(r.Name)))
	switch {
	case err != nil:
		return nil, rpctypes.Error(err)
	case len(head.Kvs) == 0:
		return nil, errNobodyElected
	}
	return &v3electionpb.LeaderResponse{Header: head.Header, Kv: head.Kvs[0]}, nil
}

// Observe streams the values of successive leaders.
func (s *Server) Observe(r *v3electionpb.LeaderRequest, stream v3electionpb.Election_ObserveServer) (err error) {
	for err == nil {
		err = s.observeLeader(queueNamed(r.Name), stream)
	}
	if errors.Is(err, rpctypes.ErrGRPCNoLeader) { // keeps its code, so that the client tries another member
		return err
	}
	return rpctypes.Error(err)
}

// observeLeader waits for a leader, and sends its values until its key is deleted.
func (s *Server) observeLeader(queue kv.Span, stream v3electionpb.Election_ObserveServer) error {
	ctx := stream.Context()
	send := func(leader *kv.Key, revision int64) error {
		if _, err := s.authorize(ctx, mayRead(queue)); err != nil {
			return err
		}
		return stream.Send(&v3electionpb.LeaderResponse{Header: s.header(revision), Kv: leader})
	}
	leader, revision, err := s.awaitLeader(ctx, queue)
	if leader == nil {
		return err
	}
	if err := send(leader, revision); err != nil {
		return err
	}
	var sendErr error
	err = s.watchUntil(ctx, &kv.Watch{Span: kv.Span{Key: leader.Key}, From: revision + 1}, mayRead(queue), func(e *mvccpb.Event) bool {
		if e.Type == mvccpb.Event_DELETE {
			return true
		}
		sendErr = send(e.Kv, e.Kv.ModRevision)
		return sendErr != nil
	})
	return cmp.Or(err, sendErr)
}

// awaitLeader returns the current or next leader, and a revision at which it led. After a compaction the leader may be nil.
func (s *Server) awaitLeader(ctx context.Context, queue kv.Span) (leader *kv.Key, revision int64, err error) {
	head, err := s.Range(ctx, headOf(queue))
	switch {
	case err != nil:
		return nil, 0, err
	case len(head.Kvs) > 0:
		return head.Kvs[0], head.Header.Revision, nil
	}
	err = s.watchUntil(ctx, &kv.Watch{Span: queue, From: head.Header.Revision + 1, NoDeletions: true}, mayRead(queue), func(e *mvccpb.Event) bool {
		leader, revision = e.Kv, e.Kv.ModRevision
		return true
	})
	return leader, revision, err
}
