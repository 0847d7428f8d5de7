package lock

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/store/kv"
	"github.com/holdfast-ha/holdfast/crm/internal/store/lock"
	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

const (
	askAgain  = 200 * time.Millisecond
	callLimit = lock.Grace + 15*time.Second // of a join or a release; the daemon gives up sooner
)

var errBusy = errors.New("the lock is taken")

// session is this process's claim to a lock. One goroutine at a time uses it.
type session struct {
	api   *api.Client
	ttl   time.Duration
	asked uint64 // see [kv.Client]
	claim apitypes.LockClaim
	ends  time.Time // the TTL after the last answered keepalive was sent
}

// acquire returns with the lock, and with this process tagged: the caller starts the command, and
// then calls untag. However long it is stopped in between, the daemon finds one of them.
func (s *session) acquire(ctx context.Context, o options) (untag func(), err error) {
	s.asked = proc.Now()
	join, cancel := context.WithTimeout(ctx, callLimit)
	defer cancel()
	claim, err := s.api.JoinLock(join, apitypes.LockRequest{Lock: o.name, Command: filepath.Base(o.argv[0]), TTL: int64(s.ttl / time.Second)})
	if err != nil {
		return nil, err // a grant that comes after all ends with this process
	}
	s.claim, s.ends = *claim, time.Now().Add(s.ttl) // nothing runs before the first keepalive
	for !s.claim.Held {
		if o.noWait && s.claim.Lost == "" {
			return nil, errBusy
		}
		if err := s.keep(ctx); err != nil {
			return nil, err
		}
	}
	if untag, err = lock.Mark(s.claim.Session).Wear(); err != nil {
		return nil, fmt.Errorf("cannot mark the processes of the command for tracking; 'ulimit -Hx' must be unlimited: %w", err)
	}
	if err = s.ask(ctx, "renew"); err == nil && !s.claim.Held {
		err = errBusy
	}
	if err != nil {
		untag()
		return nil, err
	}
	return untag, nil
}

// keep waits for a change, or until a keepalive is due, and sends one.
func (s *session) keep(ctx context.Context) error {
	if err := s.ask(ctx, "await"); err != nil {
		return err
	}
	return s.ask(ctx, "renew")
}

// ask outlasts a restart of the daemon or an election. It fails when the session is over.
func (s *session) ask(ctx context.Context, verb string) error {
	ctx, cancel := context.WithDeadline(ctx, s.ends)
	defer cancel()
	why := "crm was suspended, or the daemon is hung"
	for ctx.Err() == nil {
		sent := time.Now()
		claim, err := s.api.UseLock(ctx, verb, s.claim)
		switch {
		case err == nil && claim.Lost != "":
			s.claim.Lost = claim.Lost
			return lostError(claim.Lost)
		case err == nil:
			if s.claim = *claim; verb == "renew" {
				s.ends = sent.Add(s.ttl)
			}
			return nil
		case ctx.Err() == nil:
			why, verb = reasonOf(err), "renew" // there may be no time left to wait
		}
		_ = sleep.For(ctx, askAgain)
	}
	return lostError(fmt.Sprintf("no keepalive for %v: %s", s.ttl, why))
}

// reasonOf is an error of the API without its advice.
func reasonOf(err error) string {
	switch exit.CodeOf(err) {
	case exit.NotConnected:
		return "cannot reach the daemon"
	case exit.NoQuorum, exit.Timeout:
		return "this node has no quorum"
	}
	return err.Error()
}

// lostError says why a session has ended.
type lostError string

func (e lostError) Error() string { return string(e) }

// release has the daemon end what is left and free the lock. Without a daemon the processes are
// ended from here, and the lock is freed when one is back. lost says why it was not ours any more.
func (s *session) release() (lost string, err error) {
	if s.claim.Session == "" {
		return "", nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), callLimit)
	defer cancel()
	claim, err := s.api.UseLock(ctx, "release", s.claim)
	if err != nil {
		return "", s.endProcesses()
	}
	return claim.Lost, nil
}

func (s *session) endProcesses() error {
	self, err := proc.Read(os.Getpid())
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), 2*lock.Grace)
	defer cancel()
	return lock.End(ctx, s.claim.Session, kv.Client{PID: self.PID, Born: self.Born, Asked: s.asked, User: os.Geteuid()}, lock.Grace)
}
