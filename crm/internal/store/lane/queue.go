package lane

import (
	"slices"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
)

// Limits of one member's queue.
const (
	batchBytes = 256 << 10 // or a single larger request
	batchOps   = 500

	maxWaiting      = 2 * kv.MaxSessions // of writes, and of what keeps or ends sessions
	maxWaitingBytes = 32 << 20

	rateWait  = time.Second           // how long a write waits for its rate
	ratePause = 10 * time.Millisecond // between two looks at writes that wait for their rate
	renewGap  = 50 * time.Millisecond // at least between two batches of nothing but keepalives

	// Timeout is how long a request waits for a batch, and a batch for the log.
	Timeout = 7 * time.Second
)

// Request is an operation on its way, with whoever waits for it.
type Request[C any] struct {
	Caller C
	Err    error // why it was refused

	cost    cost
	encoded []byte
	since   time.Time
}

// NewRequest prepares an operation for a queue.
func NewRequest[C any](op kv.Op, caller C) (*Request[C], error) {
	encoded, err := op.Encode()
	return &Request[C]{Caller: caller, cost: costOf(op), encoded: encoded}, err
}

// Queue gathers a member's requests into batches. The zero value is ready.
//
// Invariant: the caller sends one batch at a time, since the log may reorder what is sent again.
type Queue[C any] struct {
	waiting    []*Request[C]
	free, paid int // how many of them are exempt from the rates, and are not
	bytes      int
	rates      rates
	sent       time.Time
}

// Add queues a request, unless too many wait. Writers can not crowd out keepalives.
func (q *Queue[C]) Add(now time.Time, r *Request[C]) error {
	if r.cost.free && q.free >= maxWaiting || !r.cost.free && (q.paid >= maxWaiting || q.bytes >= maxWaitingBytes) {
		return status.Error(codes.ResourceExhausted, "too many requests are queued on this node: try again")
	}
	r.since = now
	q.waiting = append(q.waiting, r)
	q.count(r, 1)
	return nil
}

func (q *Queue[C]) count(r *Request[C], n int) {
	if q.bytes += n * len(r.encoded); r.cost.free {
		q.free += n
	} else {
		q.paid += n
	}
}

// Turn is what a queue has to do now.
type Turn[C any] struct {
	Batch   []byte        // nil: there is nothing to send
	Sent    []*Request[C] // in the order of its operations
	Refused []*Request[C] // they have had no effect
	Wait    time.Duration // without a batch: when to ask again even if nothing is added; 0 is never
}

// Next takes the next batch, once the last one has been answered.
func (q *Queue[C]) Next(now time.Time, c *settings.Coordination) (t Turn[C]) {
	if wait := q.sent.Add(renewGap).Sub(now); wait > 0 && len(q.waiting) > 0 && !slices.ContainsFunc(q.waiting, func(r *Request[C]) bool { return !r.cost.renews }) {
		return Turn[C]{Wait: wait}
	}
	var ops [][]byte
	bytes, full := 0, false
	q.waiting = slices.DeleteFunc(q.waiting, func(r *Request[C]) bool {
		full = full || len(ops) == batchOps || len(ops) > 0 && bytes+len(r.encoded) > batchBytes
		switch waited := now.Sub(r.since); {
		case waited >= Timeout:
			r.Err = status.Error(codes.Unavailable, "the request was not sent in time, and has had no effect")
		case full:
			return false
		case q.rates.pay(now, c, r.cost):
			ops, bytes, t.Sent = append(ops, r.encoded), bytes+len(r.encoded), append(t.Sent, r)
		case waited >= rateWait && r.cost.grows:
			r.Err = q.rates.refusal(now, c, r.cost)
		default:
			return false
		}
		if q.count(r, -1); r.Err != nil {
			t.Refused = append(t.Refused, r)
		}
		return true
	})
	if len(ops) > 0 {
		t.Batch, q.sent = kv.EncodeBatch(now.UnixMilli(), ops...), now
	} else if len(q.waiting) > 0 {
		t.Wait = ratePause
	}
	return t
}

// Charge counts another member's batch, so that the rates hold for the whole cluster.
func (q *Queue[C]) Charge(now time.Time, b kv.Batch, c *settings.Coordination) {
	for _, op := range b.Ops {
		q.rates.charge(now, c, costOf(op))
	}
}
