package lane

import (
	"cmp"
	"slices"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/settings"
	"github.com/holdfast-ha/holdfast/crm/internal/store/share"
)

// Limits of one member's queue.
const (
	batchBytes = 256 << 10 // or a single larger request
	batchOps   = 500

	// The servers stop reading from busy clients long before maxWaiting. It bounds the requests that clients have abandoned.
	maxWaiting  = 256 << 20 // bytes of writes, and separately of requests that renew or expire sessions
	requestCost = 1 << 10   // bytes added for each request

	rateWait  = time.Second           // how long a write waits for its rate
	ratePause = 10 * time.Millisecond // between two looks at writes that wait for their rate
	renewGap  = 50 * time.Millisecond // at least between two batches of nothing but keepalives

	// Timeout is how long a request waits for a batch, and a batch for the log.
	Timeout = 7 * time.Second
)

// Request is an operation on its way, with whoever waits for it.
type Request[C any] struct {
	Caller C
	Holder share.Holder // set it before [Queue.Add]
	Err    error        // why it was refused

	cost    cost
	encoded []byte
	access  bool // it changes users or roles
	since   time.Time
	next    *Request[C] // in its flow
}

// NewRequest prepares an operation for a queue.
func NewRequest[C any](op kv.Op, caller C) (*Request[C], error) {
	encoded, err := op.Encode()
	var holder share.Holder
	switch {
	case len(op.Tree) > 0:
		holder.Kind = share.ZooKeeper
	case op.Expire != nil: // mass expiries must not delay the keepalives of guarded locks
		holder.Kind = share.Anonymous
	}
	access := op.Auth != nil || op.Load != nil && op.Load.Accounts != nil
	return &Request[C]{Caller: caller, Holder: holder, cost: costOf(op), encoded: encoded, access: access}, err
}

// Queue gathers a member's requests into batches. The zero value is ready.
//
// Invariant: the caller sends one batch at a time, since the log may reorder what is sent again.
type Queue[C any] struct {
	arrived []*Request[C] // not yet assigned to a flow
	flows   []*flow[C]
	byKey   map[flowKey]*flow[C]
	active  []*flow[C] // Next's buffer
	turns   int64      // requests sent so far

	free, paid        share.Ledger // bytes of the requests that are exempt from the rates, and of the others
	waiting, renewals int
	rates             rates
	sent              time.Time
}

// flow holds the requests of one holder for one space, oldest first. Flows take turns in each batch.
type flow[C any] struct {
	key         flowKey
	first, last *Request[C]
	turn        int64 // Queue.turns when it was last served
	used        time.Time
}

type flowKey struct {
	holder share.Holder
	space  int
	free   bool
}

// Add queues a request, unless its holder has exceeded its share. Writers cannot crowd out keepalives.
func (q *Queue[C]) Add(now time.Time, r *Request[C]) error {
	if !q.ledger(r).Of(r.Holder, maxWaiting).Fits(r.size()) {
		return rpctypes.ErrGRPCRequestTooManyRequests
	}
	r.since = now
	q.arrived = append(q.arrived, r)
	q.count(r, 1)
	return nil
}

func (r *Request[C]) size() int64 { return int64(len(r.encoded)) + requestCost }

func (q *Queue[C]) ledger(r *Request[C]) *share.Ledger {
	if r.cost.free {
		return &q.free
	}
	return &q.paid
}

func (q *Queue[C]) count(r *Request[C], n int) {
	q.ledger(r).Add(r.Holder, int64(n)*r.size())
	if q.waiting += n; r.cost.renews {
		q.renewals += n
	}
}

// assign appends the new requests to their flows.
func (q *Queue[C]) assign(now time.Time, c *settings.Coordination) {
	if q.byKey == nil {
		q.byKey = map[flowKey]*flow[C]{}
	}
	for _, r := range q.arrived {
		key := flowKey{r.Holder, c.SpaceOf(r.cost.key), r.cost.free}
		f := q.byKey[key]
		if f == nil {
			f = &flow[C]{key: key}
			q.byKey[key], q.flows = f, append(q.flows, f)
		}
		if f.first == nil {
			f.first = r
		} else {
			f.last.next = r
		}
		f.last, f.used = r, now
	}
	q.arrived = slices.Delete(q.arrived, 0, len(q.arrived))
}

// activate lists the flows that have requests, the least recently served first, and drops idle flows.
func (q *Queue[C]) activate(now time.Time) {
	q.flows = slices.DeleteFunc(q.flows, func(f *flow[C]) bool {
		idle := f.first == nil && now.Sub(f.used) > time.Second
		if idle {
			delete(q.byKey, f.key)
		} else if f.first != nil {
			q.active = append(q.active, f)
		}
		return idle
	})
	slices.SortStableFunc(q.active, func(a, b *flow[C]) int { return cmp.Compare(a.turn, b.turn) })
}

// Turn is what a queue has to do now.
type Turn[C any] struct {
	Batch   []byte        // nil: there is nothing to send
	Sent    []*Request[C] // in the order of its operations
	Refused []*Request[C] // they have had no effect
	Full    bool          // more requests are ready than fit in the batch
	Wait    time.Duration // without a batch: when to ask again even if nothing is added; 0 is never

	ops   [][]byte
	bytes int
}

// ChangesAccess reports whether the batch may change users or roles.
func (t Turn[C]) ChangesAccess() bool {
	return slices.ContainsFunc(t.Sent, func(r *Request[C]) bool { return r.access })
}

// Next takes the next batch, once the last one has been answered.
func (q *Queue[C]) Next(now time.Time, c *settings.Coordination) (t Turn[C]) {
	if wait := q.sent.Add(renewGap).Sub(now); wait > 0 && q.waiting > 0 && q.waiting == q.renewals && q.waiting < batchOps {
		return Turn[C]{Wait: wait}
	}
	q.assign(now, c)
	for q.activate(now); len(q.active) > 0; {
		q.active = slices.DeleteFunc(q.active, func(f *flow[C]) bool { return !q.take(now, c, f, &t) })
	}
	if len(t.ops) > 0 {
		t.Batch, q.sent = kv.EncodeBatch(now.UnixMilli(), t.ops...), now
	} else if q.waiting > 0 {
		t.Wait = ratePause
	}
	return t
}

// take sends or refuses the first request of a flow. It reports whether the flow may have another request for this batch.
func (q *Queue[C]) take(now time.Time, c *settings.Coordination, f *flow[C], t *Turn[C]) bool {
	r := f.first
	switch waited := now.Sub(r.since); {
	case waited >= Timeout:
		r.Err = status.Error(codes.Unavailable, "the request was not sent in time, and has had no effect")
	case len(t.ops) == batchOps || len(t.ops) > 0 && t.bytes+len(r.encoded) > batchBytes:
		t.Full = true
		return false
	case q.rates.pay(now, c, r.cost):
		q.turns++
		t.ops, t.bytes, t.Sent, f.turn = append(t.ops, r.encoded), t.bytes+len(r.encoded), append(t.Sent, r), q.turns
	case waited >= rateWait && r.cost.grows:
		r.Err = q.rates.refusal(now, c, r.cost)
	default:
		return false
	}
	if q.count(r, -1); r.Err != nil {
		t.Refused = append(t.Refused, r)
	}
	if f.first, r.next = r.next, nil; f.first == nil {
		f.last = nil
	}
	return f.first != nil
}

// Charge counts another member's batch, so that the rates hold for the whole cluster.
func (q *Queue[C]) Charge(now time.Time, b kv.Batch, c *settings.Coordination) {
	for _, op := range b.Ops {
		q.rates.charge(now, c, costOf(op))
	}
}
