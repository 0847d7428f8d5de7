package operate

import (
	"context"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/submit"
)

// takeLifetime takes crmsh's lifetime, such as PT30S, from the end of "NAME [NODE] [LIFETIME]".
// Where a node could stand, only this form counts as one, unless a node has that name.
func takeLifetime(ctx context.Context, a *console.App, args []string) (rest []string, seconds int64, err error) {
	last := len(args) - 1
	d, err := console.ParseDuration(args[last])
	switch {
	case last == 2 && err != nil:
		return nil, 0, exit.Errorf(exit.Usage, "%w", err)
	case last == 0, err != nil, last == 1 && !strings.HasPrefix(args[1], "P"):
		return args, 0, nil
	case last == 1:
		st, err := a.API().Status(ctx)
		if err != nil {
			return nil, 0, err
		}
		if _, unknown := console.PickNodes(st, args[1:]); unknown == nil {
			return args, 0, nil
		}
	}
	return args[:last], max(int64(d.Seconds()), 1), nil
}

// moveFor is a move with a lifetime: a preference for the node with the score INFINITY, or without
// a node a ban from where the resource is. It ends the preferences of earlier such moves, which
// would hold the resource as strongly.
func moveFor(ctx context.Context, a *console.App, name string, req api.ResourceRequest) error {
	if req.Node == "" {
		return submit.Resources(ctx, a, []string{name}, "ban", req, true)
	}
	st, err := a.API().StateAsAllowed(ctx)
	if err != nil {
		return err
	}
	var earlier []string
	held := false
	for _, r := range st.Settings.Rules {
		if r.Resource == name && r.Score == "INFINITY" && r.Expires != 0 {
			if held = true; r.Node != req.Node {
				earlier = append(earlier, r.Node)
			}
		}
	}
	if !held { // a preference is accepted for a node that the resource cannot go to, and a move is not
		if _, err := submit.TryResources(ctx, a, []string{name}, "move", api.ResourceRequest{Node: req.Node, Force: true}); err != nil {
			return err
		}
	}
	req.Score = "INFINITY"
	if err := submit.Resources(ctx, a, []string{name}, "prefer", req, true); err != nil {
		return err
	}
	for _, node := range earlier {
		if err := submit.Resources(ctx, a, []string{name}, "clear", api.ResourceRequest{Node: node}, true); err != nil {
			return err
		}
	}
	return nil
}
