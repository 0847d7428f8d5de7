package kv

import (
	"bytes"
	"cmp"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

// readable says why a store can not be read at a revision; 0 and less is the present one.
func (s *Store) readable(revision int64) error {
	switch {
	case revision > s.Revision:
		return rpctypes.ErrGRPCFutureRev
	case revision > 0 && revision < s.Compacted:
		return rpctypes.ErrGRPCCompacted
	}
	return nil
}

// read answers one range of a transaction.
func (t *txn) read(r *pb.RangeRequest) *pb.RangeResponse {
	span, answer := Span{r.Key, r.RangeEnd}, &pb.RangeResponse{Header: t.header()}
	keys := t.s.Keys(span)
	if r.Revision > 0 {
		keys = t.s.keysAt(span, r.Revision)
	}
	order := orderOf(r)
	for k := range keys {
		answer.Count++
		// In the order of the keys, one beyond the limit shows that there are more.
		enough := order == nil && r.Limit > 0 && int64(len(answer.Kvs)) > r.Limit
		if !r.CountOnly && !enough && passes(k, r) {
			answer.Kvs = append(answer.Kvs, k)
		}
	}
	if order != nil {
		slices.SortStableFunc(answer.Kvs, order)
	}
	if r.Limit > 0 && int64(len(answer.Kvs)) > r.Limit {
		answer.Kvs, answer.More = answer.Kvs[:r.Limit], true
	}
	for i, k := range answer.Kvs {
		if r.KeysOnly {
			k = &Key{Key: k.Key, CreateRevision: k.CreateRevision, ModRevision: k.ModRevision, Version: k.Version, Lease: k.Lease}
		}
		if t.allowance -= Size(k); t.allowance < 0 {
			answer.Kvs, answer.More = slices.Clone(answer.Kvs[:i]), true
			break
		}
		answer.Kvs[i] = k
	}
	return answer
}

func passes(k *Key, r *pb.RangeRequest) bool {
	between := func(v, low, high int64) bool { return v >= low && (high == 0 || v <= high) }
	return between(k.ModRevision, r.MinModRevision, r.MaxModRevision) && between(k.CreateRevision, r.MinCreateRevision, r.MaxCreateRevision)
}

var sortTargets = map[pb.RangeRequest_SortTarget]func(a, b *Key) int{
	pb.RangeRequest_KEY:     func(a, b *Key) int { return bytes.Compare(a.Key, b.Key) },
	pb.RangeRequest_VERSION: func(a, b *Key) int { return cmp.Compare(a.Version, b.Version) },
	pb.RangeRequest_CREATE:  func(a, b *Key) int { return cmp.Compare(a.CreateRevision, b.CreateRevision) },
	pb.RangeRequest_MOD:     func(a, b *Key) int { return cmp.Compare(a.ModRevision, b.ModRevision) },
	pb.RangeRequest_VALUE:   func(a, b *Key) int { return bytes.Compare(a.Value, b.Value) },
}

// orderOf is the order that a request asks for; nil is that of the keys.
func orderOf(r *pb.RangeRequest) func(a, b *Key) int {
	order := sortTargets[r.SortTarget]
	switch {
	case r.SortOrder == pb.RangeRequest_DESCEND:
		return func(a, b *Key) int { return order(b, a) }
	case r.SortTarget == pb.RangeRequest_KEY:
		return nil
	}
	return order
}
