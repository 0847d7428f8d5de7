package api

import (
	"fmt"

	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// unmanagedFollowers tells of what is left alone and cannot follow a change of the promoted node: a resource that must
// run with that role, and an instance that learns of its primary only by a notification. placed is the result of the moves.
func unmanagedFollowers(c *policy.Config, placed []policy.Placement, moves []lookup.Movement) (out []string) {
	for _, m := range moves {
		from, to := lookup.PromotedNodes(m.From), lookup.PromotedNodes(m.To)
		if len(from) != 1 || len(to) != 1 || from[0] == to[0] {
			continue
		}
		followers := lookup.FollowersOfRole(c, m.Resource)
		for _, p := range placed {
			switch name := state.BaseName(p.Resource); {
			case !p.Unmanaged || !lookup.Active(p):
			case followers[name] && p.Node == from[0]:
				out = append(out, fmt.Sprintf("%s is unmanaged or in maintenance, and would stay on %s while %s is promoted on %s", name, p.Node, m.Resource, to[0]))
			case name == m.Resource && lookup.Notifies(state.FindResource(c, lookup.CloneOf(c, name))) && !db.KeepsRecord(state.FindResource(c, name)):
				out = append(out, fmt.Sprintf("%s is in maintenance on %s, and would not be told of the promotion on %s: it may follow %s until it restarts", name, p.Node, to[0], from[0]))
			}
		}
	}
	return out
}
