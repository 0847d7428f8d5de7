package mariadb

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// view is what a watch has seen over time.
type view struct {
	mu           sync.Mutex
	why          string    // why the data can not follow the primary
	other        bool      // because it is another database, which is never copied over
	acks         string    // how many confirmations the primary had
	unackedSince time.Time // since when commits wait in vain, or would

	behind replicated.Trouble // why this server does not do its part at the moment
	halted replicated.Trouble // why a replica does not replicate, by its server's own word
	others replicated.Trouble // why another server does not answer this one
	locked replicated.Trouble // whose lock keeps a replica from applying
	missed replicated.Trouble // why a primary needs this replica, which a lock keeps from following it

	alone   replicated.Alone
	lags    replicated.Lags // of a primary's replicas
	backlog replicated.Backlog[position]
	applied atomic.Pointer[position] // how far the data of a replica goes; nil if that is not known
	gaveWay atomic.Pointer[rival]    // whose transactions the last promotion could not fetch

	refusedBy atomic.Pointer[[]string] // the runs that did not let this node in at the last survey

	replicated.Flaws
	ownLog replicated.Finding // the first binary log with transactions that the primary lacks
}

// astray is why a replica can not follow the primary, or "".
func (v *view) astray() string {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.why
}

// stray notes why the data can not follow the primary, "" if it can.
func (v *view) stray(why string, otherDatabase bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.why, v.other = why, otherDatabase
}

// needsCopy says whether the data would follow the primary if it were copied anew.
func (v *view) needsCopy() bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.why != "" && !v.other
}

// waited returns how long commits have gone unconfirmed: no replica is connected, or a commit waits and no confirmation
// arrives.
func (v *view) waited(nobody, waits bool, acks string, now time.Time) time.Duration {
	v.mu.Lock()
	defer v.mu.Unlock()
	if !nobody && (!waits || acks != v.acks) {
		v.unackedSince = time.Time{}
	} else if v.unackedSince.IsZero() {
		v.unackedSince = now
	}
	v.acks = acks
	if v.unackedSince.IsZero() {
		return 0
	}
	return now.Sub(v.unackedSince)
}
