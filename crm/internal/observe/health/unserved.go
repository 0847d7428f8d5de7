package health

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Outlook is a state for its virtual servers, with the placement that is planned for it.
func Outlook(st *state.State, placement []policy.Placement, c apitypes.Cluster, now time.Time) lb.Outlook {
	o := lb.Outlook{View: BalancerView(st, c, now), Nodes: map[string][]string{}, Unmanaged: map[string]bool{}}
	for name, places := range lookup.ByResource(placement) {
		for _, p := range places {
			o.Nodes[name] = append(o.Nodes[name], p.Node)
		}
	}
	for _, p := range placement {
		o.Unmanaged[p.Resource] = p.Unmanaged
	}
	return o
}
