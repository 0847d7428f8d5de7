package replica

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"io/fs"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/lane"
	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/notify"
	"github.com/holdfast-ha/holdfast/internal/panics"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// Copy is a member's store. ApplyData, Follow, Freeze and Restore are called in the order of the
// log, and only queue their work.
type Copy struct {
	log    hclog.Logger
	store  atomic.Pointer[kv.Store]
	broken atomic.Pointer[error]
	others atomic.Pointer[func(kv.Batch)] // told of other members' batches

	run  func(work func())  // later, in order
	tree func([]znode.Step) // belongs to the work

	inUse      bool // these three belong to the caller
	recoveries int
	followed   *state.State // the last one; nil before the first entry or snapshot

	mu      sync.Mutex
	work    []func()
	working bool // a goroutine does the work

	watching sync.Mutex
	watches  *kv.Watches
	changed  notify.Broadcast // nil: nobody waits
	revoked  chan struct{}
}

// NewCopy is empty.
func NewCopy(log hclog.Logger) *Copy {
	c := NewCopyOn(nil, log)
	c.run = c.then
	return c
}

// NewCopyOn leaves it to run when the work is done. The simulator has it done at once.
func NewCopyOn(run func(work func()), log hclog.Logger) *Copy {
	s := kv.New()
	c := &Copy{log: log, run: run, tree: func([]znode.Step) {}, watches: kv.NewWatches(s), revoked: make(chan struct{})}
	c.store.Store(s)
	return c
}

// Store is the latest one that this member has.
func (c *Copy) Store() *kv.Store { return c.store.Load() }

// Err says why this copy is of no use, or is nil. The cluster manager goes on without it.
func (c *Copy) Err() error {
	if cause := c.Cause(); cause != nil {
		return status.Errorf(codes.Unavailable, "this node's copy of the store is broken: %v", cause)
	}
	return nil
}

// Cause returns the error that has broken this copy, or nil.
func (c *Copy) Cause() error {
	if err := c.broken.Load(); err != nil {
		return *err
	}
	return nil
}

func (c *Copy) fail(cause error) {
	c.log.Error("this node's copy of the store is broken; it cannot serve clients or take snapshots", "error", cause)
	c.broken.Store(&cause)
}

// advance applies the entry at an index, unless the copy is broken. A store shares memory with its successor,
// so a panic may leave it half changed. The copy is then broken: it takes no snapshot, and a corrected program
// replays the entry.
func (c *Copy) advance(index uint64, apply func()) {
	if c.Cause() != nil {
		return
	}
	if p := panics.Catch(apply); p != nil {
		c.log.Error("cannot apply a log entry; please report this bug", "index", index, "stack", p.Stack)
		c.fail(fmt.Errorf("log entry %d: %w", index, p))
	}
}

// then queues work. A store that nobody uses has no goroutine.
func (c *Copy) then(do func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.work = append(c.work, do); !c.working {
		c.working = true
		go c.drain()
	}
}

func (c *Copy) drain() {
	for {
		c.mu.Lock()
		work := c.work
		c.work, c.working = nil, len(work) > 0
		c.mu.Unlock()
		if len(work) == 0 {
			return
		}
		for i, do := range work {
			work[i] = nil
			do()
		}
	}
}

// CatchUp waits until all that the log has delivered so far is in Store.
func (c *Copy) CatchUp(ctx context.Context) error {
	done := make(chan struct{})
	c.run(func() { close(done) })
	select {
	case <-done:
		return c.Err()
	case <-ctx.Done():
		return ctx.Err()
	}
}

// applying is the answer to a batch of this member: its results, or none if the copy is broken.
type applying chan []kv.Result

// Results waits for those of a value that [Copy.ApplyData] has returned.
func Results(value any) []kv.Result { return <-value.(applying) }

// ApplyData takes an entry of the data lane. s is the cluster's state at that place.
func (c *Copy) ApplyData(s *state.State, e core.Entry, own bool) any {
	c.inUse, c.recoveries = true, e.Era
	answer := make(applying, 1)
	c.run(func() {
		defer close(answer)
		c.advance(e.Index, func() {
			batch, err := kv.DecodeBatch(e.Data)
			if err != nil {
				c.fail(fmt.Errorf("log entry %d: %w", e.Index, err))
				return
			}
			next, results := c.Store().Apply(batch, lane.Cluster{State: s.Latest(), Recoveries: e.Era, LogFormat: e.Format}, own)
			c.publish(next)
			answer <- results
			if tell := c.others.Load(); tell != nil && !own {
				(*tell)(batch)
			}
		})
	})
	return answer
}

