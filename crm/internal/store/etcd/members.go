package etcd

import (
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/holdfast-ha/holdfast/internal/lists"
)

// MemberList names the members that serve clients. Clients replace their endpoints by these, so a
// caller on this machine learns only this node's own addresses: the others would ask for a certificate.
func (s *Server) MemberList(ctx context.Context, _ *pb.MemberListRequest) (*pb.MemberListResponse, error) {
	v, answer := s.store.Log.View(), &pb.MemberListResponse{Header: s.header(s.store.Store().Revision)}
	urls := func(scheme string, addresses []string) []string {
		return lists.Map(addresses, func(a string) string { return scheme + "://" + a })
	}
	for _, m := range v.Members {
		member := &pb.Member{ID: uint64(m.ID), Name: m.Name, PeerURLs: urls("https", m.Addresses), IsLearner: !m.Voter}
		switch {
		case m.Witness:
		case callerOf(ctx).Remote:
			member.ClientURLs = member.PeerURLs
		case m.ID == v.Self:
			member.ClientURLs = urls("http", s.store.Settings().Listen)
		}
		answer.Members = append(answer.Members, member)
	}
	return answer, nil
}

// Status describes this node.
func (s *Server) Status(context.Context, *pb.StatusRequest) (*pb.StatusResponse, error) {
	v, store := s.store.Log.View(), s.store.Store()
	answer := &pb.StatusResponse{
		Header: s.header(store.Revision), Version: Version, StorageVersion: Version, RaftTerm: v.Term, RaftIndex: v.Applied, RaftAppliedIndex: v.Applied,
		DbSize: store.Bytes(), DbSizeInUse: store.Bytes(), DbSizeQuota: s.store.Settings().Whole().Quota, IsLearner: !v.Named(v.SelfName).Voter,
	}
	if v.Quorum {
		answer.Leader = uint64(v.Leader)
	} else {
		answer.Errors = append(answer.Errors, rpctypes.ErrNoLeader.Error())
	}
	if err := s.store.Err(); err != nil {
		answer.Errors = append(answer.Errors, err.Error())
	}
	return answer, nil
}

// Alarm lists none: a full store takes writes again as soon as it has room.
func (s *Server) Alarm(_ context.Context, r *pb.AlarmRequest) (*pb.AlarmResponse, error) {
	if r.Action == pb.AlarmRequest_ACTIVATE {
		return nil, notServed("alarms")
	}
	return &pb.AlarmResponse{Header: s.header(s.store.Store().Revision)}, nil
}
