package lane

import (
	"fmt"
	"math"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
	"github.com/holdfast-ha/holdfast/internal/bytesize"
)

// cost is what an operation counts for the rates.
type cost struct {
	free          bool   // it keeps a session, ends a silent one, or takes or frees a guarded lock, which no writer may delay
	renews        bool   // it is a keepalive
	grows         bool   // it may add something; others wait for their turn and are not refused
	key           []byte // the first that it writes, whose space pays
	writes, bytes int
}

func costOf(op kv.Op) cost {
	if len(op.Tree) > 0 {
		return costOfTree(op.Tree)
	}
	if op.Txn == nil {
		grants := op.Grant != nil && op.Grant.Guard == nil
		return cost{free: !grants && op.Compact == nil && op.Auth == nil && op.Revoke == 0, renews: op.Renew != 0, grows: grants, writes: 1}
	}
	c := cost{writes: 1, bytes: proto.Size(op.Txn)}
	for step, span := range kv.Steps(op.Txn) {
		if c.key == nil && step.GetRequestRange() == nil {
			c.key = span.Key
		}
		c.grows = c.grows || step.GetRequestPut() != nil
	}
	return c
}

// costOfTree never says that something grows: ZooKeeper's protocol has no word for a rate, so its clients wait.
func costOfTree(ops znode.Ops) (c cost) {
	for i := range ops {
		if kind := ops[i].Kind; kind == znode.Open || kind == znode.Write {
			c.writes, c.bytes = c.writes+1, c.bytes+ops[i].Size()
		}
	}
	c.free, c.renews = c.writes == 0, ops[0].Kind == znode.Renew || ops[0].Kind == znode.Attach
	return c
}

// rates are token buckets for the whole store, under the empty prefix, and for each space. A bucket
// holds a second's worth. It is spent while anything is in it, so a request above the rate passes too.
type rates struct{ buckets map[string]*bucket }

// bucket is the use of one rate.
//
// A member that writes without a pause is always the first to see room again. So while others
// write, this member has a share of its own. They are charged for it, and slow down.
type bucket struct {
	level
	share   level
	at      time.Time
	charged time.Time // with another member's writes, for the last time
}

// shares is how many of them make a rate. With more members that all write, the cluster may exceed it.
const shares = 10

// level counts in seconds: how much of a rate is used up.
type level struct{ writes, bytes float64 }

// maxDebt bounds the seconds that other members' writes can make this one wait: a member that
// catches up sees hours of them at once.
const maxDebt = 0.5

func (r *rates) bucket(now time.Time, prefix string) *bucket {
	b := r.buckets[prefix]
	if b == nil {
		if r.buckets == nil || len(r.buckets) > 2*settings.MaxSpaces { // most are of spaces that are gone
			r.buckets = map[string]*bucket{}
		}
		b = &bucket{at: now}
		r.buckets[prefix] = b
	}
	passed := max(0, now.Sub(b.at).Seconds())
	b.level, b.share, b.at = b.level.after(passed), b.share.after(passed), now
	return b
}

func (l level) after(seconds float64) level {
	return level{max(0, l.writes-seconds), max(0, l.bytes-seconds)}
}

func (l level) usedUp() bool { return l.writes >= 1 || l.bytes >= 1 }

func (b *bucket) empty() bool {
	return b.usedUp() && (b.share.usedUp() || b.at.Sub(b.charged) > time.Second)
}

func (l *level) spend(rate settings.Limits, c cost, times, most float64) {
	if rate.WritesPerSecond > 0 {
		l.writes = max(l.writes, min(most, l.writes+times*float64(c.writes)/float64(rate.WritesPerSecond)))
	}
	if rate.BytesPerSecond > 0 {
		l.bytes = max(l.bytes, min(most, l.bytes+times*float64(c.bytes)/float64(rate.BytesPerSecond)))
	}
}

// payers yields the buckets that an operation is charged to, the narrower one first.
func (r *rates) payers(now time.Time, s *settings.Coordination, c cost) func(yield func(*bucket, settings.Space) bool) {
	return func(yield func(*bucket, settings.Space) bool) {
		if i := s.SpaceOf(c.key); c.free || i >= 0 && !yield(r.bucket(now, s.Spaces[i].Prefix), s.Spaces[i]) {
			return
		}
		yield(r.bucket(now, ""), settings.Space{Limits: s.Whole()})
	}
}

// pay charges one of this member's operations, or says that it has to wait.
func (r *rates) pay(now time.Time, s *settings.Coordination, c cost) bool {
	for b := range r.payers(now, s, c) {
		if b.empty() {
			return false
		}
	}
	for b, space := range r.payers(now, s, c) {
		if b.usedUp() {
			b.share.spend(space.Limits, c, shares, math.Inf(1))
		}
		b.spend(space.Limits, c, 1, math.Inf(1))
	}
	return true
}

func (r *rates) charge(now time.Time, s *settings.Coordination, c cost) {
	for b, space := range r.payers(now, s, c) {
		b.charged = now
		b.spend(space.Limits, c, 1, 1+maxDebt)
	}
}

// refusal names the rate for which an operation has waited in vain.
func (r *rates) refusal(now time.Time, s *settings.Coordination, c cost) error {
	for b, space := range r.payers(now, s, c) {
		what, rate := "the store", fmt.Sprintf("%d writes", space.WritesPerSecond)
		if space.Prefix != "" {
			what = fmt.Sprintf("the space %q", space.Prefix)
		}
		if b.bytes >= 1 {
			rate = bytesize.Text(space.BytesPerSecond)
		}
		if b.empty() {
			return status.Errorf(codes.ResourceExhausted, "%s is limited to %s per second: write more slowly, or raise the configured rate", what, rate)
		}
	}
	return status.Error(codes.ResourceExhausted, "too many writes")
}
