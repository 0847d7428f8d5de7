package lane

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/znode"
)

// Times of the sessions' clock.
const (
	// TimerTick is how often [Timers.Tick] is due while there are sessions.
	TimerTick = 250 * time.Millisecond
	// pauseLimit is how late a tick may be and count. In a longer pause no keepalive got through here.
	pauseLimit = 300 * time.Millisecond
	// expireAgain is after how long an expiry that had no effect is repeated.
	expireAgain = time.Second
	// treeGrace is added to the timeout of a ZooKeeper session. Its node gathers keepalives, and answers for a second longer.
	treeGrace  = 1500 * time.Millisecond
	sweepEvery = time.Minute // for containers
)

// Timers measure how long each session has been silent. Every member has them, to tell clients; the
// leader's end sessions. The zero value is ready.
//
// Invariant: a timer begins when this member has seen the keepalive, which is after its client has
// sent it, and runs no faster than this member's own clock. So the client knows of the end first.
type Timers struct {
	last    time.Time
	elapsed time.Duration // without pauses
	term    uint64
	timers  map[timed]timer
}

// timed names a session. Each protocol has its own ids.
type timed struct {
	ofTree bool
	id     int64
}

type timer struct {
	stamp int64
	ends  time.Duration
}

// Timed says whether a store has anything for [Timers.Tick].
func Timed(s *kv.Store) bool { return s.SessionCount()+s.Tree.SessionCount() > 0 || s.Tree.HasSpent() }

// Tick returns the expiries and sweeps that are due. term is that of the present leader, or 0 without a
// majority. Clients could not get through before a new leader, so each session gets its full time again.
func (t *Timers) Tick(now time.Time, term uint64, s *kv.Store) (due []kv.Op) {
	before := t.elapsed
	t.elapsed += max(0, min(now.Sub(t.last), TimerTick+pauseLimit))
	if t.last = now; term != t.term || term == 0 {
		t.term, t.timers = term, nil
	}
	running := make(map[timed]timer, len(t.timers))
	over := func(session timed, stamp int64, lasts time.Duration) bool {
		own, known := t.timers[session]
		if !known || own.stamp != stamp {
			own = timer{stamp, t.elapsed + lasts}
		}
		over := own.ends <= t.elapsed
		if over {
			own.ends = t.elapsed + expireAgain
		}
		running[session] = own
		return over
	}
	for session := range s.Sessions() {
		if !session.Ending && over(timed{id: session.ID}, session.Stamp, time.Duration(session.TTL)*time.Second) {
			due = append(due, kv.Op{Expire: &kv.Expiry{ID: session.ID, Stamp: session.Stamp}})
		}
	}
	for session := range s.Tree.Sessions() {
		if over(timed{true, session.ID}, session.Stamp, time.Duration(session.Timeout)*time.Millisecond+treeGrace) {
			due = append(due, kv.Op{Tree: znode.Ops{{Kind: znode.Expire, Session: *session}}})
		}
	}
	if t.timers = running; t.elapsed/sweepEvery > before/sweepEvery && s.Tree.HasSpent() {
		due = append(due, kv.Op{Tree: znode.Ops{{Kind: znode.Sweep}}})
	}
	return due
}

// Left is the whole seconds that a session lasts at least.
func (t *Timers) Left(session *kv.Session) int64 {
	own, known := t.timers[timed{id: session.ID}]
	switch {
	case session.Ending:
		return 0
	case !known || own.stamp != session.Stamp:
		return session.TTL - 1
	}
	return max(0, int64((own.ends-t.elapsed-TimerTick)/time.Second))
}
