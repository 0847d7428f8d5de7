package api

import (
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// soonNeeds reports whether there is no majority without a node once the daemons that are ending, or have just
// ended, are missed. Until then the membership counts those as up. Of two voters one goes on alone.
func soonNeeds(c apitypes.Cluster, st *state.State, name string) bool {
	staying, departing, votes := 0, 0, false
	for _, m := range c.Members {
		switch n := st.Nodes[m.Name]; {
		case !m.Voter || m.State != "up":
		case m.Name == name:
			votes = n != nil && n.Phase != state.PhaseDown
		case n != nil && n.Incarnation == m.Incarnation && (n.Leaving || n.Phase == state.PhaseDown):
			departing++
		default:
			staying++
		}
	}
	return votes && departing > 0 && c.Voters > 2 && 2*staying <= c.Voters
}
