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

// ofUnpromoted finds the promotable clones whose instances all run unpromoted, mostly because their
// agent has set no promotion score.
func (b *statusBuilder) ofUnpromoted() []apitypes.Finding {
	var out []apitypes.Finding
	for _, name := range b.decision.Plan.Unpromoted {
		text := name + " has no promoted instance, and none may be promoted now: crm explain " + name
		out = append(out, apitypes.Finding{Kind: apitypes.FindingOther, Critical: true, Text: text, Resource: name})
	}
	return out
}

// ofUnmanaged finds what should run, does not, and is left so because the cluster may not touch it, as
// after the loss of its node. Nothing else tells of that: there is no failure and no blocked start.
func (b *statusBuilder) ofUnmanaged() []apitypes.Finding {
	var out []apitypes.Finding
	for _, r := range b.out.Resources {
		for _, lack := range []struct {
			role policy.Role
			text string
		}{{policy.RoleStopped, "stopped"}, {policy.RoleUnpromoted, "not promoted anywhere"}} {
			if names := unmanagedAs(r, lack.role); len(names) > 0 {
				text := strings.Join(names, ", ") + ": " + lack.text + ", and left so while unmanaged or in maintenance"
				out = append(out, apitypes.Finding{Kind: apitypes.FindingOther, Text: text, Resource: r.ID})
			}
		}
	}
	return out
}

// unmanagedAs names the unmanaged primitives of a resource whose highest role is the given one.
func unmanagedAs(r apitypes.Resource, role policy.Role) []string {
	var names []string
	for _, child := range r.Children {
		names = append(names, unmanagedAs(child, role)...)
	}
	if r.Kind == policy.Primitive && r.Unmanaged && r.Role == role && !r.Disabled && !r.Orphaned && !r.Failed && !r.StandsBy && r.Pending == "" {
		names = append(names, r.ID)
	}
	return names
}

// ofUnwatched lists the resources that ran when their own maintenance began. No monitor would notice
// their end, so nobody can say that all is well.
func (b *statusBuilder) ofUnwatched(list []policy.Resource) []apitypes.Finding {
	var out []apitypes.Finding
	for i := range list {
		switch r := &list[i]; {
		case !policy.IsTrue(lookup.Meta(r, "maintenance")):
			out = append(out, b.ofUnwatched(r.Children)...)
		case b.anyActive(r):
			out = append(out, apitypes.Finding{Kind: apitypes.FindingOther, Text: r.ID + " is in maintenance, and not monitored", Resource: r.ID})
		}
	}
	return out
}

func (b *statusBuilder) anyActive(r *policy.Resource) bool {
	return slices.ContainsFunc(b.placed[r.ID], lookup.Active) || slices.ContainsFunc(r.Children, func(member policy.Resource) bool { return b.anyActive(&member) })
}

// ofPartedFollowers finds what must run with a promoted instance, and was left alone on another node.
func (b *statusBuilder) ofPartedFollowers() (out []apitypes.Finding) {
	if !slices.ContainsFunc(b.decision.Plan.Current, func(p policy.Placement) bool { return p.Unmanaged }) {
		return nil
	}
	for _, name := range mapkeys.Sorted(b.placed) {
		promoted := lookup.PromotedNodes(b.placed[name])
		if len(promoted) != 1 {
			continue
		}
		for _, follower := range mapkeys.Sorted(lookup.FollowersOfRole(b.state.Config.Policy, name)) {
			if at := b.placed[follower]; len(at) == 1 && at[0].Unmanaged && lookup.Active(at[0]) && at[0].Node != promoted[0] {
				out = append(out, apitypes.Finding{
					Kind: apitypes.FindingOther, Critical: true, Resource: follower, Node: at[0].Node,
					Text: fmt.Sprintf("%s is promoted on %s, and %s stays on %s while it is unmanaged or in maintenance", name, promoted[0], follower, at[0].Node),
				})
			}
		}
	}
	return out
}

// leftRunning shows the resources that a node did not stop when its daemon ended, as in maintenance.
// The engine sees an empty node, but nothing has stopped them.
//
// Invariant: they are not reported as stopped. The operator's next step would be to use their disk elsewhere.
func (b *statusBuilder) leftRunning() {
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
		var names []string
		for _, k := range kept {
			name := state.BaseName(k.Resource)
			names = append(names, name)
			if free := stopped[name]; len(free) > 0 {
				free[0].Node, free[0].Role, free[0].Unmanaged = node, b.keptRole(k), true
				stopped[name] = free[1:]
			}
		}
		b.warn("%s", LeftRunningText(node, strings.Join(names, ", ")))
	}
}

func (b *statusBuilder) keptRole(k state.Kept) policy.Role {
	switch clone := lookup.CloneOf(b.config, state.BaseName(k.Resource)); {
	case k.Promoted:
		return policy.RolePromoted
	case clone != "" && lookup.Promotable(b.config, clone):
		return policy.RoleUnpromoted
	}
	return policy.RoleStarted
}

func LeftRunningText(node, resources string) string {
	return fmt.Sprintf("%s left the cluster without stopping %s, which may still run there unmonitored: start its daemon again, or 'crm node fence %s'", node, resources, node)
}