// Follow takes one of the cluster's own entries. s is the state after it.
//
// Invariant: a copy that has followed another state than the repaired one serves no clients, because it may
// differ from the other copies.
func (c *Copy) Follow(s *state.State, e core.Entry) {
	before, cluster := c.followed, lane.Cluster{State: s.Latest(), Recoveries: e.Era, LogFormat: e.Format}
	if c.followed = cluster.State; !c.inUse {
		return
	}
	if r := s.Repairs.Last; r != nil && r.Index == e.Index && before != nil && !cluster.Matches(before) {
		c.run(func() {
			c.fail(fmt.Errorf("this node and the cluster have applied log entry %d differently", r.Entry.Index))
		})
	}
	if cluster.Concerns(c.recoveries) {
		c.recoveries = e.Era
		c.run(func() { c.advance(e.Index, func() { c.publish(c.Store().Follow(cluster.State.Clock, cluster)) }) })
	}
}

// Freeze returns the function that renders a state and the store at this place of the log.
func (c *Copy) Freeze(s *state.State) func(head []byte) ([]byte, error) {
	frozen := c.freeze()
	return withoutPanic(func(head []byte) ([]byte, error) {
		store, broken := frozen()
		b, err := s.AppendSnapshot(head)
		if err = cmp.Or(err, broken); err != nil {
			return nil, err
		}
		return lane.Snapshot(b, len(head), store)
	})
}

// FreezeBulk is like Freeze, but the function streams the store to bulk and returns only the state.
func (c *Copy) FreezeBulk(s *state.State) func(bulk io.Writer) ([]byte, error) {
	frozen := c.freeze()
	return withoutPanic(func(bulk io.Writer) ([]byte, error) {
		store, err := frozen()
		if err == nil && store.InUse {
			err = store.WriteSnapshot(bulk)
		}
		if err != nil {
			return nil, err
		}
		return s.CompactSnapshot() // it needs the same log format as a bulk file
	})
}

// withoutPanic turns a panic of render into an error. All members take their snapshots at about the same entry.
func withoutPanic[T any](render func(T) ([]byte, error)) func(T) ([]byte, error) {
	return func(to T) (b []byte, err error) {
		if p := panics.Catch(func() { b, err = render(to) }); p != nil {
			return nil, p
		}
		return b, err
	}
}

// freeze returns the function that waits for the store at this place of the log.
func (c *Copy) freeze() func() (*kv.Store, error) {
	var err error
	frozen := make(chan *kv.Store, 1)
	c.run(func() {
		err = c.Err()
		frozen <- c.Store()
	})
	return func() (*kv.Store, error) {
		store := <-frozen
		return store, err
	}
}

// Restore replaces the store by that of a snapshot, and returns its state.
func (c *Copy) Restore(snapshot []byte) (*state.State, error) {
	ofState, ofStore, err := lane.Split(snapshot)
	if err != nil {
		return nil, err
	}
	if c.inUse, c.recoveries = ofStore != nil, 0; c.inUse {
		c.run(func() { c.replace(kv.Restore(ofStore)) })
	}
	return c.restoreState(ofState)
}

// RestoreBulk is Restore for a snapshot of FreezeBulk.
func (c *Copy) RestoreBulk(ofState []byte, open func() (fs.File, error)) (*state.State, error) {
	c.inUse, c.recoveries = true, 0
	c.run(func() { c.replace(c.read(open)) })
	return c.restoreState(ofState)
}

func (c *Copy) restoreState(snapshot []byte) (*state.State, error) {
	s, err := state.Restore(snapshot)
	if err == nil {
		c.followed = s.Latest()
	}
	return s, err
}

func (c *Copy) read(open func() (fs.File, error)) (*kv.Store, error) {
	f, err := open()
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	return kv.ReadSnapshot(f, info.Size(), c.Store())
}

func (c *Copy) replace(s *kv.Store, err error) {
	if err != nil {
		c.fail(err)
		return
	}
	c.publish(s)
	c.broken.Store(nil)
}

// publish shows a store to readers and watches at once: a watch that begins after an answer starts behind it.
func (c *Copy) publish(s *kv.Store) {
	if len(s.Steps) > 0 {
		defer c.tree(s.Steps)
	}
	c.watching.Lock()
	defer c.watching.Unlock()
	if before := c.store.Swap(s); before.Auth().Epoch != s.Auth().Epoch {
		close(c.revoked)
		c.revoked = make(chan struct{})
	}
	c.watches.Advance(s)
	c.changed.Notify()
}

// FollowTree has f told of the present tree, and then of each step, before the step's batch is answered.
func (c *Copy) FollowTree(f func([]znode.Step)) {
	c.run(func() {
		c.tree = f
		f([]znode.Step{{Tree: c.Store().Tree}})
	})
}

// Changed is closed when there is a later store. Take it before reading Store.
func (c *Copy) Changed() <-chan struct{} {
	return c.changed.Next()
}

// Revoked is closed when a user may have lost access. Take it before checking permissions.
func (c *Copy) Revoked() <-chan struct{} {
	c.watching.Lock()
	defer c.watching.Unlock()
	return c.revoked
}

// Watches lends this node's watches to f, which must be quick. Their Wake is called under the same lock.
func (c *Copy) Watches(f func(*kv.Watches)) {
	c.watching.Lock()
	defer c.watching.Unlock()
	f(c.watches)
}
