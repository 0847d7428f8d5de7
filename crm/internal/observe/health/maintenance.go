package health

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

func (b *builder) maintenance() {
	b.resourcesInMaintenance(b.config.Resources)
	if b.out.Options.Maintenance {
		b.warn(ClusterMaintenance, "the cluster is in maintenance").since(lookup.Time(b.state.Settings.Cluster.At)).fix("crm maintenance off")
	}
}

// resourcesInMaintenance finds the resources that ran when their own maintenance began. No monitor would notice their end.
func (b *builder) resourcesInMaintenance(list []policy.Resource) {
	for i := range list {
		switch r := &list[i]; {
		case !policy.IsTrue(lookup.Meta(r, "maintenance")):
			b.resourcesInMaintenance(r.Children)
		case b.anyActive(r):
			b.warn(ResourceMaintenance, "%s is in maintenance, and not monitored", r.ID).about(r.ID, "").fix("crm resource maintenance " + r.ID + " off")
		}
	}
}

func (b *builder) anyActive(r *policy.Resource) bool {
	return slices.ContainsFunc(b.placed[r.ID], lookup.Active) || slices.ContainsFunc(r.Children, func(member policy.Resource) bool { return b.anyActive(&member) })
}

// unmanagedAndStopped finds what should run, and stays stopped because the cluster may not touch it, as after the loss
// of its node. There is neither a failure nor a blocked start then.
func (b *builder) unmanagedAndStopped() {
	for _, r := range b.out.Resources {
		tell := func(role policy.Role, word string) {
			if names := unmanagedAs(r, role); len(names) > 0 {
				b.warn(UnmanagedStopped, "%s: %s; the cluster does not act on resources that are unmanaged or in maintenance", strings.Join(names, ", "), word).about(r.ID, "")
			}
		}
		tell(policy.RoleStopped, "stopped")
		tell(policy.RoleUnpromoted, "not promoted anywhere")
	}
}

// unmanagedAs names the unmanaged primitives of a resource whose highest role is the given one.
func unmanagedAs(r apitypes.Resource, role policy.Role) []string {
	var names []string
	for _, child := range r.Children {
		names = append(names, unmanagedAs(child, role)...)
	}
	if r.Kind == policy.Primitive && r.Unmanaged && r.Role == role && !r.Disabled && !r.Orphaned && !r.Failed && !r.StandsBy && !r.AwaitsTicket && r.Pending == "" {
		names = append(names, r.ID)
	}
	return names
}

// followersApart finds what must run with a promoted instance, and is unmanaged on another node.
func (b *builder) followersApart() {
	if !slices.ContainsFunc(b.decision.Plan.Current, func(p policy.Placement) bool { return p.Unmanaged }) {
		return
	}
	for _, name := range mapkeys.Sorted(b.placed) {
		promoted := lookup.PromotedNodes(b.placed[name])
		if len(promoted) != 1 {
			continue
		}
		for _, follower := range mapkeys.Sorted(lookup.FollowersOfRole(b.state.Config.Policy, name)) {
			if at := b.placed[follower]; len(at) == 1 && at[0].Unmanaged && lookup.Active(at[0]) && at[0].Node != promoted[0] {
				b.critical(FollowerApart, "%s is promoted on %s, and %s stays on %s while it is unmanaged or in maintenance", name, promoted[0], follower, at[0].Node).
					about(follower, at[0].Node)
			}
		}
	}
}

// placeLeftRunning shows the resources that a node did not stop when its daemon ended, as in maintenance.
// The engine sees an empty node, but nothing has stopped them.
//
// Invariant: they are not reported as stopped. The operator's next step would be to use their disk elsewhere.
func (b *builder) placeLeftRunning() {
	for _, node := range mapkeys.Sorted(b.state.Nodes) {
		kept := b.state.Nodes[node].Kept
		if len(kept) == 0 {
			continue
		}
		b.out.Placement = slices.Clone(b.out.Placement) // the decision is shared
		stopped := map[string][]*policy.Placement{}
		for i, p := range b.out.Placement {
			if name := state.BaseName(p.Resource); !lookup.Active(p) {
				stopped[name] = append(stopped[name], &b.out.Placement[i])
			}
		}
		for _, k := range kept {
			name := state.BaseName(k.Resource)
			if free := stopped[name]; len(free) > 0 {
				free[0].Node, free[0].Role, free[0].Unmanaged = node, b.keptRole(k), true
				stopped[name] = free[1:]
			}
		}
	}
}

func (b *builder) keptRole(k state.Kept) policy.Role {
	switch clone := lookup.CloneOf(b.config, state.BaseName(k.Resource)); {
	case k.Promoted:
		return policy.RolePromoted
	case clone != "" && lookup.Promotable(b.config, clone):
		return policy.RoleUnpromoted
	}
	return policy.RoleStarted
}

// LeftRunningText is the warning of resources that a node did not stop when its daemon ended.
func LeftRunningText(node, resources string) string {
	return fmt.Sprintf("%s left the cluster without stopping %s, which may still run there unmonitored: start the node's daemon, or run 'crm node fence %s'", node, resources, node)
}

func (b *builder) leftRunning() {
	for _, node := range mapkeys.Sorted(b.state.Nodes) {
		var names []string
		for _, k := range b.state.Nodes[node].Kept {
			names = append(names, state.BaseName(k.Resource))
		}
		if len(names) > 0 {
			b.warn(LeftRunning, "%s", LeftRunningText(node, strings.Join(names, ", "))).on(node)
		}
	}
}
