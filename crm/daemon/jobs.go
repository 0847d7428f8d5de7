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

// runScheduler orders the runs of jobs while this node leads.
func (d *Daemon) runScheduler(ctx context.Context) {
	var plans scheduler.Scheduler
	var clock scheduler.Clock
	var compared time.Time
	for term := uint64(0); ctx.Err() == nil; {
		changed := d.machine.entries.wait()
		var wake <-chan time.Time
		if led := d.led.Load(); led != nil && len(d.State().Jobs.Jobs) > 0 {
			if now := time.Now(); term != led.term || now.Sub(compared) > clockCheck || jumped(compared, now) {
				term, compared, clock = led.term, now, d.compareClocks(ctx)
				continue
			}
			cmd, next := plans.Plan(d.State(), led.decision, time.Now(), clock)
			if cmd != nil && d.order(ctx, led.term, *cmd) {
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
	if err != nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, proposalLimit)
	defer cancel()
	out, err := d.member.ProposeAsLeader(ctx, term, data)
	answer, _ := out.Value.(state.Outcome)
	return err == nil && answer.Refused == nil
}

// compareClocks asks the members for their time. One that does not answer at once does not count.
func (d *Daemon) compareClocks(ctx context.Context) scheduler.Clock {
	ctx, cancel := context.WithTimeout(ctx, askLimit)
	defer cancel()
	var asking sync.WaitGroup
	var mu sync.Mutex
	s, ahead := d.State(), map[string]time.Duration{}
	for name, n := range s.Nodes {
		client, err := d.peer(name)
		if name == d.name || n.Phase != state.PhaseMember || err != nil {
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
	return scheduler.Agree(d.name, time.Now(), ahead, time.UnixMilli(s.Jobs.Clock))
}

func (d *Daemon) newRunner() *runner.Runner {
	return runner.New(runner.Config{
		Node: d.name, RunDir: filepath.Join(d.cfg.RunDir, "attempts"), OutputDir: filepath.Join(d.cfg.StateDir, "runs"),
		Secret: d.secret, Report: d.reportRun, Log: d.log.Named("jobs"),
	})
}

// runRunner hands each new book to the runner, from this daemon's join on.
func (d *Daemon) runRunner(ctx context.Context) {
	defer d.runs.Close()
	if d.machine.await(ctx, func(*state.State) bool { return d.joined() }) != nil {
		return
	}
	for boot := d.member.View().Boot; ctx.Err() == nil; {
		changed := d.machine.entries.wait()
		d.runs.Sync(d.State().Jobs, boot)
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

// reportRun returns when the log no longer has an attempt as running, or ctx ends.
func (d *Daemon) reportRun(ctx context.Context, token uint64, end jobstate.End) {
	d.reportEnd(ctx, token, end, func(r jobstate.Report) state.Command { return state.Command{RunEnded: &r} })
}

// reportEnd proposes the end of a supervised command, once this daemon is known, if the state still waits for it.
func (d *Daemon) reportEnd(ctx context.Context, token uint64, end jobstate.End, as func(jobstate.Report) state.Command) {
	incarnation := d.member.View().Incarnation
	cmd := as(jobstate.Report{Node: d.name, Incarnation: incarnation, Token: token, End: end})
	cmd.By = d.name
	if d.machine.await(ctx, func(s *state.State) bool { return s.Nodes[d.name] != nil && s.Nodes[d.name].Incarnation == incarnation }) != nil ||
		state.Rehearse(d.State(), cmd) != nil {
		return
	}
	if err := d.proposeWithRetry(ctx, cmd); err != nil && !errors.Is(err, context.Canceled) {
		d.log.Debug("the end of a command came too late", "token", token, "reason", err)
	}
}

// endRuns ends this node's attempts without waiting for them.
func (d *Daemon) endRuns(why string) {
	ended, cancel := context.WithCancel(context.Background())
	cancel()
	d.runs.EndAll(ended, why)
}

// RunOutput asks a member for an attempt's output.
func (d *Daemon) RunOutput(ctx context.Context, node, job string, token uint64, offset int64) (*apitypes.RunOutput, error) {
	if node == d.name {
		data, from := runner.Read(d.runs.OutputDir, token, offset)
		return &apitypes.RunOutput{Data: data, Offset: from}, nil
	}
	return d.outputOf(ctx, node, func(ctx context.Context, c *api.Client) (*apitypes.RunOutput, error) {
		return c.RunOutput(ctx, job, token, offset)
	})
}

func (d *Daemon) outputOf(ctx context.Context, node string, ask func(context.Context, *api.Client) (*apitypes.RunOutput, error)) (*apitypes.RunOutput, error) {
	client, err := d.peer(node)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, 4*time.Second)
	defer cancel()
	return ask(ctx, client)
}
