package etcd

import (
	"context"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/metadata"
)

// requiresLeader reports whether the client wants an error instead of stale data or silence when this node has no quorum.
func requiresLeader(ctx context.Context) bool {
	return slices.Contains(metadata.ValueFromIncomingContext(ctx, rpctypes.MetadataRequireLeaderKey), rpctypes.MetadataHasLeader)
}

// leaderChecks returns the ticks at which a waiting call must call check, which fails after two ticks without quorum.
// There are no ticks unless the client requires a leader.
func (s *Server) leaderChecks(ctx context.Context) (ticks <-chan time.Time, check func() error) {
	if requiresLeader(ctx) {
		ticks = time.Tick(leaderEvery)
	}
	led := s.store.Log.View().Quorum
	return ticks, func() error {
		before := led
		if led = s.store.Log.View().Quorum; !led && !before {
			return rpctypes.ErrGRPCNoLeader
		}
		return nil
	}
}
