package dashboard

import (
	"context"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

const (
	answerLimit = 6 * time.Second // for the checks of one change; above a check's default timeout
	comingUp    = 3 * time.Second // after its start, a service may still be opening its port
)

// askChecks runs the checks of what a change has started, or has left failing as a clean-up may.
// A start succeeds also on a node where
// the service is broken, and whoever reads "Done" closes the page.
func (d *Dashboard) askChecks(ctx context.Context, p *progress, f followed, steps []doneStep, events []history.Event) {
	ctx, cancel := context.WithTimeout(ctx, answerLimit)
	defer cancel()
	var started []string
	for _, s := range steps {
		if s.ok && (s.task == policy.TaskStart || s.task == policy.TaskPromote) && !slices.Contains(started, s.resource) {
			started = append(started, s.resource)
		}
	}
	st := d.overview.current().Status
	if path := find(st.Resources, f.change.Object); path != nil && len(steps) == 0 && path[len(path)-1].Role != policy.RoleStopped && !path[len(path)-1].Unmanaged && !path[len(path)-1].Disabled {
		started = append(started, f.change.Object)
	}
	for _, name := range started {
		if _, err := d.permits.RunChecks(ctx, name); err != nil && apiError(err).Kind == api.Privilege {
			continue
		}
		results, _ := d.client.RunChecks(ctx, name) // most resources have no check
		at := slices.IndexFunc(results, func(r api.CheckResult) bool { return r.Result == api.CheckFailed && r.Server == "" })
		if at < 0 {
			continue
		}
		r := results[at]
		p.Lines = append(p.Lines, outcome{badge: checkFails, Text: r.Resource + " on " + r.Node + ": " + r.Asked + ": " + r.Answer})
		if p.badge = (badge{warning, "Done, but a check fails"}); justStarted(name, events) {
			p.badge, p.Over = badge{busy, "Under way"}, false
			return
		}
	}
}

func justStarted(name string, events []history.Event) bool {
	return slices.ContainsFunc(events, func(e history.Event) bool {
		return e.Task == policy.TaskStart && state.BaseName(e.Resource) == name && time.Since(e.At).Abs() < comingUp
	})
}
