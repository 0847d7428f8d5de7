package configure

import (
	"context"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/submit"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// startedWithChecks are the resources that a plan starts and that have health checks.
func startedWithChecks(ctx context.Context, a *console.App, p *api.Plan) (names []string) {
	started := map[string]bool{}
	for _, action := range p.Actions {
		if action.Task == policy.TaskStart {
			started[state.BaseName(action.Resource)] = true
		}
	}
	if len(started) == 0 {
		return nil
	}
	d, err := PresentDecoded(ctx, a)
	if err != nil {
		return nil
	}
	state.EachResource(d.Policy, func(r *policy.Resource) {
		if started[r.ID] && len(precheck.ChecksOf(r)) > 0 {
			names = append(names, r.ID)
		}
	})
	return names
}

// tellFirstAnswers runs the checks of what a change has started. They could not be tried beforehand,
// and a mistyped one would show only after its grace, as a restart.
func tellFirstAnswers(ctx context.Context, a *console.App, p *api.Plan) {
	submit.TellAnswers(ctx, a, startedWithChecks(ctx, a, p))
}

// tellStillFailed names what stays stopped beside a change that has gone well, because it
// has failed before. After one member of a group is corrected, a later member that failed too
// still needs a cleanup.
func tellStillFailed(ctx context.Context, a *console.App, changes []config.Change) {
	st, err := a.API().Status(ctx)
	if err != nil {
		return // the change is made all the same
	}
	failed := map[string]bool{}
	for _, n := range st.Nodes {
		for _, f := range n.FailCounts {
			failed[f.Resource] = true
		}
	}
	var names []string
	var walk func(api.Resource)
	walk = func(r api.Resource) {
		if len(r.Children) == 0 && r.Role == policy.RoleStopped && !r.Disabled && r.Pending == "" && failed[r.ID] {
			names = append(names, r.ID)
		}
		for _, child := range r.Children {
			walk(child)
		}
	}
	for _, top := range st.Resources {
		inside := console.Parts([]api.Resource{top}, []string{top.ID})
		for _, c := range changes {
			if inside[c.ID] {
				walk(top)
				break
			}
		}
	}
	if len(names) > 0 {
		a.Note("note: %s stopped, because of earlier failures: 'crm resource cleanup %s' lets the cluster try again", stay(names), strings.Join(names, " "))
	}
}

func stay(names []string) string {
	if len(names) == 1 {
		return names[0] + " stays"
	}
	return strings.Join(names, ", ") + " stay"
}
