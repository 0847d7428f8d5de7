package daemon

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/runner"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/scheduler"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// leadership is the latest decision of this node's controller, and the term in which it was made.
type leadership struct {
	term     uint64
	decision *control.Decision
}

const (
	clockLook  = 10 * time.Second // timers do not see the clock jump, so the scheduler looks this often
	clockCheck = time.Minute      // between two comparisons with the other members' clocks
	askLimit   = 400 * time.Millisecond
)

// jobService schedules jobs on the leader and runs this node's attempts.
type jobService struct {
	localNode
	lease            *watchdogLease
	stateDir         string
	runDir           string
	secret           secretReader
	leadership       func() *leadership
	order            func(ctx context.Context, term uint64, cmd state.Command) bool
	peer             peerFunc
	proposeWithRetry proposeFunc

	runs *runner.Runner // set before the API is served
}

// runScheduler orders the runs of jobs while this node leads.
func (s *jobService) runScheduler(ctx context.Context) {
	var plans scheduler.Scheduler
	var clock scheduler.Clock
	var compared time.Time
	for term := uint64(0); ctx.Err() == nil; {
		changed := s.machine.entries.wait()
		var wake <-chan time.Time
		if led := s.leadership(); led != nil && len(s.machine.State().Jobs.Jobs) > 0 {
			if now := time.Now(); term != led.term || now.Sub(compared) > clockCheck || jumped(compared, now) {
				term, compared, clock = led.term, now, s.compareClocks(ctx)
				continue
			}
			cmd, next := plans.Plan(s.machine.State(), led.decision, time.Now(), clock)
			if cmd != nil && s.order(ctx, led.term, *cmd) {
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

// order says whether the log has taken what this node has decided as the leader of a term.
func (d *Daemon) order(ctx context.Context, term uint64, cmd state.Command) bool {
	cmd.By, cmd.Term = cmp.Or(cmd.By, d.name), term
	data, err := d.encode(cmd)
	if err != nil || d.screen(cmd, data) != nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, proposalLimit)
	defer cancel()
	out, err := d.member.ProposeAsLeader(ctx, term, data)
	answer, _ := out.Value.(state.Outcome)
	return err == nil && answer.Refused == nil
}

// compareClocks asks the members for their time. One that does not answer at once does not count.
func (s *jobService) compareClocks(ctx context.Context) scheduler.Clock {
	ctx, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	var asking sync.WaitGroup
	var mu sync.Mutex
	st, ahead := s.machine.State(), map[string]time.Duration{}
	for name, n := range st.Nodes {
		client, err := s.peer(name)
		if name == s.name || n.Phase != state.PhaseMember || err != nil {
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
	return scheduler.Agree(s.name, time.Now(), ahead, time.UnixMilli(st.Jobs.Clock))
}

func (s *jobService) newRunner() *runner.Runner {
	return runner.New(runner.Config{
		Node: s.name, RunDir: filepath.Join(s.runDir, "attempts"), OutputDir: filepath.Join(s.stateDir, "runs"),
		Secret: s.secret, Report: s.reportRun, Log: s.log.Named("jobs"),
	})
}

// runRunner hands each new book to the runner, from this daemon's join on.
func (s *jobService) runRunner(ctx context.Context) {
	defer s.runs.Close()
	if s.machine.await(ctx, func(*state.State) bool { return s.joined() }) != nil {
		return
	}
	for boot := s.view().Boot; ctx.Err() == nil; {
		changed := s.machine.entries.wait()
		if !s.syncRuns(ctx, boot) {
			continue
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

// syncRuns returns false if this node has attempts, and has waited in vain for a watchdog lease.
func (s *jobService) syncRuns(ctx context.Context, boot uint64) bool {
	st := s.machine.State()
	if len(st.Jobs.On(s.name)) > 0 {
		release, ok := s.lease.hold(ctx)
		if !ok {
			return false
		}
		defer release()
		st = s.machine.State()
	}
	s.runs.Sync(st.Jobs, boot, st.UnusableTickets()...)
	return true
}

// reportRun returns when the log no longer has an attempt as running, or ctx ends.
func (s *jobService) reportRun(ctx context.Context, token uint64, end jobstate.End) {
	s.reportEnd(ctx, s.proposeWithRetry, token, end, func(r jobstate.Report) state.Command { return state.Command{RunEnded: &r} })
}

// reportEnd proposes the end of a supervised command, once this daemon is known, if the state still waits for it.
func (n localNode) reportEnd(ctx context.Context, propose proposeFunc, token uint64, end jobstate.End, as func(jobstate.Report) state.Command) {
	incarnation := n.view().Incarnation
	cmd := as(jobstate.Report{Node: n.name, Incarnation: incarnation, Token: token, End: end})
	cmd.By = n.name
	if n.machine.await(ctx, func(s *state.State) bool { return s.Nodes[n.name] != nil && s.Nodes[n.name].Incarnation == incarnation }) != nil ||
		state.Rehearse(n.machine.State(), cmd) != nil {
		return
	}
	if err := propose(ctx, cmd); err != nil && !errors.Is(err, context.Canceled) {
		n.log.Debug("the result of a command arrived too late", "token", token, "reason", err)
	}
}

// endRuns ends this node's attempts without waiting for them.
func (s *jobService) endRuns(why string) {
	ended, cancel := context.WithCancel(context.Background())
	cancel()
	s.runs.EndAll(ended, why)
}

// RunOutput asks a member for an attempt's output.
func (s *jobService) RunOutput(ctx context.Context, node, job string, token uint64, offset int64) (*apitypes.RunOutput, error) {
	if node == s.name {
		data, from := runner.Read(s.runs.OutputDir, token, offset)
		return &apitypes.RunOutput{Data: data, Offset: from}, nil
	}
	return outputOf(ctx, s.peer, node, func(ctx context.Context, c *api.Client) (*apitypes.RunOutput, error) {
		return c.RunOutput(ctx, job, token, offset)
	})
}

func outputOf(ctx context.Context, peer peerFunc, node string, ask func(context.Context, *api.Client) (*apitypes.RunOutput, error)) (*apitypes.RunOutput, error) {
	client, err := peer(node)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, 4*time.Second)
	defer cancel()
	return ask(ctx, client)
}
