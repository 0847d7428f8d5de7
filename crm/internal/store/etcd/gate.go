package etcd

import (
	"context"
	"path"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"
	"google.golang.org/grpc/status"
)

// audience is the set of clients that may call a method.
type audience int

const (
	rootOnly      audience = iota
	authenticated          // the handler also checks keys and leases
	anyone
)

// audiences is indexed by SERVICE/METHOD.
//
// Invariant: every call passes admit, and a method that is not listed here needs the root role.
var audiences = map[string]audience{
	"Lease/LeaseGrant": authenticated, "Lease/LeaseRevoke": authenticated, "Lease/LeaseKeepAlive": authenticated,
	"Lease/LeaseTimeToLive": authenticated, "Lease/LeaseLeases": authenticated,
	"Lock/Lock": authenticated, "Lock/Unlock": authenticated,
	"Election/Campaign": authenticated, "Election/Leader": authenticated, "Election/Observe": authenticated,
	"Maintenance/Status": authenticated, "Maintenance/Alarm": authenticated,
	"Auth/UserGet": authenticated, "Auth/RoleGet": authenticated,

	// As in etcd, these handlers validate the request before they check credentials and keys.
	"KV/Range": anyone, "KV/Put": anyone, "KV/DeleteRange": anyone, "KV/Txn": anyone, "Election/Proclaim": anyone, "Election/Resign": anyone,

	"Auth/Authenticate": anyone, "Auth/AuthStatus": anyone,
	"Cluster/MemberList": anyone, // Patroni lists the members before it logs in
	"Watch/Watch":        anyone, // clients expect each watch to be refused, not the stream
}

// admit refuses a caller outside the method's audience, or one that requires a missing leader. The request is nil for a stream.
func (s *Server) admit(ctx context.Context, fullMethod string, request any) error {
	who := audiences[fullMethod[strings.LastIndexByte(fullMethod, '.')+1:]]
	if alarm, _ := request.(*pb.AlarmRequest); alarm.GetAction() != pb.AlarmRequest_GET {
		who = rootOnly
	}
	switch {
	case !s.store.Log.View().Quorum && requiresLeader(ctx):
		return rpctypes.ErrGRPCNoLeader
	case who == anyone, callerOf(ctx).administers() && ctx.Value(recheckKey{}) == nil:
		return nil
	case who == authenticated:
		_, err := s.authorize(ctx, isAuthenticated)
		if strings.HasPrefix(fullMethod, "/v3") { // etcd's Lock and Election services report all errors with the code Unknown
			return rpctypes.Error(err)
		}
		return err
	}
	store, err := s.freshest(ctx)
	if err != nil {
		return err
	}
	if _, err = s.enforce(ctx, store, true, isRoot); err != nil {
		s.Audit.Refused(s.author(ctx), "etcd request "+path.Base(fullMethod), status.Convert(err).Message())
	}
	return err
}

// admitStream is the interceptor of all streams.
func (s *Server) admitStream(server any, stream grpc.ServerStream, info *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
	if server != nil { // gRPC passes nil for a method that is not served
		if err := s.admit(stream.Context(), info.FullMethod, nil); err != nil {
			return err
		}
		defer s.holdToken(stream.Context())()
	}
	return accountStream(server, stream, info, handle)
}

// admitCall is the interceptor of all unary calls.
func (s *Server) admitCall(ctx context.Context, request any, info *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
	return s.observeCall(ctx, request, info, func(ctx context.Context, request any) (any, error) {
		if err := s.admit(ctx, info.FullMethod, request); err != nil {
			return nil, err
		}
		return handle(ctx, request)
	})
}
