package lock

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/store/lock"
)

// run takes the lock, runs the command, and gives the lock back.
func run(app *console.App, o options) error {
	path, err := find(o.argv[0])
	if err != nil {
		return err
	}
	signals := catchSignals()
	s := &session{api: app.API(), ttl: time.Duration(o.ttl)}
	untag, err := await(s, o, signals)
	if err != nil {
		_, _ = s.release() // nothing has run
		return signals.ended(err)
	}
	c, err := start(path, o.argv, "HOLDFAST_LOCK="+o.name, fmt.Sprint("HOLDFAST_LOCK_TOKEN=", s.claim.Token), lock.Mark(s.claim.Session).String())
	if untag(); err != nil {
		_, _ = s.release()
		return err
	}
	code, lost := hold(s, c, signals)
	why, err := s.release()
	if err != nil {
		app.Note("the lock %s was not released: %v", o.name, err)
	}
	switch lost = cmp.Or(lost, why); {
	case lost != "":
		return exit.Errorf(exit.Unavailable, "the lock %s was lost, so the command is terminated: %s", o.name, lost)
	case code == exit.OK:
		return nil
	}
	return signals.ended(&exit.Error{Code: code})
}

// await is [session.acquire] until a signal comes, or the time to wait is over.
func await(s *session, o options, signals *signals) (untag func(), err error) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	var limit <-chan time.Time
	if o.wait > 0 {
		limit = time.After(o.wait)
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		untag, err = s.acquire(ctx, o)
	}()
	var stopped error
	select {
	case <-done:
	case <-limit:
		stopped = errBusy
	case signals.last = <-signals.caught:
		stopped = &exit.Error{Code: codeOf(signals.last)}
	}
	cancel()
	if <-done; err == nil && stopped != nil {
		untag()
	}
	switch err = cmp.Or(stopped, err); {
	case errors.Is(err, errBusy) && o.busy == 0:
		return nil, &exit.Error{}
	case errors.Is(err, errBusy) && s.claim.Holder != "" && !s.claim.Held:
		return nil, exit.Errorf(exit.Code(o.busy), "the lock %s is held by %s", o.name, s.claim.Holder)
	case errors.Is(err, errBusy):
		return nil, exit.Errorf(exit.Code(o.busy), "the lock %s was not acquired in time", o.name)
	case errors.As(err, new(lostError)):
		return nil, exit.Errorf(exit.Unavailable, "stopped waiting for the lock %s: %v", o.name, err)
	}
	return untag, err
}

// hold keeps the session until the command ends, or says why it is lost.
func hold(s *session, c *child, signals *signals) (code exit.Code, lost string) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	failed := make(chan error, 1)
	go func() {
		var err error
		for err == nil {
			err = s.keep(ctx)
		}
		failed <- err
	}()
	for {
		select {
		case signals.last = <-signals.caught:
			c.pass(signals.last)
		case code = <-c.ended:
			cancel()
			<-failed
			return code, s.claim.Lost
		case err := <-failed:
			if s.claim.Lost == "" { // the daemon has not said so, and may not be there to act
				_ = s.endProcesses() // the release tells of those that stay
			}
			return 0, err.Error()
		}
	}
}
