package health

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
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
