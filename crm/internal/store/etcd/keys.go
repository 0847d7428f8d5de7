package etcd

import (
	"cmp"
	"context"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
)

// Txn carries out a transaction. One without writes does not enter the log.
func (s *Server) Txn(ctx context.Context, r *pb.TxnRequest) (answer *pb.TxnResponse, err error) {
	if err := kv.Check(r, s.store.Settings()); err != nil {
		return nil, err
	}
	if kv.Writes(r) {
		result := s.propose(ctx, kv.Op{Txn: r}, mayRun(r))(ctx)
		answer, err = result.Txn, result.Err
	} else {
		answer, err = s.read(ctx, r)
	}
	if err != nil {
		return nil, err
	}
	answer.Header = s.header(answer.Header.Revision)
	return answer, nil
}

func (s *Server) read(ctx context.Context, r *pb.TxnRequest) (*pb.TxnResponse, error) {
	authorize := s.latest
	if serializable(r) {
		authorize = s.authorize
	}
	a, err := authorize(ctx, mayRun(r))
	if err = cmp.Or(s.store.Err(), err); err != nil {
		return nil, err
	}
	start := firstRange(r)
	if start == nil {
		return a.store.Read(r)
	}
	var answer *pb.TxnResponse
	if err := s.scans.run(ctx, s.holderAt(a.holder(ctx), start), func() { answer, err = a.store.Read(r) }); err != nil {
		return nil, err
	}
	return answer, err
}

// firstRange returns the start of the first key range in a transaction, or nil if it uses only single keys.
func firstRange(r *pb.TxnRequest) []byte {
	for span := range kv.Spans(r) {
		if len(span.End) > 0 {
			return span.Key
		}
	}
	return nil
}

// serializable says whether a reader has asked for this node's copy, however old.
func serializable(r *pb.TxnRequest) (asked bool) {
	for step := range kv.Steps(r) {
		if asked = step.GetRequestRange().GetSerializable(); !asked {
			return false
		}
	}
	return asked
}

// Range reads keys.
func (s *Server) Range(ctx context.Context, r *pb.RangeRequest) (*pb.RangeResponse, error) {
	all, err := s.Txn(ctx, kv.Single(r))
	if err != nil {
		return nil, err
	}
	answer := all.Responses[0].GetResponseRange()
	answer.Header = all.Header
	return answer, nil
}

// Put writes a key.
func (s *Server) Put(ctx context.Context, r *pb.PutRequest) (*pb.PutResponse, error) {
	all, err := s.Txn(ctx, kv.Single(r))
	if err != nil {
		return nil, err
	}
	answer := all.Responses[0].GetResponsePut()
	answer.Header = all.Header
	return answer, nil
}

// DeleteRange deletes keys.
func (s *Server) DeleteRange(ctx context.Context, r *pb.DeleteRangeRequest) (*pb.DeleteRangeResponse, error) {
	all, err := s.Txn(ctx, kv.Single(r))
	if err != nil {
		return nil, err
	}
	answer := all.Responses[0].GetResponseDeleteRange()
	answer.Header = all.Header
	return answer, nil
}

// Compact drops history. All clients share the history, so this needs the root role.
func (s *Server) Compact(ctx context.Context, r *pb.CompactionRequest) (*pb.CompactionResponse, error) {
	result := s.propose(ctx, kv.Op{Compact: &r.Revision}, isRoot)(ctx)
	if result.Err != nil {
		return nil, result.Err
	}
	s.Audit.Note(s.author(ctx), "compacted the history of the store's keys") // too frequent for the cluster's history
	return &pb.CompactionResponse{Header: s.header(result.Revision)}, nil
}
