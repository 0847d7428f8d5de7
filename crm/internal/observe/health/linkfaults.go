package health

import (
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// brokenPath is that one member does not hear another.
type brokenPath struct{ Node, DeafTo string }

func (p brokenPath) String() string {
	return p.Node + ": it does not hear " + p.DeafTo + ", which is a member: repair the network between them, or the loss of another node may leave no majority"
}

// BrokenPaths are those of which members have told.
func BrokenPaths(s *state.State) []brokenPath {
	var out []brokenPath
	for _, name := range mapkeys.Sorted(s.Nodes) {
		if n := s.Nodes[name]; n.Phase == state.PhaseMember {
			for _, other := range n.Faults().Of(fault.Unheard).Objects() {
				out = append(out, brokenPath{name, other})
			}
		}
	}
	return out
}
