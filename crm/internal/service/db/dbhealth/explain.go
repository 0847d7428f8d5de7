package dbhealth

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// TellReplication says what the promotion scores of a built-in database agent stand for. The engine sees only numbers.
func TellReplication(x *policy.Explanation, st *state.State, quorum bool, d *decide.Decision, parts map[string]bool) {
	state.EachResource(d.Input.Config, func(c *policy.Resource) {
		if !parts[c.ID] || !db.KeepsRecord(c) {
			return
		}
		placed := slices.DeleteFunc(slices.Clone(d.Plan.Current), func(p policy.Placement) bool { return state.BaseName(p.Resource) != c.ID })
		scene := db.Scene{State: st, Config: d.Input.Config, Nodes: d.Plan.Nodes, Placed: placed, Quorum: quorum}
		for _, i := range scene.Describe(c).Instances {
			at := slices.IndexFunc(x.Nodes, func(n policy.NodeVerdict) bool { return n.Node == i.Node })
			if at < 0 || i.Role == "" {
				continue
			}
			for j, why := range x.Nodes[at].Role {
				if why.Rule == "promotion-score" && state.BaseName(why.Object) == c.ID {
					x.Nodes[at].Role[j].Text = standing(i)
				}
			}
		}
	})
}

// standing is what an instance is to its database, in a sentence.
func standing(i apitypes.Instance) string {
	switch {
	case i.Role == apitypes.Primary:
		return i.Node + " has the primary"
	case i.CanTakeOver:
		return i.Node + " has a " + string(i.Role) + " that can take over"
	}
	return i.Why
}
