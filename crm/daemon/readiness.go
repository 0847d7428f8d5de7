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
	"github.com/holdfast-ha/holdfast/crm/internal/node/local"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/notify"
)

// The scheduler has a goroutine of its own, since a dead disk can hold a question up for minutes.
const (
	readinessEvery = 2 * time.Second
	readinessShare = 40 * time.Millisecond // no further question begins in a turn after this time
	readinessLimit = 20 * time.Second      // for one answer

	// With more operations in flight the scheduler pauses, because each turn would read all histories again.
	readinessYields = 100
)

// readinessService checks whether this node could take over resources.
type readinessService struct {
	local.Node
	checker       func() precheck.Machine
	sensitive     func(params map[string]string) []string
	leftAlone     func(resource string) bool
	regained      func(ctx context.Context, resource, operation string)
	publishFaults func(context.Context)

	faults foundFaults
}

// run asks what this node would lack in a failover, a few questions at a time.
func (s *readinessService) run(ctx context.Context) {
	scheduler := &readiness.Scheduler{Node: s.Name}
	var known uint64 // the configuration and nodes that the posts are made of
	var alerts []config.Alert
	var version int64 // of the alerts
	tick := time.NewTicker(readinessEvery)
	defer tick.Stop()
	for notify.Wait(ctx, tick.C) == nil {
		st := s.Machine.State()
		me := st.Nodes[s.Name]
		if me == nil || me.Phase != state.PhaseMember || me.Incarnation != s.View().Incarnation {
			continue
		}
		if len(st.Pending) > readinessYields {
			continue
		}
		if changed := max(st.Changed["config"], st.Changed["nodes"]); changed != known && !st.Unsettled(s.Name) {
			if version != st.Config.Version {
				version, alerts = st.Config.Version, api.Alerts(st)
			}
			known = changed
			scheduler.Follow(precheck.Posts(st, time.Now(), s.Name, alerts), me.Faults(), time.Now())
			s.noteReadiness(ctx, scheduler)
		}
		s.checkReadinessOnce(ctx, scheduler)
	}
}

// checkReadinessOnce is one turn. It has at most one costly question.
func (s *readinessService) checkReadinessOnce(ctx context.Context, scheduler *readiness.Scheduler) {
	var mended []state.Cleanup
	turn, due := time.Now(), scheduler.Due(s.Machine.State(), time.Now())
	for _, post := range due {
		if time.Since(turn) > readinessShare || s.Machine.State().Unsettled(s.Name) {
			break
		}
		if post.Costly && ordersOf(s.Machine.State(), s.Name) > 0 {
			continue // it takes a decision, which is large in the middle of a large change
		}
		began := time.Now()
		answer := s.askSelf(ctx, post)
		mended = append(mended, scheduler.Take(post, answer, s.Machine.State(), time.Now(), time.Since(began))...)
		if post.Costly {
			break
		}
	}
	if len(due) > 0 {
		s.noteReadiness(ctx, scheduler)
	}
	for _, c := range mended {
		s.Log.Info("a missing prerequisite is available again on this node", "resource", c.Resource)
		s.regained(ctx, c.Resource, c.Operation)
	}
}

// askSelf answers a post. An agent's program is not run for a resource that a person may be working on.
func (s *readinessService) askSelf(ctx context.Context, post *readiness.Post) precheck.Answer {
	if post.Costly && s.leftAlone(post.Subject) {
		return precheck.Answer{Status: agents.Cancelled}
	}
	ctx, cancel := context.WithTimeout(ctx, readinessLimit)
	defer cancel()
	m := s.checker()
	m.Routine, m.Sensitive = true, s.sensitive
	return m.Answer(ctx, []precheck.Question{post.Question})[0]
}

// noteReadiness publishes the scheduler's faults if they have changed.
func (s *readinessService) noteReadiness(ctx context.Context, scheduler *readiness.Scheduler) {
	found := scheduler.Faults()
	if before := s.faults.Swap(&found); before != nil && !slices.Equal(*before, found) {
		s.publishFaults(ctx)
	}
}
