package submit

import (
	"cmp"
	"context"
	"strings"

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
		if len(dry.Plan.Actions) > 0 && !monitorsOnly(a, dry.Plan) {
			a.Note("%s", strings.TrimRight(PlanText(dry.Plan), "\n"))
			if err := a.Confirm("", "Continue?"); err != nil {
				return err
			}
		}
	}
	change, err := afterProbing(a, func() (*api.Change, error) { return a.API().Maintenance(ctx, req, false) })
	if err != nil {
		return err
	}
	return Follow(ctx, a, change)
}

// Node carries a verb out. With shows, what it leads to is shown first,
// and asked about when services are moved or end.
func Node(ctx context.Context, a *console.App, node, verb string, req api.NodeRequest, shows bool) error {
	change := func(dry bool) (*api.Change, error) {
		return changeOf(a, verb, false, func() (*api.Change, error) { return a.API().Node(ctx, node, verb, req, dry) })
	}
	if !a.Yes && (shows || verb == "online" && a.Interactive) {
		dry, err := change(true)
		if err != nil {
			return err
		}
		plan, about := cmp.Or(dry.Plan, &api.Plan{}), eviction
		switch {
		case !shows:
			about = homecoming
		case verb == "ready" && a.Interactive && len(plan.Moves) == 0:
			about = resumption
		}
		if err := confirmEach(a, about, plan); err != nil {
			return err
		}
	} else if verb == "online" {
		noteResets(ctx, a, func() (*api.Change, error) { return a.API().Node(ctx, node, verb, req, true) })
	}
	c, err := change(false)
	if err != nil {
		return err
	}
	return Follow(ctx, a, c)
}
