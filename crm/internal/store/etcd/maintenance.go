package etcd

import (
	"context"
	"fmt"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/lane"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/store/share"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// moveInterval keeps clients from moving the leader so often that the cluster manager makes no progress.
const moveInterval = 5 * time.Second

// Status describes this node.
func (s *Server) Status(context.Context, *pb.StatusRequest) (*pb.StatusResponse, error) {
	v, store := s.store.Log.View(), s.store.Store()
	answer := &pb.StatusResponse{
		Header: s.header(store.Revision), Version: Version, StorageVersion: Version, RaftTerm: v.Term, RaftIndex: v.Applied, RaftAppliedIndex: v.Applied,
		DbSize: databaseSize(store), DbSizeInUse: databaseSize(store), DbSizeQuota: s.store.Settings().Whole().Quota, IsLearner: !v.Named(v.SelfName).Voter,
		DowngradeInfo: &pb.DowngradeInfo{},
	}
	if v.Quorum {
		answer.Leader = uint64(v.Leader)
	} else {
		answer.Errors = append(answer.Errors, rpctypes.ErrNoLeader.Error())
	}
	for _, a := range s.alarms() {
		answer.Errors = append(answer.Errors, fmt.Sprintf("memberID:%d alarm:%s ", a.MemberID, a.Alarm))
	}
	if err := s.store.Err(); err != nil {
		answer.Errors = append(answer.Errors, err.Error())
	}
	return answer, nil
}

// databaseSize is never zero, because etcdctl and monitoring scripts divide by it.
func databaseSize(store *kv.Store) int64 { return max(1, store.Bytes()) }

// alarms lists the active alarms according to this node's copy of the store.
func (s *Server) alarms() (all []*pb.AlarmMember) {
	self, store := uint64(s.store.Log.View().Self), s.store.Store()
	full := store.RaisedAlarms()
	if !slices.Contains(full, self) && (store.Full(s.store.Settings()) || s.store.CheckDisks() != nil) {
		full = append(full, self)
	}
	for _, id := range full {
		all = append(all, &pb.AlarmMember{MemberID: id, Alarm: pb.AlarmType_NOSPACE})
	}
	if s.store.Err() != nil {
		all = append(all, &pb.AlarmMember{MemberID: self, Alarm: pb.AlarmType_CORRUPT})
	}
	return all
}

// Alarm lists, raises or disarms alarms, and returns those that the request applied to.
func (s *Server) Alarm(ctx context.Context, r *pb.AlarmRequest) (*pb.AlarmResponse, error) {
	if _, err := s.store.Latest(ctx); err != nil && s.store.Err() == nil { // a broken copy is listed as an alarm
		return nil, err
	}
	alarms := slices.DeleteFunc(s.alarms(), func(a *pb.AlarmMember) bool { return r.Alarm != pb.AlarmType_NONE && a.Alarm != r.Alarm })
	if r.Action != pb.AlarmRequest_GET {
		if err := s.changeAlarm(ctx, r); err != nil {
			return nil, err
		}
		changed := r.Alarm == pb.AlarmType_NOSPACE && (r.Action == pb.AlarmRequest_ACTIVATE || len(s.alarms()) < len(alarms))
		if alarms = nil; changed {
			alarms = []*pb.AlarmMember{{MemberID: r.MemberID, Alarm: r.Alarm}}
		}
	}
	return &pb.AlarmResponse{Header: s.header(s.store.Store().Revision), Alarms: alarms}, nil
}

func (s *Server) changeAlarm(ctx context.Context, r *pb.AlarmRequest) error {
	raise, extended := r.Action == pb.AlarmRequest_ACTIVATE, s.store.Log.View().Format >= settings.ExtendedFormat
	switch {
	case r.Alarm == pb.AlarmType_NOSPACE && extended:
		what := "disarmed the store's NOSPACE alarm"
		if raise {
			what = "raised the store's NOSPACE alarm"
		}
		return s.audited(ctx, what, func() error {
			return s.propose(ctx, kv.Op{Alarm: &kv.Alarm{Member: r.MemberID, Raise: raise}}, isRoot)(ctx).Err
		})
	case !raise || r.Alarm == pb.AlarmType_NONE:
		return s.store.Err()
	case !extended:
		return status.Error(codes.FailedPrecondition, "clients cannot raise alarms until all members are upgraded")
	}
	return status.Error(codes.Unimplemented, "clients can raise only the NOSPACE alarm; 'crm status' reports a damaged store")
}

// Defragment has nothing to do, because deleting a key frees its space.
func (s *Server) Defragment(context.Context, *pb.DefragmentRequest) (*pb.DefragmentResponse, error) {
	return &pb.DefragmentResponse{Header: s.header(s.store.Store().Revision)}, s.store.Err()
}

// Hash returns the checksum of this node's current keys.
func (s *Server) Hash(ctx context.Context, _ *pb.HashRequest) (*pb.HashResponse, error) {
	answer, err := s.HashKV(ctx, &pb.HashKVRequest{})
	return &pb.HashResponse{Header: answer.GetHeader(), Hash: answer.GetHash()}, err
}

// HashKV returns the checksum of this node's keys at a revision.
func (s *Server) HashKV(ctx context.Context, r *pb.HashKVRequest) (*pb.HashKVResponse, error) {
	if err := s.store.Err(); err != nil {
		return nil, err
	}
	store, revision := s.store.Store(), r.Revision
	if revision <= 0 {
		revision = store.Revision
	}
	var sum uint32
	var err error
	if err := s.scans.run(ctx, share.Holder{Kind: share.OtherKeys}, func() { sum, err = store.Hash(revision) }); err != nil {
		return nil, err
	}
	return &pb.HashKVResponse{Header: s.header(store.Revision), Hash: sum, HashRevision: revision, CompactRevision: store.Compacted}, err
}

// leaderMover is a log that can transfer its leadership.
type leaderMover interface {
	TransferLeadershipTo(context.Context, core.ID) error
}

// MoveLeader makes another voter the leader. As in etcd, only the leader accepts the request.
func (s *Server) MoveLeader(ctx context.Context, r *pb.MoveLeaderRequest) (*pb.MoveLeaderResponse, error) {
	v, answer := s.store.Log.View(), &pb.MoveLeaderResponse{Header: s.header(s.store.Store().Revision)}
	log, canMove := s.store.Log.(leaderMover)
	switch {
	case !v.Leading:
		return nil, rpctypes.ErrGRPCNotLeader
	case r.TargetID == uint64(v.Self):
		return answer, nil
	case !canMove || !slices.ContainsFunc(v.Members, func(m core.MemberView) bool { return uint64(m.ID) == r.TargetID && m.Voter && !m.Witness }):
		return nil, rpctypes.ErrGRPCBadLeaderTransferee
	case !s.leaderMoves.pass(moveInterval):
		return nil, rpctypes.ErrGRPCRequestTooManyRequests
	}
	ctx, cancel := context.WithTimeout(ctx, lane.Timeout)
	defer cancel()
	move := func() error { return log.TransferLeadershipTo(ctx, core.ID(r.TargetID)) }
	if err := s.audited(ctx, fmt.Sprintf("moved the leader to etcd member %x", r.TargetID), move); err != nil {
		return nil, status.Errorf(codes.FailedPrecondition, "cannot move the leader: %v", err)
	}
	if uint64(s.store.Log.View().Leader) != r.TargetID {
		return nil, rpctypes.ErrGRPCLeaderChanged
	}
	return answer, nil
}
