package lane

import (
	"cmp"
	"math"
	"slices"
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

// maxExpiries limits the leases that expire in one tick, so that they do not flood the queue.
const maxExpiries = 5000

// Timers measure how long each session has been silent. Every member has them, to tell clients; the
// leader's end sessions. The zero value is ready.
//
// Invariant: a timer begins when this member has seen the keepalive, which is after its client has
// sent it, and runs no faster than this member's own clock. So the client knows of the end first.
type Timers struct {
	last    time.Time
	elapsed time.Duration // without pauses
	term    uint64

	leases, tree timerList // each protocol has its own IDs
}

type timer struct {
	id, stamp int64
	ends      time.Duration
}

// timerList holds timers in the order of their IDs. Each tick merges it with the sessions, which have the same order.
type timerList struct {
	current, previous []timer
	merged            int // position in previous
}

func (l *timerList) beginTick() { l.current, l.previous, l.merged = l.previous[:0], l.current, 0 }

// carry returns the timer of the next session, which restarts if the stamp has changed.
func (l *timerList) carry(id, stamp int64, now, lasts time.Duration) *timer {
	own := timer{id, stamp, now + min(lasts, math.MaxInt64-now)}
	for ; l.merged < len(l.previous) && l.previous[l.merged].id <= id; l.merged++ {
		if old := l.previous[l.merged]; old.id == id && old.stamp == stamp {
			own = old
		}
	}
	l.current = append(l.current, own)
	return &l.current[len(l.current)-1]
}

// fire reports whether an expiry is due, and schedules its repetition.
func (t *timer) fire(now time.Duration) bool {
	due := t.ends <= now
	if due {
		t.ends = now + expireAgain
	}
	return due
}

// Timed says whether a store has anything for [Timers.Tick].
func Timed(s *kv.Store) bool { return s.SessionCount()+s.Tree.SessionCount() > 0 || s.Tree.HasSpent() }

// Tick returns the expiries and sweeps that are due. term is that of the present leader, or 0 without a
// majority. Clients could not get through before a new leader, so each session gets its full time again.
func (t *Timers) Tick(now time.Time, term uint64, s *kv.Store) (due []kv.Op) {
	before := t.elapsed
	t.elapsed += max(0, min(now.Sub(t.last), TimerTick+pauseLimit))
	if t.last = now; term != t.term || term == 0 {
		t.term, t.leases.current, t.tree.current = term, nil, nil
	}
	t.leases.beginTick()
	t.tree.beginTick()
	for session := range s.Sessions() {
		own := t.leases.carry(session.ID, session.Stamp, t.elapsed, time.Duration(session.TTL)*time.Second)
		if !session.Ending && (len(due) < maxExpiries || session.Guard != nil) && own.fire(t.elapsed) {
			due = append(due, kv.Op{Expire: &kv.Expiry{ID: session.ID, Stamp: session.Stamp}})
		}
	}
	for session := range s.Tree.Sessions() {
		if t.tree.carry(session.ID, session.Stamp, t.elapsed, time.Duration(session.Timeout)*time.Millisecond+treeGrace).fire(t.elapsed) {
			due = append(due, kv.Op{Tree: znode.Ops{{Kind: znode.Expire, Session: *session}}})
		}
	}
	if t.elapsed/sweepEvery > before/sweepEvery && s.Tree.HasSpent() {
		due = append(due, kv.Op{Tree: znode.Ops{{Kind: znode.Sweep}}})
	}
	return due
}

// Left is the whole seconds that a session lasts at least.
func (t *Timers) Left(session *kv.Session) int64 {
	timers := t.leases.current
	i, known := slices.BinarySearchFunc(timers, session.ID, func(t timer, id int64) int { return cmp.Compare(t.id, id) })
	switch {
	case session.Ending:
		return 0
	case !known || timers[i].stamp != session.Stamp:
		return session.TTL - 1
	}
	return max(0, int64((timers[i].ends-t.elapsed-TimerTick)/time.Second))
}
