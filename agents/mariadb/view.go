package mariadb

import (
	"sync"
	"time"
)

// view is what a watch has seen over time.
type view struct {
	mu           sync.Mutex
	why          string    // why the data can not follow the primary
	other        bool      // because it is another database, which is never copied over
	acks         string    // how many confirmations the primary had
	unackedSince time.Time // since when commits wait in vain, or would

	behind trouble // why this server does not do its part at the moment
	others trouble // why another server does not answer this one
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

// waited says for how long commits have waited in vain: no replica is connected, or some commit
// waits and no confirmation comes.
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

// trouble is told of when it has lasted for a while: each failover brings some.
type trouble struct {
	mu    sync.Mutex
	why   string
	since time.Time
}

// is notes what is wrong at the moment, "" if nothing is.
func (t *trouble) is(why string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if why == "" || t.why == "" {
		t.since = time.Now()
	}
	t.why = why
}

// lasts is what has been wrong for a while, or "".
func (t *trouble) lasts() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	if time.Since(t.since) < 3*time.Second {
		return ""
	}
	return t.why
}
