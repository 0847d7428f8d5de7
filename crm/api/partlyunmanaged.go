package api

import (
	"fmt"
	"maps"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// unmanagedFollowers tells of what is left alone and cannot follow a change of the promoted node: a resource that must
// run with that role, and an instance that learns of its primary only by a notification. placed is the result of the moves.
func unmanagedFollowers(c *policy.Config, placed []policy.Placement, moves []Movement) (out []string) {
	for _, m := range moves {
		from, to := promotedNodes(m.From), promotedNodes(m.To)
		if len(from) != 1 || len(to) != 1 || from[0] == to[0] {
			continue
		}
		followers := followersOfRole(c, m.Resource)
		for _, p := range placed {
			switch name := state.BaseName(p.Resource); {
			case !p.Unmanaged || !active(p):
			case followers[name] && p.Node == from[0]:
				out = append(out, fmt.Sprintf("%s is unmanaged or in maintenance, and would stay on %s while %s is promoted on %s", name, p.Node, m.Resource, to[0]))
			case name == m.Resource && notifies(state.FindResource(c, cloneOf(c, name))) && !keepsRecord(state.FindResource(c, name)):
				out = append(out, fmt.Sprintf("%s is in maintenance on %s, and would not be told of the promotion on %s: it may follow %s until it restarts", name, p.Node, to[0], from[0]))
			}
		}
	}
	return out
}

// ofPartedFollowers finds what must run with a promoted instance, and was left alone on another node.
func (b *statusBuilder) ofPartedFollowers() (out []Finding) {
	if !slices.ContainsFunc(b.decision.Plan.Current, func(p policy.Placement) bool { return p.Unmanaged }) {
		return nil
	}
	for _, name := range mapkeys.Sorted(b.placed) {
		promoted := promotedNodes(b.placed[name])
		if len(promoted) != 1 {
			continue
		}
		for _, follower := range mapkeys.Sorted(followersOfRole(b.state.Config.Policy, name)) {
			if at := b.placed[follower]; len(at) == 1 && at[0].Unmanaged && active(at[0]) && at[0].Node != promoted[0] {
				out = append(out, Finding{
					Kind: FindingOther, Critical: true, Resource: follower, Node: at[0].Node,
					Text: fmt.Sprintf("%s is promoted on %s, and %s stays on %s while it is unmanaged or in maintenance", name, promoted[0], follower, at[0].Node),
				})
			}
		}
	}
	return out
}

// followersOfRole are the resources that must run with the promoted instance of a primitive's clone.
func followersOfRole(c *policy.Config, primitive string) map[string]bool {
	followers := map[string]bool{}
	for _, k := range c.Constraints {
		x := k.Colocation
		if x == nil || x.Score != "INFINITY" || x.NodeAttribute != "" || x.WithRole != string(policy.RolePromoted) && x.WithRole != "Master" {
			continue
		}
		if state.Descendants(state.FindResource(c, x.With))[primitive] {
			maps.Copy(followers, state.Descendants(state.FindResource(c, x.Resource)))
		}
	}
	return followers
}

func notifies(clone *policy.Resource) bool {
	return clone != nil && slices.ContainsFunc(clone.Meta, func(set policy.NVSet) bool {
		return slices.ContainsFunc(set.Pairs, func(p policy.Pair) bool { return p.Name == "notify" && policy.IsTrue(p.Value) })
	})
}
