package lock

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/replica"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

const (
	scanPause   = 50 * time.Millisecond // at least between two looks at all sessions
	endLimit    = Grace + 5*time.Second // how long anybody waits for a guard; it goes on after that
	rebootLimit = time.Second           // the same for a join, which a failover may be waiting for
)

// Keeper has a guard for each guarded session of this node.
type Keeper struct {
	// Admit is called before a claim, which is refused unless ok. release is called once [Keeper.Busy] reflects the claim. May be nil.
	Admit func(context.Context) (release func(), ok bool)

	store   *replica.Service
	state   func() *state.State
	node    string
	boot    uint64
	leaving func() bool
	log     hclog.Logger

	life context.Context // its end leaves the commands running, for the next daemon
	quit context.CancelFunc

	joining sync.RWMutex // shared while a grant is under way
	mu      sync.Mutex
	guards  map[int64]*guard
	adopted atomic.Bool // the sessions of an earlier daemon have guards
}

// NewKeeper makes the keeper of a node's boot. While leaving says so, it lets no command start.
func NewKeeper(store *replica.Service, state func() *state.State, node string, boot uint64, leaving func() bool, log hclog.Logger) *Keeper {
	k := &Keeper{store: store, state: state, node: node, boot: boot, leaving: leaving, log: log, guards: map[int64]*guard{}}
	k.life, k.quit = context.WithCancel(context.Background())
	return k
}

// Run guards what the log has for this node. That includes the sessions of an earlier daemon, and
// grants whose outcome their client has never heard.
func (k *Keeper) Run(ctx context.Context) {
	defer k.quit()
	for ctx.Err() == nil {
		changed := k.store.Changed()
		k.guardAll()
		select {
		case <-changed:
			_ = sleep.For(ctx, scanPause)
		case <-ctx.Done():
		}
	}
}

func (k *Keeper) guardAll() (all []*guard) {
	for s := range k.store.Store().Sessions() {
		if s.Guard != nil && s.Guard.Node == k.node {
			all = append(all, k.guardOf(s))
		}
	}
	return all
}

func (k *Keeper) guardOf(s *kv.Session) *guard {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.guards[s.ID] == nil {
		g := newGuard(k, s)
		k.guards[s.ID] = g
		go func() {
			g.run()
			k.mu.Lock()
			defer k.mu.Unlock()
			delete(k.guards, s.ID)
		}()
	}
	return k.guards[s.ID]
}

// Busy reports whether a command may be running under a lock. The log must have been replayed.
func (k *Keeper) Busy() bool {
	if !k.adopted.Load() {
		ctx, cancel := context.WithTimeout(k.life, scanPause)
		defer cancel()
		if k.store.CatchUp(ctx) != nil {
			return true
		}
		k.guardAll()
		k.adopted.Store(true)
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, g := range k.guards {
		select {
		case <-g.empty:
		default:
			return true
		}
	}
	return false
}

// Interrupt ends all commands without waiting for them.
func (k *Keeper) Interrupt(why error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, g := range k.guards {
		g.end(why)
	}
}

// EndAll ends the commands of a node that is leaving, and with a majority frees their locks. It
// reports whether all processes are gone.
func (k *Keeper) EndAll() (gone bool) {
	ctx, cancel := context.WithTimeout(k.life, endLimit)
	defer cancel()
	k.joining.Lock()
	_ = k.store.CatchUp(ctx) // a broken copy grants nothing
	k.guardAll()
	k.joining.Unlock()
	k.mu.Lock()
	all := slices.Collect(maps.Values(k.guards)) // also those whose session has gone
	k.mu.Unlock()
	for _, g := range all {
		g.end(errLeaving)
	}
	gone = true
	for _, g := range all {
		gone = g.wait(ctx) && gone
	}
	return gone
}

// EndEarlier precedes the join of a new boot, which frees the locks of the earlier ones. A lost
// runtime directory counts as a boot too, and then their commands still run. It returns false while the store is
// still loading, because the earlier locks are not known yet.
func (k *Keeper) EndEarlier(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, rebootLimit)
	defer cancel()
	if k.store.CatchUp(ctx) != nil && k.store.Err() == nil { // a broken copy must not keep the node out
		return false
	}
	for _, g := range k.guardAll() {
		if g.Guard.Boot != k.boot {
			g.wait(ctx)
		}
	}
	return true
}
