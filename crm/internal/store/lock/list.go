package lock

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// listLimit is how long a list waits for the latest store. After that it shows this node's copy.
const listLimit = 2 * time.Second

// List has the locks with a guarded holder or waiter, and with all also the others.
func (k *Keeper) List(ctx context.Context, all bool) []apitypes.Lock {
	ctx, cancel := context.WithTimeout(ctx, listLimit)
	defer cancel()
	_, _ = k.store.Latest(ctx) // the list is needed most without a majority
	return slices.DeleteFunc(List(k.store.Store(), k.state()), func(l apitypes.Lock) bool {
		return !all && !slices.ContainsFunc(l.Queue, func(u apitypes.LockUser) bool { return u.Guard != unguarded })
	})
}

// HeldOn returns the names of the guarded locks whose holders run on a node, from this node's copy of the store.
func (k *Keeper) HeldOn(node string) (names []string) {
	for _, l := range List(k.store.Store(), k.state()) {
		if holder := l.Queue[0]; holder.Guard != unguarded && holder.Node == node {
			names = append(names, l.Name)
		}
	}
	return names
}

// List has all locks of a store, by name.
func List(store *kv.Store, st *state.State) []apitypes.Lock {
	queues := map[string][]*kv.Key{}
	for s := range store.Sessions() {
		for _, key := range store.Attached(s.ID) {
			if name, ok := lockOf(key); ok {
				queues[name] = append(queues[name], key)
			}
		}
	}
	locks := []apitypes.Lock{}
	for _, name := range mapkeys.Sorted(queues) {
		queue := queues[name]
		slices.SortFunc(queue, func(a, b *kv.Key) int { return cmp.Compare(a.CreateRevision, b.CreateRevision) })
		l := apitypes.Lock{Name: name, Waits: waitsFor(store.Session(queue[0].Lease), st)}
		for _, key := range queue {
			l.Queue = append(l.Queue, userOf(store, key))
		}
		locks = append(locks, l)
	}
	return locks
}

// lockOf names the lock for which a key stands in line, if it has that form.
func lockOf(key *kv.Key) (string, bool) {
	name, ok := bytes.CutSuffix(key.Key, kv.LockKey("", key.Lease))
	return string(name), ok && key.Lease != 0
}

// holderOf is the first key of a lock. Other keys below its name, as those of the lock NAME/x, do not count.
func holderOf(store *kv.Store, lock string) *kv.Key {
	for _, key := range store.Queue(lock) {
		if name, ok := lockOf(key); ok && name == lock {
			return key
		}
	}
	return nil
}

const unguarded = "none"

func userOf(store *kv.Store, key *kv.Key) apitypes.LockUser {
	s := store.Session(key.Lease)
	u := apitypes.LockUser{
		Who: cmp.Or(s.Client, "lease "+nameOf(s.ID)), Node: s.Node, Token: key.CreateRevision, Session: nameOf(s.ID),
		Since: time.UnixMilli(s.Since).UTC(), Guard: unguarded, Ending: s.Ending,
	}
	if s.Guard != nil {
		u.Who, u.Node, u.Guard = s.Guard.Holder, s.Guard.Node, "process"
	}
	return u
}

// waitsFor says what must happen before the lock of a holder in trouble passes on.
func waitsFor(holder *kv.Session, st *state.State) string {
	if holder.Guard == nil {
		return ""
	}
	node := holder.Guard.Node
	switch n, fencing := st.Nodes[node], st.Fencing[node]; {
	case n == nil:
	case fencing != nil:
		return fmt.Sprintf("until %s is confirmed off (fencing: attempt %d)", node, fencing.Attempt)
	case n.Phase == state.PhaseLost:
		return fmt.Sprintf("until %s is back, or confirmed off", node)
	case n.Phase == state.PhaseDown:
		return fmt.Sprintf("until %s rejoins or is removed, because the node is not confirmed off", node)
	case holder.Ending:
		return fmt.Sprintf("until its processes on %s have exited", node)
	}
	return ""
}
