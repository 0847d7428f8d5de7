package lock

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// Why a session ends.
var (
	errReleased = errors.New("it was released")
	errEnded    = errors.New("its session has expired, or was revoked")
	errSilent   = errors.New("its session could not be renewed with a majority of the nodes before the TTL expired")
	errNoClient = errors.New("its client has exited")
	errRebooted = errors.New("it was requested before the node rebooted")
	errLeaving  = errors.New("the daemon of this node is stopping")
)

const (
	lookEvery  = 200 * time.Millisecond // at the client's process; also between two attempts to write
	writeLimit = time.Second            // so long the processes may outlive a session that the log cannot end
)

// guard watches one session, and brings it to its end.
type guard struct {
	*kv.Session // as it was first seen
	k           *Keeper

	ending context.Context // done, with the reason as its cause
	end    context.CancelCauseFunc
	empty  chan struct{} // closed when the processes are gone
	freed  chan struct{} // closed when the session is gone too
}

func newGuard(k *Keeper, s *kv.Session) *guard {
	g := &guard{Session: s, k: k, empty: make(chan struct{}), freed: make(chan struct{})}
	g.ending, g.end = context.WithCancelCause(context.Background())
	return g
}

func (g *guard) current() *kv.Session { return g.k.store.Store().Session(g.ID) }

func (g *guard) run() {
	why := g.watch()
	if g.k.life.Err() != nil {
		return
	}
	if g.end(why); !errors.Is(why, errReleased) {
		g.k.log.Warn("releasing a lock claim and stopping its processes", "lock", g.Guard.Lock, "holder", g.Guard.Holder, "reason", why)
	}
	g.free()
}

// watch returns when the session has to end. Without a majority nobody else can get the lock, but an
// operator may declare this node off. So the command goes on only for the TTL.
func (g *guard) watch() error {
	if g.Guard.Boot != g.k.boot {
		return errRebooted
	}
	client, ttl := proc.Stat{PID: g.Guard.Client.PID, Born: g.Guard.Client.Born}, time.Duration(g.TTL)*time.Second
	look := time.NewTicker(lookEvery)
	defer look.Stop()
	for stamp, heard := g.Stamp, time.Now(); ; {
		changed := g.k.store.Changed()
		switch s := g.current(); {
		case s == nil || s.Ending:
			return errEnded
		case s.Stamp != stamp:
			stamp, heard = s.Stamp, time.Now()
		case time.Since(heard) > ttl:
			return errSilent
		}
		select {
		case <-changed:
		case <-look.C:
			if !client.Lives() {
				return errNoClient
			}
		case <-g.ending.Done():
			return context.Cause(g.ending)
		case <-g.k.life.Done():
			return nil
		}
	}
}

// free ends the processes, and then the session.
//
// Invariant: Gone follows a search for processes that began after the log had the session as Ending.
// Without a majority they are ended all the same, and looked for again later.
func (g *guard) free() {
	client, grace := g.Guard.Client, Grace
	if g.Guard.Boot != g.k.boot { // its pid may be another process's now
		client, grace = kv.Client{PID: -1, User: client.User}, 0
	}
	emptied := sync.OnceFunc(func() { close(g.empty) })
	for searched, final := false, false; g.k.life.Err() == nil; _ = sleep.For(g.k.life, lookEvery) {
		s := g.current()
		if s != nil && !s.Ending {
			s = g.write(kv.Op{Revoke: g.ID})
		}
		if ending := s == nil || s.Ending; !searched || ending && !final {
			if err := End(g.k.life, nameOf(g.ID), client, grace); err != nil {
				g.k.log.Warn("cannot confirm that the processes holding a lock have exited", "lock", g.Guard.Lock, "error", err)
				continue
			}
			searched, final = true, ending
			emptied()
		}
		if s == nil || final && !g.hasNested() && g.write(kv.Op{Gone: g.ID}) == nil {
			close(g.freed)
			return
		}
	}
}

// write returns the session after an attempt. The store tells the outcome, also one that comes later.
func (g *guard) write(op kv.Op) *kv.Session {
	ctx, cancel := context.WithTimeout(g.k.life, writeLimit)
	defer cancel()
	g.k.store.Do(ctx, op)
	return g.current()
}

// hasNested says whether the command has taken another lock that is not freed yet. The processes of
// that one have its tag in place of ours. Their client has been ended, so their own guard ends them.
func (g *guard) hasNested() bool {
	tag := Mark(nameOf(g.ID)).Tag()
	for s := range g.k.store.Store().Sessions() {
		if s.Guard != nil && s.Guard.Node == g.k.node && s.Guard.Client.Within == tag && s.ID != g.ID {
			return true
		}
	}
	return false
}

// wait reports whether the processes are gone. With a majority it also waits for the lock to be freed.
func (g *guard) wait(ctx context.Context) (gone bool) {
	select {
	case <-g.empty:
	case <-ctx.Done():
	}
	select {
	case <-g.empty:
	default:
		return false
	}
	for g.k.store.Log.View().Quorum && ctx.Err() == nil {
		select {
		case <-g.freed:
			return true
		case <-time.After(lookEvery):
		case <-ctx.Done():
		}
	}
	return true
}
