package api

import (
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/internal/service/nodetest"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// stop stops a resource. A script is shown no plan, so a note tells it of nodes that lose their last fence device,
// and of what the stop does to virtual servers and tracked scripts.
func (s *Server) stop(r *http.Request, rsc *policy.Resource, force bool) (any, error) {
	cmd, note := state.Command{SetResource: &state.SetResource{Resource: rsc.ID, TargetRole: new("Stopped")}}, ""
	if !force {
		if why := s.harmOfStop(cmd); why != "" {
			return nil, apitypes.Errorf(apitypes.Unsafe, "%s (-F stops it all the same)", why)
		}
	}
	var f *forecast
	if rsc.Class == "stonith" && !dryRun(r) {
		if plan, err := s.preview(cmd); err == nil { // of an error the change itself tells
			note = plan.ExposedText()
		}
	} else if st := s.backend.State(); len(lb.View{State: st}.VirtualServers())+len(nodetest.All(st.Config.Policy)) > 0 && !dryRun(r) {
		f, _ = s.weigh(r.Context(), cmd, true) // with force nothing is refused
	}
	if rsc.Class != "stonith" {
		note = s.notStartable(rsc.ID)
	}
	answer, err := s.change(r, cmd, rsc.ID, rsc.ID+" shall stop")
	return withNote(withNote(f.noted(answer), note), f.stopsWithTest(rsc)), err
}

// stopsWithTest names what stops because it may run only where a stopped script passes, or is "".
func (f *forecast) stopsWithTest(stopped *policy.Resource) string {
	if f == nil {
		return ""
	}
	var names []string
	for _, t := range nodetest.All(f.from.Config.Policy) {
		if t.Forbids && state.Descendants(stopped)[t.Name] && len(lookup.ActiveNodes(f.from, f.before.Plan.Placement, t.Resource)) > 0 {
			names = append(names, t.Resource)
		}
	}
	if len(names) == 0 {
		return ""
	}
	return strings.Join(names, ", ") + " may run only where this script passes, and stops too: 'crm resource start " + stopped.ID + "' takes that back"
}

// notStartable says that a resource runs on a node where nothing can start now, or is "".
func (s *Server) notStartable(name string) string {
	if d, err := s.backend.Decision(time.Now()); err == nil {
		if exposed := d.Exposed(s.activeOn(name)); len(exposed) > 0 {
			return name + " may not start again: " + exposed[0].Text
		}
	}
	return ""
}

// harmOfStop tells of an unmanaged resource that a stop would end, or of one that it would hand to a node which
// fails its test. Otherwise it is "", also for a command that cannot be planned.
func (s *Server) harmOfStop(cmd state.Command) string {
	st, now := s.backend.State(), time.Now()
	to, err := lookup.Imagine(st, cmd, now)
	if err != nil {
		return ""
	}
	if why := s.besideUnmanaged(to, now); why != "" || len(nodetest.All(st.Config.Policy)) == 0 {
		return why
	}
	f, err := s.forecast(st, cmd, now)
	if err != nil {
		return ""
	}
	return strings.Join(failedTests(f.to, f.moves), "; ")
}

// releasedBy tells of the interruptions that have waited for the start of a fence device, or that follow the
// results of a test. Otherwise it is "".
func (s *Server) releasedBy(rsc *policy.Resource, start state.Command) string {
	parts := state.Descendants(rsc)
	tests := slices.ContainsFunc(nodetest.All(s.backend.State().Config.Policy), func(t nodetest.Test) bool { return parts[t.Name] && !t.Forbids })
	if tests && len(s.activeOn(rsc.ID)) == 0 {
		return "what tracks " + rsc.ID + " moves if its results call for that, which may reset connections"
	} else if rsc.Class != "stonith" {
		return ""
	}
	plan, err := s.preview(start)
	if err != nil || !slices.ContainsFunc(plan.Actions, health.Interrupts) {
		return ""
	}
	return "an earlier change has waited for a fence device: the cluster now " + health.Deeds(plan.Actions)
}
