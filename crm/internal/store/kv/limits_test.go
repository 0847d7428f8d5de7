package kv

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"

	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/store/share"
)

func TestDuplicatesInLargeTransactions(t *testing.T) {
	c, inner := &settings.Coordination{Capacity: settings.Capacity{MaxTxnOps: 6000}}, &pb.TxnRequest{}
	for i := range 5000 {
		inner.Success = append(inner.Success, put(fmt.Sprint("k", i), "").Txn.Success...)
	}
	inner.Failure = del(Prefix("k")).Txn.Success
	for op, want := range map[*Op]error{
		new(put("other", "")): nil, new(del(Prefix("kx"))): nil,
		new(put("kx", "")): rpctypes.ErrGRPCDuplicateKey, new(del(Prefix("k4999"))): rpctypes.ErrGRPCDuplicateKey,
	} {
		op.Txn.Success = append(op.Txn.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestTxn{RequestTxn: inner}})
		if err := Check(op.Txn, c); !errors.Is(err, want) {
			t.Errorf("%v: got %v, want %v", op.Txn.Success[0], err, want)
		}
	}
}

func TestATenantLeavesRoomForOthersAndForLocks(t *testing.T) {
	b := newBench(t, settings.Coordination{Limits: settings.Limits{Quota: 100_000}, Capacity: settings.Capacity{MaxLeases: 10}, Spaces: []settings.Space{{Prefix: "a/"}}})
	grant := func(id int64, user string) Op {
		return Op{Grant: &Session{ID: id, Holder: share.Holder{Kind: share.User, Name: user}}}
	}
	for id := range int64(9) {
		b.do(grant(id+1, "greedy"))
		b.do(put(fmt.Sprint("a/", id), strings.Repeat(".", 9837)))
	}
	snapshot, _ := b.AppendSnapshot(nil)
	b.Store, _ = Restore(snapshot)
	b.refuses(grant(10, "greedy"), codes.ResourceExhausted)
	b.refuses(put("a/more", ""), codes.ResourceExhausted)
	b.do(grant(10, "modest"))
	b.do(put("b", ""))
	b.refuses(grant(11, "late"), codes.ResourceExhausted)
	b.do(Op{Grant: &Session{ID: 11, Guard: &Guard{Lock: "x", Node: "n1"}}})
	if leases, bytes := b.LeaseUsage(b.settings), b.QuotaUsage(b.settings); leases.Holder.Name != "greedy" || bytes.Holder.Name != "a/" {
		t.Errorf("the largest holders are %v and %v", leases, bytes)
	}
	b.do(Op{Revoke: 1})
	b.do(grant(12, "late"))
}

func TestResumingAfterManyTrimmedDeletions(t *testing.T) {
	b := newBench(t, settings.Coordination{Limits: settings.Limits{Quota: 4 << 10}})
	busy := func(i int) Span { return Span{Key: fmt.Append(nil, "/busy/", i)} }
	for i := range 2 * maxDeletedRanges {
		b.do(put(string(busy(i).Key), ""))
		b.do(del(busy(i)))
	}
	for i := range 2 * maxDeletedRanges {
		if deleted := int64(2*i + 3); b.Resume(busy(i), deleted) != deleted {
			t.Fatalf("a watch skips the deletion at revision %d", deleted)
		}
	}
	b.do(Op{Compact: new(int64(5))})
	b.refuses(Op{Compact: new(int64(5))}, codes.OutOfRange)
	if before, after := b.Resume(Prefix("/quiet"), 4), b.Resume(Prefix("/quiet"), 5); before != 4 || after != b.Revision+1 {
		t.Errorf("watches from before and after the compaction resume at %d and %d", before, after)
	}
}

type releasedLimits struct{ around }

func (releasedLimits) Format() uint64 { return 9 }

func TestFormat9KeepsItsLimits(t *testing.T) {
	b := newBench(t, settings.Coordination{})
	old := releasedLimits{around{b}}
	s, results := b.Apply(Batch{Ops: []Op{{Grant: &Session{ID: 1, TTL: MaxTTL + 1}}, put("a", ""), put("a", "")}}, old, true)
	s, _ = s.Apply(Batch{At: keepTime.Milliseconds() + 1}, old, true)
	if snapshot, _ := s.AppendSnapshot(nil); results[0].Err == nil || s.Compacted != 3 || strings.Contains(string(snapshot), "trimmed") {
		t.Errorf("the grant returns %v, and the snapshot is %q", results[0].Err, snapshot)
	}
}

func TestWatchesSurviveAnotherTenantsWrites(t *testing.T) {
	b := newBench(t, settings.Coordination{Limits: settings.Limits{Quota: 4 << 10}})
	all, running, quiet := NewWatches(b.Store), &Watch{Span: Prefix("a/"), Wake: func() {}}, &Watch{Span: Prefix("b/"), Wake: func() {}}
	all.Add(running)
	all.Add(quiet)
	all.Next(quiet)
	ops := []Op{put("a/key", "")}
	for range 20 {
		ops = append(ops, put("busy", strings.Repeat(".", 1<<10)))
	}
	for range 3 {
		b.Store, _ = b.Apply(Batch{At: b.now, Ops: ops}, around{b}, false)
		all.Advance(b.Store)
		if news := all.Next(running); len(news.Events) != 1 {
			t.Fatalf("the running watch gets %+v", news)
		}
	}
	b.do(put("b/key", ""))
	all.Advance(b.Store)
	if news := all.Next(quiet); len(news.Events) != 1 || b.Compacted < b.Revision-10 {
		t.Errorf("the quiet watch gets %+v, and the history begins at %d", news, b.Compacted)
	}
}
