// Package jobservice is the daemon's service that schedules jobs on the leader and runs this node's attempts.
package jobservice

import (
	"context"
	"path/filepath"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/runner"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/scheduler"
	"github.com/holdfast-ha/holdfast/crm/internal/node/local"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/notify"
)

const (
	clockLook  = 10 * time.Second // timers do not see the clock jump, so the scheduler looks this often
	clockCheck = time.Minute      // between two comparisons with the other members' clocks
	askLimit   = 400 * time.Millisecond
)

// Service schedules jobs on the leader and runs this node's attempts.
type Service struct {
	local.Node
	HoldLease        func(context.Context) (release func(), ok bool) // of the watchdog
	StateDir         string
	RunDir           string
	Secret           func(name string) (string, error)
	Leadership       func() *local.Leadership
	Order            local.OrderFunc
	Peer             local.PeerFunc
	ProposeWithRetry local.ProposeFunc

	Runs *runner.Runner // set before the API is served
}

// RunScheduler orders the runs of jobs while this node leads.
func (s *Service) RunScheduler(ctx context.Context) {
	var plans scheduler.Scheduler
	var clock scheduler.Clock
	var compared time.Time
	for term := uint64(0); ctx.Err() == nil; {
		changed := s.Machine.Applied()
		var wake <-chan time.Time
		if led := s.Leadership(); led != nil && len(s.Machine.State().Jobs.Jobs) > 0 {
			if now := time.Now(); term != led.Term || now.Sub(compared) > clockCheck || jumped(compared, now) {
				term, compared, clock = led.Term, now, s.compareClocks(ctx)
				continue
			}
			cmd, next := plans.Plan(s.Machine.State(), led.Decision, time.Now(), clock)
			if cmd != nil && s.Order(ctx, led.Term, *cmd) {
				continue
			}
			pause := clockLook
			if cmd != nil {
				changed, pause = nil, 100*time.Millisecond
			} else if !next.IsZero() {
				pause = min(time.Until(next), clockLook)
			}
			wake = time.After(pause)
		}
		select {
		case <-changed:
		case <-wake:
		case <-ctx.Done():
		}
	}
}

// jumped says whether the wall clock was set between two readings.
func jumped(from, to time.Time) bool {
	return (to.Round(0).Sub(from.Round(0)) - to.Sub(from)).Abs() > time.Second
}

// compareClocks asks the members for their time. One that does not answer at once does not count.
func (s *Service) compareClocks(ctx context.Context) scheduler.Clock {
	ctx, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	var asking sync.WaitGroup
	var mu sync.Mutex
	st, ahead := s.Machine.State(), map[string]time.Duration{}
	for name, n := range st.Nodes {
		client, err := s.Peer(name)
		if name == s.Name || n.Phase != state.PhaseMember || err != nil {
			continue
		}
		asking.Go(func() {
			defer client.Close()
			if theirs, err := client.Clock(ctx); err == nil {
				mu.Lock()
				defer mu.Unlock()
				ahead[name] = time.Until(theirs.Now)
			}
		})
	}
	asking.Wait()
	return scheduler.Agree(s.Name, time.Now(), ahead, time.UnixMilli(st.Jobs.Clock))
}

// NewRunner returns the runner for this node's attempts.
func (s *Service) NewRunner() *runner.Runner {
	return runner.New(runner.Config{
		Node: s.Name, RunDir: filepath.Join(s.RunDir, "attempts"), OutputDir: filepath.Join(s.StateDir, "runs"),
		Secret: s.Secret, Report: s.reportRun, Log: s.Log.Named("jobs"),
	})
}

// RunRunner hands each new book to the runner, from this daemon's join on.
func (s *Service) RunRunner(ctx context.Context) {
	defer s.Runs.Close()
	if s.Machine.Await(ctx, func(*state.State) bool { return s.Joined() }) != nil {
		return
	}
	for boot := s.View().Boot; ctx.Err() == nil; {
		changed := s.Machine.Applied()
		if !s.syncRuns(ctx, boot) {
			continue
		}
		_ = notify.Wait(ctx, changed) // the loop ends with ctx
	}
}

// syncRuns returns false if this node has attempts, and has waited in vain for a watchdog lease.
func (s *Service) syncRuns(ctx context.Context, boot uint64) bool {
	st := s.Machine.State()
	if len(st.Jobs.On(s.Name)) > 0 {
		release, ok := s.HoldLease(ctx)
		if !ok {
			return false
		}
		defer release()
		st = s.Machine.State()
	}
	s.Runs.Sync(st.Jobs, boot, st.UnusableTickets()...)
	return true
}

// reportRun returns when the log no longer has an attempt as running, or ctx ends.
func (s *Service) reportRun(ctx context.Context, token uint64, end jobstate.End) {
	s.ReportEnd(ctx, s.ProposeWithRetry, token, end, func(r jobstate.Report) state.Command { return state.Command{RunEnded: &r} })
}

// EndRuns ends this node's attempts without waiting for them.
func (s *Service) EndRuns(why string) {
	ended, cancel := context.WithCancel(context.Background())
	cancel()
	s.Runs.EndAll(ended, why)
}

// RunOutput asks a member for an attempt's output.
func (s *Service) RunOutput(ctx context.Context, node, job string, token uint64, offset int64) (*apitypes.RunOutput, error) {
	if node == s.Name {
		data, from := runner.Read(s.Runs.OutputDir, token, offset)
		return &apitypes.RunOutput{Data: data, Offset: from}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, local.OutputLimit)
	defer cancel()
	return local.Ask(s.Peer, node, func(c *api.Client) (*apitypes.RunOutput, error) { return c.RunOutput(ctx, job, token, offset) })
}
