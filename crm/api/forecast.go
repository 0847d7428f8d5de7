package api

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// forecast is what the cluster decides without and with an operator's command. All refusals and notes
// of a standby, ban or move read the same one.
type forecast struct {
	now           time.Time
	from, to      *state.State
	before, after *control.Decision
	moves         []lookup.Movement
	doubts        []string // what the nodes that would take over have said, or that they have not answered
	balancing     lb.Effects
	tested        []string // the stops of what a tracked script tests
	testedNotes   []string // the same under addresses that are leaving or in maintenance, which is no reason to refuse
}

func (s *Server) forecast(st *state.State, cmd state.Command, now time.Time) (f *forecast, err error) {
	f = &forecast{now: now, from: st}
	if f.before, err = s.backend.Decision(now); err != nil {
		return nil, apitypes.Errorf(apitypes.Internal, "no decision: %v", err)
	}
	if f.to, err = lookup.Imagine(st, cmd, now); err != nil {
		return nil, err
	}
	if f.after, err = s.decide(f.to, now); err != nil {
		return nil, err
	}
	if next := withoutEndedReports(f.to, f.before.Plan.Placement, f.after.Plan.Placement, now); next != f.to {
		if f.after, err = s.decide(next, now); err != nil {
			return nil, err
		}
	}
	f.moves = lookup.Movements(f.before.Plan.Placement, f.after.Plan.Placement)
	c, actions := s.backend.Cluster(), newActions(f.before, []*control.Decision{f.after}, nil)
	f.tested, f.testedNotes = stopsTested(st, f.after.Plan.Placement, actions, now)
	f.balancing = lb.Compare(health.Outlook(st, f.before.Plan.Placement, c, now), health.Outlook(f.to, f.after.Plan.Placement, c, now), actions)
	return f, nil
}

// weigh refuses a standby or ban that does harm, unless it is forced. The forecast is nil for a
// command that cannot be planned: what is wrong with that shows when it is proposed.
func (s *Server) weigh(ctx context.Context, cmd state.Command, force bool) (*forecast, error) {
	f, err := s.forecast(s.backend.State(), cmd, time.Now())
	if err != nil || force {
		return f, nil
	}
	if err := f.unservedError(); err != nil {
		return nil, err
	}
	why := strings.Join(slices.Concat(promotionDoubts(f.from, f.moves), unmanagedFollowers(f.to.Config.Policy, f.after.Plan.Placement, f.moves)), "; ")
	if why == "" {
		why = f.leavesNoPrimary()
	}
	if why == "" {
		why = strings.Join(stalledWrites(f.to, f.moves), "; ")
	}
	if why == "" {
		why = f.stopsForGood()
	}
	if why == "" {
		why, f.doubts = s.unstartable(ctx, f.to, f.before.Plan.Current, f.after.Plan.Placement, f.after.Plan.Actions, f.now)
	}
	if why == "" {
		why = strings.Join(failedTests(f.to, f.moves), "; ")
	}
	if why == "" {
		why = strings.Join(f.tested, "; ")
	}
	if why == "" {
		why = s.leavesFailingServers(ctx, f)
	}
	if why == "" {
		why = s.unstartableLater(ctx, f)
	}
	if why == "" {
		why = s.awaitReplicas(ctx, f)
	}
	if why != "" {
		return nil, apitypes.Errorf(apitypes.Unsafe, "%s (-F does it all the same)", why)
	}
	s.countLosses(ctx, f)
	return f, nil
}

// noted adds the doubts, and the connections that end, to the answer of the command that was weighed.
func (f *forecast) noted(answer any) any {
	if c, ok := answer.(*apitypes.Change); ok && c != nil && f != nil {
		c.Notes = append(c.Notes, f.doubts...)
		if !c.DryRun && c.Changed {
			c.Resets = slices.Concat(f.balancing.Resets, f.tested, f.testedNotes)
		}
	}
	return answer
}

// unservedError refuses a command that takes the last server of a virtual server.
func (f *forecast) unservedError() error {
	return (&apitypes.Plan{Unserved: f.balancing.Unserved}).UnservedError()
}
