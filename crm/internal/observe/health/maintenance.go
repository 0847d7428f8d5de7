package health

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

func maintenance(b *report.Builder) {
	resourcesInMaintenance(b, b.Config.Resources)
	if b.Out.Options.Maintenance {
		b.Warn(ClusterMaintenance, "the cluster is in maintenance").WithSince(lookup.Time(b.State.Settings.Cluster.At)).WithFix("crm maintenance off")
	}
}

// resourcesInMaintenance finds the resources that ran when their own maintenance began. No monitor would notice their end.
func resourcesInMaintenance(b *report.Builder, list []policy.Resource) {
	for i := range list {
		switch r := &list[i]; {
		case !policy.IsTrue(static.Lookup(r.Meta, "maintenance").Any()):
			resourcesInMaintenance(b, r.Children)
		case anyActive(b, r):
			b.Warn(ResourceMaintenance, "%s is in maintenance, and not monitored", r.ID).About(r.ID, "").WithFix("crm resource maintenance " + r.ID + " off")
		}
	}
}

func anyActive(b *report.Builder, r *policy.Resource) bool {
	return slices.ContainsFunc(b.Placed[r.ID], lookup.Active) || slices.ContainsFunc(r.Children, func(member policy.Resource) bool { return anyActive(b, &member) })
}

// unmanagedAndStopped finds what should run, and stays stopped because the cluster may not touch it, as after the loss
// of its node. There is neither a failure nor a blocked start then.
func unmanagedAndStopped(b *report.Builder) {
	for _, r := range b.Out.Resources {
		tell := func(role policy.Role, word string) {
			if names := unmanagedAs(r, role); len(names) > 0 {
				b.Warn(UnmanagedStopped, "%s: %s; the cluster does not act on resources that are unmanaged or in maintenance", strings.Join(names, ", "), word).About(r.ID, "")
			}
		}
		tell(policy.RoleStopped, "stopped")
		tell(policy.RoleUnpromoted, "not promoted anywhere")
	}
}

// unmanagedAs names the unmanaged primitives of a resource whose highest role is the given one.
func unmanagedAs(r apitypes.Resource, role policy.Role) []string {
	names := lists.FlatMap(r.Children, func(child apitypes.Resource) []string { return unmanagedAs(child, role) })
	if r.Kind == policy.Primitive && r.Unmanaged && r.Role == role && !r.Disabled && !r.Orphaned && !r.Failed && !r.StandsBy && !r.AwaitsTicket && r.Pending == "" {
		names = append(names, r.ID)
	}
	return names
}

// followersApart finds what must run with a promoted instance, and is unmanaged on another node.
func followersApart(b *report.Builder) {
	if !slices.ContainsFunc(b.Decision.Plan.Current, func(p policy.Placement) bool { return p.Unmanaged }) {
		return
	}
	for _, name := range mapkeys.Sorted(b.Placed) {
		promoted := lookup.PromotedNodes(b.Placed[name])
		if len(promoted) != 1 {
			continue
		}
		for _, follower := range mapkeys.Sorted(lookup.FollowersOfRole(b.State.Config.Policy, name)) {
			if at := b.Placed[follower]; len(at) == 1 && at[0].Unmanaged && lookup.Active(at[0]) && at[0].Node != promoted[0] {
				b.Critical(FollowerApart, "%s is promoted on %s, and %s stays on %s while it is unmanaged or in maintenance", name, promoted[0], follower, at[0].Node).
					About(follower, at[0].Node)
			}
		}
	}
}

// placeLeftRunning shows the resources that a node did not stop when its daemon ended, as in maintenance.
// The engine sees an empty node, but nothing has stopped them.
//
// Invariant: they are not reported as stopped. The operator's next step would be to use their disk elsewhere.
func placeLeftRunning(b *report.Builder) {
	for _, node := range mapkeys.Sorted(b.State.Nodes) {
		kept := b.State.Nodes[node].Kept
		if len(kept) == 0 {
			continue
		}
		b.Out.Placement = slices.Clone(b.Out.Placement) // the decision is shared
		stopped := map[string][]*policy.Placement{}
		for i, p := range b.Out.Placement {
			if name := state.BaseName(p.Resource); !lookup.Active(p) {
				stopped[name] = append(stopped[name], &b.Out.Placement[i])
			}
		}
		for _, k := range kept {
			name := state.BaseName(k.Resource)
			if free := stopped[name]; len(free) > 0 {
				free[0].Node, free[0].Role, free[0].Unmanaged = node, keptRole(b, k), true
				stopped[name] = free[1:]
			}
		}
	}
}

func keptRole(b *report.Builder, k state.Kept) policy.Role {
	switch clone := lookup.CloneOf(b.Config, state.BaseName(k.Resource)); {
	case k.Promoted:
		return policy.RolePromoted
	case clone != "" && lookup.Promotable(b.Config, clone):
		return policy.RoleUnpromoted
	}
	return policy.RoleStarted
}

// LeftRunningText is the warning of resources that a node did not stop when its daemon ended.
func LeftRunningText(node, resources string) string {
	return fmt.Sprintf("%s left the cluster without stopping %s, which may still run there unmonitored: start the node's daemon, or run 'crm node fence %s'", node, resources, node)
}

func leftRunning(b *report.Builder) {
	for _, node := range mapkeys.Sorted(b.State.Nodes) {
		names := lists.Map(b.State.Nodes[node].Kept, func(k state.Kept) string { return state.BaseName(k.Resource) })
		if len(names) > 0 {
			b.Warn(LeftRunning, "%s", LeftRunningText(node, strings.Join(names, ", "))).On(node)
		}
	}
}
