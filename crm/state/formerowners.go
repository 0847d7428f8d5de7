package state

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state/internal/reconfig"
	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// Former is a running resource that still holds a mark which its configuration no longer
// gives it.
type Former struct {
	Resource string // the primitive
	Node     string
}

// FormerOwners finds, for each wanted mark, the resources that still hold it from their
// last start although they are no longer configured with it.
func (s *State) FormerOwners(c *policy.Config, wanted map[string]bool) map[string][]Former {
	out := map[string][]Former{}
	var configured map[string]*policy.Resource
	for _, node := range mapkeys.Sorted(s.Nodes) {
		n := s.Nodes[node]
		if n.Phase == PhaseDown {
			continue
		}
		var instances []string // few or none of all that have a history
		for instance, h := range n.History {
			if h.wasGiven(wanted) {
				instances = append(instances, instance)
			}
		}
		if len(instances) > 0 && configured == nil {
			configured, _ = tree.Index(c)
		}
		slices.Sort(instances)
		for _, instance := range instances {
			h := n.History[instance]
			for _, name := range mapkeys.Sorted(h.Last.Params) {
				for _, mark := range reconfig.Marks(name, h.Last.Params[name]) {
					if !wanted[mark] || !h.mayRun(instance) || configuredWith(c, configured[tree.BaseName(instance)], mark) {
						continue
					}
					if f := (Former{tree.BaseName(instance), node}); !slices.Contains(out[mark], f) {
						out[mark] = append(out[mark], f)
					}
				}
			}
		}
	}
	return out
}

// wasGiven says whether a resource was started last with one of some marks.
func (h *ResourceHistory) wasGiven(marks map[string]bool) bool {
	if h.Last == nil {
		return false
	}
	for name, value := range h.Last.Params {
		if slices.ContainsFunc(reconfig.Marks(name, value), func(mark string) bool { return marks[mark] }) {
			return true
		}
	}
	return false
}

// configuredWith says whether a primitive that stays is configured with a mark.
func configuredWith(c *policy.Config, r *policy.Resource, mark string) bool {
	if r == nil || reconfig.Removing(r) {
		return false
	}
	for _, p := range static.Written(static.Expanded(r, c).Params) {
		if slices.Contains(reconfig.Marks(p.Name, p.Value), mark) {
			return true
		}
	}
	return false
}
