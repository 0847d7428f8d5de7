package lane

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
)

// Times of the sessions' clock.
const (
	// TimerTick is how often [Timers.Tick] is due while there are sessions.
	TimerTick = 250 * time.Millisecond
	// pauseLimit is how late a tick may be and count. In a longer pause no keepalive got through here.
	pauseLimit = 300 * time.Millisecond
	// expireAgain is after how long an expiry that had no effect is repeated.
	expireAgain = time.Second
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
	timers  map[int64]timer
}

type timer struct {
	stamp int64
	ends  time.Duration
}

// Tick returns the expiries that are due. term is that of the present leader, or 0 without a
// majority. Clients could not get through before a new leader, so each session gets its full time again.
func (t *Timers) Tick(now time.Time, term uint64, s *kv.Store) (due []kv.Op) {
	t.elapsed += max(0, min(now.Sub(t.last), TimerTick+pauseLimit))
	if t.last = now; term != t.term || term == 0 {
		t.term, t.timers = term, nil
	}
	running := make(map[int64]timer, s.SessionCount())
	for session := range s.Sessions() {
		own, known := t.timers[session.ID]
		if !known || own.stamp != session.Stamp {
			own = timer{session.Stamp, t.elapsed + time.Duration(session.TTL)*time.Second}
		}
		if own.ends <= t.elapsed && !session.Ending {
			due, own.ends = append(due, kv.Op{Expire: &kv.Expiry{ID: session.ID, Stamp: session.Stamp}}), t.elapsed+expireAgain
		}
		running[session.ID] = own
	}
	t.timers = running
	return due
}

// Left is the whole seconds that a session lasts at least.
func (t *Timers) Left(session *kv.Session) int64 {
	own, known := t.timers[session.ID]
	switch {
	case session.Ending:
		return 0
	case !known || own.stamp != session.Stamp:
		return session.TTL - 1
	}
	return max(0, int64((own.ends-t.elapsed-TimerTick)/time.Second))
}
