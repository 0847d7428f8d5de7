package kv

import (
	"bytes"
	"cmp"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// txn is a transaction under way. It is judged whole on the store before it, and then carried out,
// which can not fail.
type txn struct {
	s       *Store
	at      int64
	answers bool

	revision  int64  // that its writes get
	branches  []bool // whether each transaction within it succeeds, in the order in which they begin
	growth    growth
	allowance int64 // bytes that its reads may still return
}

// Read answers a transaction that passes [Check] and has no [Writes].
func (s *Store) Read(r *pb.TxnRequest) (*pb.TxnResponse, error) { return s.write(r, 0, true) }

func (s *Store) write(r *pb.TxnRequest, at int64, answers bool) (*pb.TxnResponse, error) {
	// Many ranges over a full store would take many times its memory. One always fits, also at a past revision.
	t := &txn{s: s, at: at, answers: answers, revision: s.Revision + 1, allowance: 2*s.bytes + s.past.bytes() + 16*MaxRequest}
	if err := t.judge(r); err != nil {
		return nil, err
	}
	if err := s.admitGrowth(t.growth); err != nil {
		return nil, err
	}
	answer := t.run(r)
	if !answers {
		return nil, nil
	}
	answer.Header = t.header()
	return answer, nil
}

func (t *txn) header() *pb.ResponseHeader { return &pb.ResponseHeader{Revision: t.s.Revision} }

func branch(r *pb.TxnRequest, succeeded bool) []*pb.RequestOp {
	if succeeded {
		return r.Success
	}
	return r.Failure
}

// judge chooses the branches and checks their steps.
func (t *txn) judge(r *pb.TxnRequest) (err error) {
	succeeded := !slices.ContainsFunc(r.Compare, func(c *pb.Compare) bool { return !t.s.holds(c) })
	t.branches = append(t.branches, succeeded)
	for _, step := range branch(r, succeeded) {
		switch step := step.Request.(type) {
		case *pb.RequestOp_RequestRange:
			err = t.s.readable(step.RequestRange.Revision)
		case *pb.RequestOp_RequestPut:
			err = t.judgePut(step.RequestPut)
		case *pb.RequestOp_RequestTxn:
			err = t.judge(step.RequestTxn)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (t *txn) judgePut(r *pb.PutRequest) error {
	prev := t.s.Get(r.Key)
	switch {
	case prev == nil && (r.IgnoreValue || r.IgnoreLease):
		return rpctypes.ErrGRPCKeyNotFound
	case r.Lease != 0 && t.s.Session(r.Lease) == nil:
		return rpctypes.ErrGRPCLeaseNotFound
	case t.s.guarded(prev.GetLease()) || t.s.guarded(r.Lease):
		return status.Error(codes.FailedPrecondition, "the key or lease belongs to a guarded lock, which only 'crm lock' can change")
	}
	t.growth.add(t.s, r.Key, Size(t.version(r, prev))-Size(prev))
	return nil
}

// holds compares all keys of a span. A missing key has no value, and zero for all numbers.
func (s *Store) holds(c *pb.Compare) bool {
	found := false
	for k := range s.Keys(Span{c.Key, c.RangeEnd}) {
		if found = true; !compares(k, c) {
			return false
		}
	}
	return found || c.Target != pb.Compare_VALUE && compares(&Key{}, c)
}

func compares(k *Key, c *pb.Compare) bool {
	var sign int
	switch c.Target {
	case pb.Compare_VALUE:
		sign = bytes.Compare(k.Value, c.GetValue())
	case pb.Compare_VERSION:
		sign = cmp.Compare(k.Version, c.GetVersion())
	case pb.Compare_CREATE:
		sign = cmp.Compare(k.CreateRevision, c.GetCreateRevision())
	case pb.Compare_MOD:
		sign = cmp.Compare(k.ModRevision, c.GetModRevision())
	case pb.Compare_LEASE:
		sign = cmp.Compare(k.Lease, c.GetLease())
	}
	switch c.Result {
	case pb.Compare_GREATER:
		return sign > 0
	case pb.Compare_LESS:
		return sign < 0
	case pb.Compare_NOT_EQUAL:
		return sign != 0
	}
	return sign == 0
}

func (t *txn) run(r *pb.TxnRequest) *pb.TxnResponse {
	answer := &pb.TxnResponse{Header: &pb.ResponseHeader{}, Succeeded: t.branches[0]}
	t.branches = t.branches[1:]
	for _, step := range branch(r, answer.Succeeded) {
		done := &pb.ResponseOp{}
		switch step := step.Request.(type) {
		case *pb.RequestOp_RequestRange:
			if t.answers {
				done.Response = &pb.ResponseOp_ResponseRange{ResponseRange: t.read(step.RequestRange)}
			}
		case *pb.RequestOp_RequestPut:
			done.Response = &pb.ResponseOp_ResponsePut{ResponsePut: t.put(step.RequestPut)}
		case *pb.RequestOp_RequestDeleteRange:
			done.Response = &pb.ResponseOp_ResponseDeleteRange{ResponseDeleteRange: t.delete(step.RequestDeleteRange)}
		case *pb.RequestOp_RequestTxn:
			done.Response = &pb.ResponseOp_ResponseTxn{ResponseTxn: t.run(step.RequestTxn)}
		}
		answer.Responses = append(answer.Responses, done)
	}
	return answer
}

// version is what a put makes of a key.
func (t *txn) version(r *pb.PutRequest, prev *Key) *Key {
	k := &Key{Key: r.Key, Value: r.Value, Lease: r.Lease, CreateRevision: t.revision, ModRevision: t.revision, Version: 1}
	if prev == nil {
		return k
	}
	k.Key, k.CreateRevision, k.Version = prev.Key, prev.CreateRevision, prev.Version+1
	if r.IgnoreValue {
		k.Value = prev.Value
	}
	if r.IgnoreLease {
		k.Lease = prev.Lease
	}
	return k
}

func (t *txn) put(r *pb.PutRequest) *pb.PutResponse {
	prev := t.s.record(t.version(r, t.s.Get(r.Key)), t.at)
	t.s.Revision = t.revision
	if !r.PrevKv {
		prev = nil
	}
	return &pb.PutResponse{Header: t.header(), PrevKv: prev}
}

// delete passes over the keys of guarded locks, so that it can free none.
func (t *txn) delete(r *pb.DeleteRangeRequest) *pb.DeleteRangeResponse {
	doomed := slices.DeleteFunc(slices.Collect(t.s.Keys(Span{r.Key, r.RangeEnd})), func(k *Key) bool { return t.s.guarded(k.Lease) })
	t.s.erase(doomed, t.revision, t.at)
	answer := &pb.DeleteRangeResponse{Header: t.header(), Deleted: int64(len(doomed))}
	if r.PrevKv {
		answer.PrevKvs = doomed
	}
	return answer
}

// erase deletes keys in one revision.
func (s *Store) erase(keys []*Key, revision, at int64) {
	for _, k := range keys {
		s.record(&Key{Key: k.Key, ModRevision: revision}, at)
		s.Revision = revision
	}
}
