package state

import (
	"strings"

	"github.com/holdfast-ha/holdfast/policy"
)

// EachResource calls f for all resources of a configuration, with their parts.
func EachResource(c *policy.Config, f func(r *policy.Resource)) {
	if c != nil {
		eachResource(c.Resources, f)
	}
}

// Instances returns the members on which a primitive runs by its last operation there, and for
// each whether it is promoted.
func (s *State) Instances(primitive string) map[string]bool {
	out := map[string]bool{}
	for node, n := range s.Nodes {
		if n.Phase != PhaseMember {
			continue
		}
		for instance, h := range n.History {
			if !strings.HasPrefix(instance, primitive) || BaseName(instance) != primitive {
				continue
			}
			if last, _ := h.LastRecord(instance); h.mayRun(instance) && last.Status == policy.OpDone && !failed(last) {
				out[node] = out[node] || leads(last)
			}
		}
	}
	return out
}
