package dbrules

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db"
	"github.com/holdfast-ha/holdfast/crm/internal/service/drbd"
	"github.com/holdfast-ha/holdfast/policy"
)

// lastGoodMirror finds a change that stops a DRBD primary while no remaining node has all its data. The plan does not show
// that, because DRBD can be promoted on an inconsistent disk for as long as its peer is connected.
func lastGoodMirror(c *guard.Case) {
	for _, v := range drbd.Volumes(c.From.Config.Policy) {
		for _, m := range c.Moves {
			primaries := lookup.PromotedNodes(m.From)
			if m.Resource != v.Primitive || len(primaries) == 0 || len(m.To) == 0 {
				continue
			}
			if !slices.ContainsFunc(m.To, func(p policy.Placement) bool {
				// A node with an older version reports no state.
				return slices.Contains(primaries, p.Node) || db.ReplicaOn(c.From, v.Name, primaries[0]).Disk == "" || db.MirrorUnfit(c.From, v.Name, p.Node) == ""
			}) {
				c.Report(v.Primitive, primaries[0], "%s would have no primary: %s", v.Primitive, db.MirrorUnfit(c.From, v.Name, m.To[0].Node))
			}
		}
	}
}
