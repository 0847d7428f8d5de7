package etcd

import (
	"context"
	"fmt"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/internal/store/auth"
	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/internal/notify"
)

// A lock or an election is a queue of keys named NAME/LEASE, ordered by create revision. Clients that implement
// locks themselves use the same keys. A caller's reads and writes pass through [Server.Txn], which checks permissions.

// implicitLeaseTTL is the lifetime in seconds of the lease that is granted for a request without a lease.
const implicitLeaseTTL = 60

// contender is one key in a queue.
type contender struct {
	queue          kv.Span
	key            []byte
	lease, created int64
	mayHold        bool // the key is from an earlier call, which may have acquired the lock
}

// permitted reports whether a contender may keep waiting.
func (c contender) permitted(a access) bool {
	return mayRead(c.queue)(a) && a.May(auth.Write, c.key, nil)
}

func queueNamed(name []byte) kv.Span { return kv.Prefix(string(name) + "/") }

// headOf reads the oldest key of a queue.
func headOf(queue kv.Span) *pb.RangeRequest {
	return &pb.RangeRequest{Key: queue.Key, RangeEnd: queue.End, SortTarget: pb.RangeRequest_CREATE, SortOrder: pb.RangeRequest_ASCEND, Limit: 1}
}

// ifCreatedAt makes a transaction conditional on the create revision of a key, which is 0 for a missing key.
func ifCreatedAt(key []byte, revision int64, txn *pb.TxnRequest) *pb.TxnRequest {
	txn.Compare = []*pb.Compare{{Key: key, Target: pb.Compare_CREATE, TargetUnion: &pb.Compare_CreateRevision{CreateRevision: revision}}}
	return txn
}

// leaseOrImplicit returns the given lease, or a new lease in place of 0.
func (s *Server) leaseOrImplicit(ctx context.Context, lease int64) (int64, error) {
	if lease != 0 {
		return lease, nil
	}
	granted, err := s.LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: implicitLeaseTTL})
	return granted.GetID(), err
}

// enqueue creates a contender's key. If the key exists, it keeps its position and is returned in the first response.
func (s *Server) enqueue(ctx context.Context, name, value []byte, lease int64) (c contender, answer *pb.TxnResponse, err error) {
	c.queue = queueNamed(name)
	if _, err = s.authorize(ctx, mayRead(c.queue)); err != nil {
		return c, nil, err
	}
	if c.lease, err = s.leaseOrImplicit(ctx, lease); err != nil {
		return c, nil, err
	}
	c.key = fmt.Appendf(nil, "%s%x", c.queue.Key, c.lease)
	txn := ifCreatedAt(c.key, 0, kv.Single(&pb.PutRequest{Key: c.key, Value: value, Lease: c.lease}))
	txn.Failure = kv.Single(&pb.RangeRequest{Key: c.key}).Success
	// A canceled call needs the outcome too, so that it can remove its key.
	if answer, err = s.Txn(context.WithoutCancel(ctx), txn); err != nil {
		return c, nil, err
	}
	c.created = answer.Header.Revision
	for _, existing := range answer.Responses[0].GetResponseRange().GetKvs() {
		c.created, c.mayHold = existing.CreateRevision, true
	}
	return c, answer, nil
}

// dequeue deletes a contender's key, unless the key has been created again since.
func (s *Server) dequeue(ctx context.Context, key []byte, created int64) (*pb.TxnResponse, error) {
	return s.Txn(ctx, ifCreatedAt(key, created, kv.Single(&pb.DeleteRangeRequest{Key: key})))
}

// awaitTurn waits until no older key remains. The response has succeeded if the contender's own key still exists.
// Each contender watches only its predecessor, so a release wakes one call.
func (s *Server) awaitTurn(ctx context.Context, c contender) (*pb.TxnResponse, error) {
	predecessor := headOf(c.queue)
	predecessor.SortOrder, predecessor.MaxCreateRevision, predecessor.KeysOnly = pb.RangeRequest_DESCEND, c.created-1, true
	txn := ifCreatedAt(c.key, c.created, kv.Single(predecessor))
	txn.Failure = txn.Success
	// This node has applied the contender's key, so the first read sees all older keys without a read barrier.
	for predecessor.Serializable = true; ; predecessor.Serializable = false {
		answer, err := s.Txn(ctx, txn)
		if err == nil {
			older := answer.Responses[0].GetResponseRange().Kvs
			if len(older) == 0 {
				return answer, nil
			}
			c.mayHold = false
			deletion := &kv.Watch{Span: kv.Span{Key: older[0].Key}, From: answer.Header.Revision + 1, NoPuts: true}
			err = s.watchUntil(ctx, deletion, c.permitted, func(*mvccpb.Event) bool { return true })
		}
		if err != nil && !c.mayHold {
			// The caller may have lost its permission, so the server removes the key. If that fails, the key expires with its lease.
			s.store.Do(context.WithoutCancel(ctx), kv.Op{Txn: ifCreatedAt(c.key, c.created, kv.Single(&pb.DeleteRangeRequest{Key: c.key}))})
		}
		if err != nil {
			return nil, err
		}
	}
}

// addWaiter registers the watch of a waiting call, which counts towards the caller's share of watches.
func (s *Server) addWaiter(ctx context.Context, w *kv.Watch) error {
	a, err := s.authorize(ctx, mayRead(w.Span))
	if err != nil {
		return err
	}
	w.Holder = s.holderAt(a.holder(ctx), w.Span.Key)
	limit := s.store.Settings().WatchLimit()
	s.store.Watches(func(all *kv.Watches) {
		if usage := all.Held().Of(w.Holder, limit); usage.Fits(w.Weight()) {
			all.Add(w)
		} else {
			err = status.Errorf(codes.ResourceExhausted, "the limit of %d watches and waiting calls for %s on this node is reached: raise max-watches", usage.Allowed(), w.Holder)
		}
	})
	return err
}

// watchUntil passes events to done until it returns true. It also returns nil if events were lost to a compaction.
func (s *Server) watchUntil(ctx context.Context, w *kv.Watch, permitted rule, done func(*mvccpb.Event) bool) error {
	woken := make(chan struct{}, 1)
	w.Wake = func() {
		notify.Send(woken)
	}
	if err := s.addWaiter(ctx, w); err != nil {
		return err
	}
	defer s.store.Watches(func(all *kv.Watches) { all.Remove(w) })
	defer s.holdToken(ctx)()
	leader, checkLeader := s.leaderChecks(ctx)
	for {
		var news kv.News
		s.store.Watches(func(all *kv.Watches) { news = all.Next(w) })
		if _, err := s.enforce(ctx, s.store.Store(), false, permitted); err != nil { // a revocation wakes all watches
			return err
		}
		if news.Compacted != 0 || slices.ContainsFunc(news.Events, done) {
			return nil
		}
		if news.More {
			w.Wake()
		}
		select {
		case <-woken:
		case <-leader:
			if err := checkLeader(); err != nil {
				return err
			}
		case <-ctx.Done():
			return status.FromContextError(ctx.Err()).Err()
		}
	}
}
