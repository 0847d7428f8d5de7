package health

import (
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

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
