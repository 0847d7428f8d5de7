package cli

import (
	"context"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// firstAnswerLimit is how long a finished change waits for the checks of what it has started.
const firstAnswerLimit = 6 * time.Second

// startedWithChecks are the resources that a plan starts and that have health checks.
func (a *App) startedWithChecks(ctx context.Context, p *api.Plan) (names []string) {
	started := map[string]bool{}
	for _, action := range p.Actions {
		if action.Task == policy.TaskStart {
			started[state.BaseName(action.Resource)] = true
		}
	}
	if len(started) == 0 {
		return nil
	}
	d, err := a.presentDecoded(ctx)
	if err != nil {
		return nil
	}
	state.EachResource(d.Policy, func(r *policy.Resource) {
		if started[r.ID] && slices.ContainsFunc(r.Operations.List, func(op policy.Op) bool { return op.Check() != "" }) {
			names = append(names, r.ID)
		}
	})
	return names
}

// tellFirstAnswers runs the checks of what a change has started. They could not be tried beforehand,
// and a mistyped one would show only after its grace, as a restart.
func (a *App) tellFirstAnswers(ctx context.Context, p *api.Plan) {
	ctx, cancel := context.WithTimeout(ctx, firstAnswerLimit)
	defer cancel()
	for _, name := range a.startedWithChecks(ctx, p) {
		results, _ := a.API().RunChecks(ctx, name) // the change is done, whatever comes of this
		if i := slices.IndexFunc(results, func(r api.CheckResult) bool { return r.Result == api.CheckFailed }); i >= 0 {
			a.note("note: %s does not pass its check yet (%s: %s), and counts as failed unless it does within the check's grace. To ask again: crm check %[1]s",
				name, results[i].Asked, results[i].Answer)
		}
	}
}
