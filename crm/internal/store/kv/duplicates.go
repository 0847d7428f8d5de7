package kv

import (
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/pkg/v3/adt"
)

// written is a put or a deletion that may happen.
type written struct {
	Span
	put bool
}

// writeSet holds the writes of a part of a transaction. Only a large set has indexes.
type writeSet struct {
	list      []written
	all, puts adt.IntervalTree
}

const maxUnindexed = 128

// writesOf collects the writes of both branches. A key has one version in a revision, so it refuses
// a put of a key that another step of the same branch puts or deletes.
func writesOf(r *pb.TxnRequest) (both writeSet, err error) {
	for _, steps := range [][]*pb.RequestOp{r.Success, r.Failure} {
		var branch writeSet
		for _, step := range steps {
			var own writeSet
			if inner := step.GetRequestTxn(); inner != nil {
				if own, err = writesOf(inner); err != nil {
					return both, err
				}
			} else if span := spanOf(step); step.GetRequestRange() == nil && span.Has(span.Key) {
				own.list = []written{{span, step.GetRequestPut() != nil}}
			}
			small, large := bySize(own, branch)
			if slices.ContainsFunc(small.list, large.conflicts) {
				return both, rpctypes.ErrGRPCDuplicateKey
			}
			branch = union(small, large)
		}
		both = union(bySize(both, branch))
	}
	return both, nil
}

// bySize orders two sets. Iterating only over the smaller set keeps the cost nearly linear at any depth of nesting.
func bySize(a, b writeSet) (small, large writeSet) {
	if len(a.list) > len(b.list) {
		return b, a
	}
	return a, b
}

func (s writeSet) conflicts(a written) bool {
	switch {
	case s.all == nil:
		return slices.ContainsFunc(s.list, func(b written) bool { return a.put && b.Has(a.Key) || b.put && a.Has(b.Key) })
	case a.put:
		return s.all.Intersects(a.interval())
	}
	return s.puts.Intersects(a.interval())
}

// union reuses the memory of the large set.
func union(small, large writeSet) writeSet {
	if large.list = append(large.list, small.list...); len(large.list) <= maxUnindexed {
		return large
	}
	if large.all == nil {
		large.all, large.puts = adt.NewIntervalTree(), adt.NewIntervalTree()
	}
	for _, w := range large.list[large.all.Len():] {
		keys := w.interval()
		if large.all.Insert(keys, nil); w.put {
			large.puts.Insert(keys, nil)
		}
	}
	return large
}
