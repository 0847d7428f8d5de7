package submit

import (
	"cmp"
	"context"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
)

// EndMaintenance ends the setting of the cluster. If there is one, what follows is asked about.
func EndMaintenance(ctx context.Context, a *console.App, isSet bool) error {
	req := api.MaintenanceRequest{Off: true}
	if isSet && !a.Yes {
		dry, err := afterProbing(a, func() (*api.Change, error) { return a.API().Maintenance(ctx, req, true) })
		if err != nil {
			return err
		}
		q := question{found: findingsOf(dry.Plan), always: len(dry.Plan.Actions) > 0 && acts(a, dry.Plan)}
		if q.always {
			q.summary = planText(dry.Plan)
		}
		if err := review(a, q); err != nil {
			return err
		}
	}
	change, err := afterProbing(a, func() (*api.Change, error) { return a.API().Maintenance(ctx, req, false) })
	if err != nil {
		return err
	}
	return Follow(ctx, a, change)
}

// Node carries a verb out. With shows, it first asks if services move or end. A fencing has had
// its own question.
func Node(ctx context.Context, a *console.App, node, verb string, req api.NodeRequest, shows bool) error {
	change := func(dry bool) (*api.Change, error) {
		return changeOf(a, verb, false, func() (*api.Change, error) { return a.API().Node(ctx, node, verb, req, dry) })
	}
	if !a.Yes && (shows || a.Interactive && verb != "fence" && verb != "confirm-off") {
		dry, err := change(true)
		if err != nil {
			return err
		}
		summary := noSummary
		if shows {
			summary = allMoves
		} else if verb == "online" {
			summary = movesBack
		}
		if err := reviewSummary(a, summary, cmp.Or(dry.Plan, &api.Plan{})); err != nil {
			return err
		}
	}
	c, err := change(false)
	if err != nil {
		return err
	}
	return Follow(ctx, a, c)
}
