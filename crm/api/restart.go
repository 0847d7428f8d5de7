package api

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// restart has a resource stopped and started again where it is. It is refused while the
// cluster may not stop it, because it would happen later then, to everybody's surprise.
func (s *Server) restart(r *http.Request, name string, force bool) (any, error) {
	st, now := s.backend.State(), time.Now()
	if !s.backend.Cluster().Quorum {
		return nil, apitypes.Errorf(apitypes.NoQuorum, "%s can not be restarted now: this node has no quorum", name)
	}
	if len(s.activeOn(name)) == 0 {
		return nil, apitypes.Errorf(apitypes.NotApplicable, "%s does not run: 'crm resource start %s'", name, name)
	}
	for _, node := range mapkeys.Sorted(st.Nodes) {
		if why := lookup.DegradedOn(st, name, node); st.Nodes[node].Phase == state.PhaseMember && strings.Contains(why, agents.CannotRestart) {
			return nil, apitypes.Errorf(apitypes.NotApplicable, "%s is not restarted, as its last monitor on %s said: %s; try again when 'crm status' no longer warns of that", name, node, why)
		}
	}
	cmd := state.Command{By: author(r.Context()), Restart: &state.Restart{Resource: name}}
	if cmd.TooNew(s.backend.Cluster().Format) != nil && !dryRun(r) {
		return s.stopAndStart(r, name)
	}
	after, err := s.decideWith(st, cmd, now)
	if err != nil {
		return nil, err
	}
	if held := s.held(name, ""); len(held) > 0 {
		return nil, apitypes.Errorf(apitypes.NotApplicable, "%s can not be restarted now: %s", name, strings.Join(held, "; "))
	}
	if !stops(after, state.Descendants(state.FindResource(st.Config.Policy, name))) {
		return nil, apitypes.Errorf(apitypes.NotApplicable, "%s can not be stopped now: see 'crm explain %s'", name, name)
	}
	if why := notStartedAgain(after, state.Descendants(state.FindResource(st.Config.Policy, name))); why != "" {
		return nil, apitypes.Errorf(apitypes.NotApplicable, "%s would not start again now, so it is not stopped: %s", name, why)
	}
	if to, err := lookup.Imagine(st, cmd, now); err == nil && !force {
		if why := s.stopsInVain(to, now); why != "" {
			return nil, apitypes.Errorf(apitypes.Unsafe, "%s (-F restarts it all the same)", why)
		}
	}
	at, why, unsure := s.firstObstacle(r.Context(), st, restarts(st, after.Plan.Current, after.Plan.Actions), now)
	if why != "" && !force {
		return nil, apitypes.Errorf(apitypes.Unsafe, "%s would stop, and not start again on %s: %s (-F restarts it all the same)", at.resource, at.node, why)
	}
	present := health.Outlook(st, after.Plan.Placement, s.backend.Cluster(), now)
	f := &forecast{after: after, doubts: unsure, balancing: lb.Compare(present, present, after.Plan.Actions)}
	s.countLosses(r.Context(), f)
	answer, err := s.change(r, cmd, name, name+" restarts")
	return f.noted(answer), err
}

// notStartedAgain says what holds a restart back. Accepted, it would come by surprise, as soon as
// that has ended.
func notStartedAgain(d *control.Decision, parts map[string]bool) string {
	for _, b := range lookup.Blocked(d) {
		if parts[state.BaseName(b.Resource)] && len(b.Reasons) > 0 {
			return b.Reasons[0].Text
		}
	}
	return ""
}

func stops(d *control.Decision, parts map[string]bool) bool {
	return slices.ContainsFunc(d.Plan.Actions, func(a policy.Action) bool {
		return a.Kind == policy.ResourceAction && a.Task == policy.TaskStop && parts[state.BaseName(a.Resource)]
	})
}

// stopLimit bounds how long stopAndStart waits for the resource to stop.
const stopLimit = 30 * time.Minute

// stopAndStart is restart while members with an older program do not know that command: it
// keeps the resource stopped, waits until it and what depends on it have stopped, and gives
// it back the role that it was asked to have. It goes on when the client goes away, so that
// nothing is left stopped by accident.
func (s *Server) stopAndStart(r *http.Request, name string) (any, error) {
	stopped, before := "Stopped", s.backend.State().Settings.Resources[name].TargetRole
	stop := state.Command{By: author(r.Context()), SetResource: &state.SetResource{Resource: name, TargetRole: &stopped}}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), stopLimit)
	defer cancel()
	first, err := s.propose(ctx, stop, name, name+" stops, to start again")
	if err != nil {
		return nil, err
	}
	stoppedAll := s.awaitStop(ctx, first.Index, name)
	again := state.Command{By: stop.By, SetResource: &state.SetResource{Resource: name, TargetRole: &before}}
	second, err := s.propose(context.WithoutCancel(ctx), again, name, name+" starts again")
	if err != nil {
		return nil, apitypes.Errorf(apitypes.AsError(err).Kind, "%s was stopped, but could not be started again: %v; 'crm resource start %s'", name, err, name)
	}
	if !stoppedAll {
		return nil, apitypes.Errorf(apitypes.NotApplicable, "%s could not be stopped: see 'crm status'", name)
	}
	second.Index, second.Text = first.Index, name+" restarts"
	return second, nil
}

// awaitStop says whether the resource has stopped everywhere.
func (s *Server) awaitStop(ctx context.Context, index uint64, name string) bool {
	ok := false
	s.follow(ctx, newFollower(index, name, s.before.get(index)), func(e apitypes.Event) error {
		ok = ok || e.Final != nil && e.Final.Result != apitypes.StillWorking
		return nil
	})
	return ok && len(s.activeOn(name)) == 0
}
