package etcd

import (
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// etcd serves locks and elections through an embedded client, whose errors keep their text but have the code Unknown.
// [rpctypes.Error] performs the same conversion.

var errLockExpired = status.Error(codes.Unknown, "mutex: session is expired")

// Lock waits until the caller holds a lock. A call that is canceled while it waits leaves the queue.
func (s *Server) Lock(ctx context.Context, r *v3lockpb.LockRequest) (*v3lockpb.LockResponse, error) {
	c, _, err := s.enqueue(ctx, r.Name, nil, r.Lease)
	if err != nil {
		return nil, rpctypes.Error(err)
	}
	turn, err := s.awaitTurn(ctx, c)
	switch {
	case err != nil:
		return nil, rpctypes.Error(err)
	case !turn.Succeeded:
		return nil, errLockExpired
	}
	return &v3lockpb.LockResponse{Header: turn.Header, Key: c.key}, nil
}

// Unlock deletes the key that Lock returned.
func (s *Server) Unlock(ctx context.Context, r *v3lockpb.UnlockRequest) (*v3lockpb.UnlockResponse, error) {
	deleted, err := s.DeleteRange(ctx, &pb.DeleteRangeRequest{Key: r.Key})
	if err != nil {
		return nil, rpctypes.Error(err)
	}
	return &v3lockpb.UnlockResponse{Header: deleted.Header}, nil
}
