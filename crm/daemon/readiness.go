package daemon

import (
	"context"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/change/readiness"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// The scheduler has a goroutine of its own, since a dead disk can hold a question up for minutes.
const (
	readinessEvery = 2 * time.Second
	readinessShare = 40 * time.Millisecond // no further question begins in a turn after this time
	readinessLimit = 20 * time.Second      // for one answer

	// With more operations in flight the scheduler rests. Each turn would read all histories anew.
	readinessYields = 100
)

// runReadiness asks what this node would lack in a failover, a few questions at a time.
func (d *Daemon) runReadiness(ctx context.Context) {
	scheduler := &readiness.Scheduler{Node: d.name}
	var known uint64 // the configuration and nodes that the posts are made of
	var alerts []config.Alert
	var version int64 // of the alerts
	tick := time.NewTicker(readinessEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		st := d.machine.State()
		me := st.Nodes[d.name]
		if me == nil || me.Phase != state.PhaseMember || me.Incarnation != d.member.View().Incarnation {
			continue
		}
		if len(st.Pending) > readinessYields {
			continue
		}
		if changed := max(st.Changed["config"], st.Changed["nodes"]); changed != known && !readiness.Busy(st, d.name) {
			if version != st.Config.Version {
				version, alerts = st.Config.Version, api.Alerts(st)
			}
			known = changed
			scheduler.Follow(precheck.Posts(st, time.Now(), d.name, alerts), me.Faults(), time.Now())
			d.noteReadiness(ctx, scheduler)
		}
		d.checkReadinessOnce(ctx, scheduler)
	}
}

// checkReadinessOnce is one turn. It has at most one costly question.
func (d *Daemon) checkReadinessOnce(ctx context.Context, scheduler *readiness.Scheduler) {
	var mended []state.Cleanup
	turn, due := time.Now(), scheduler.Due(d.machine.State(), time.Now())
	for _, post := range due {
		if time.Since(turn) > readinessShare || readiness.Busy(d.machine.State(), d.name) {
			break
		}
		if post.Costly && ordersOf(d.machine.State(), d.name) > 0 {
			continue // it takes a decision, which is large in the middle of a large change
		}
		began := time.Now()
		answer := d.askSelf(ctx, post)
		mended = append(mended, scheduler.Take(post, answer, d.machine.State(), time.Now(), time.Since(began))...)
		if post.Costly {
			break
		}
	}
	if len(due) > 0 {
		d.noteReadiness(ctx, scheduler)
	}
	for _, c := range mended {
		d.log.Info("this node has again what was lacking", "resource", c.Resource)
		d.regained(ctx, c.Resource, c.Operation)
	}
}

// askSelf answers a post. An agent's program is not run for a resource that a person may be working on.
func (d *Daemon) askSelf(ctx context.Context, post *readiness.Post) precheck.Answer {
	if post.Costly && d.leftAlone(post.Subject) {
		return precheck.Answer{Status: agents.Cancelled}
	}
	ctx, cancel := context.WithTimeout(ctx, readinessLimit)
	defer cancel()
	m := d.cfg.machine(d.name, d.agents.Lookup)
	m.Routine, m.Sensitive = true, d.sensitive
	return m.Answer(ctx, []precheck.Question{post.Question})[0]
}

// noteReadiness publishes the scheduler's faults if they have changed.
func (d *Daemon) noteReadiness(ctx context.Context, scheduler *readiness.Scheduler) {
	found := scheduler.Faults()
	if before := d.readinessFaults.Swap(&found); before != nil && !slices.Equal(*before, found) {
		d.publishFaults(ctx)
	}
}
