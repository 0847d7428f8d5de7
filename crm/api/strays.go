package api

import (
	"strings"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// noteStrays says which starts of a plan may not happen, because the probe before them finds a copy.
func (p *supposition) noteStrays() {
	for _, node := range mapkeys.Sorted(p.state.Nodes) {
		if n := p.state.Nodes[node]; n.Phase == state.PhaseMember && len(n.Strays()) > 0 {
			p.note("%s runs %s, started by hand: instead of starting a second copy, the cluster takes that one over, or stops it first",
				node, strings.Join(mapkeys.Sorted(n.Strays()), ", "))
		}
	}
}
