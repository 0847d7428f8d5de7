package state

import (
	"maps"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state/internal/reconfig"
	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// InForce is the configuration that counts now. That is the one that was set last,
// but where something was removed that still runs: there, what belongs together stays
// as it was, with the removed resources stopped, until they have stopped. Then each call takes
// time in proportion to the configuration, so it does not belong into a loop.
func (s *State) InForce() *policy.Config {
	if len(s.Removed) == 0 {
		return s.Config.Policy
	}
	removed := make([]reconfig.Removal, len(s.Removed))
	for i, r := range s.Removed {
		removed[i] = reconfig.Removal{Gone: r.Gone, Resources: r.Resources, Constraints: r.Constraints, Waits: r.Waits, Later: r.Later}
	}
	return reconfig.During(s.Config.Policy, removed)
}

// Remains are a part of an earlier configuration that stays active until what was
// removed of it has stopped (see [SetConfig.Part], which finds them, and [State.InForce]).
type Remains struct {
	Gone        []string            `json:"gone"`                  // primitives that are to stop
	Resources   []policy.Resource   `json:"resources"`             // top-level ones, as they were, with those in them
	Constraints []policy.Constraint `json:"constraints,omitempty"` // about them, as they were
	Waits       []string            `json:"waits,omitempty"`       // top-level resources of the configuration that count afterwards
	Later       []string            `json:"later,omitempty"`       // its constraints that do

	// On says where each of Gone may still run. Only Apply writes it.
	On map[string][]string `json:"on,omitempty"`
}

// GoneIn returns the primitives that are to stop for some removals.
func GoneIn(removed []Remains) map[string]bool {
	gone := map[string]bool{}
	for _, r := range removed {
		for _, name := range r.Gone {
			gone[name] = true
		}
	}
	return gone
}

// keepRemains stores what a new configuration removes. It keeps the nodes that an earlier
// removal has noted for a primitive, because its history may be gone.
func (t *transition) keepRemains(list []Remains) {
	known := map[string][]string{}
	for _, r := range t.s.Removed {
		maps.Copy(known, r.On)
	}
	t.s.Removed = nil
	for _, r := range list {
		r.On = map[string][]string{}
		for _, name := range r.Gone {
			if nodes := known[name]; len(nodes) > 0 {
				r.On[name] = nodes
			}
		}
		t.s.Removed = append(t.s.Removed, r)
	}
}

// endRemoved checks after each command where removed resources still run. Once a set of
// remains runs nowhere, the new configuration applies there and the removed resources are
// forgotten; their agents are not called again.
//
// Invariant: a removed resource is forgotten only when it runs nowhere and nothing of it is
// under way. Where its state is not known, because a daemon ended in the midst of an
// operation, it stays until it has been probed.
func (t *transition) endRemoved() {
	if len(t.s.Removed) == 0 {
		return
	}
	where := t.whereabouts()
	var left []Remains
	var ended []string
	for _, r := range t.s.Removed {
		if r.On = r.stillOn(where); len(r.On) == 0 {
			ended = append(ended, r.Gone...)
			continue
		}
		left = append(left, r)
	}
	t.s.Removed = left
	if len(ended) == 0 {
		return
	}
	t.forgetRemoved(ended)
	for _, name := range ended {
		t.endServers(name)
	}
	for i := range left { // their names may be something else's from here on
		left[i].Constraints = withoutThem(left[i].Constraints, ended)
	}
	t.touch("config") // what was decided before knows of the removed ones
}

// isRemoving reports whether a primitive was removed and has yet to stop.
func (s *State) isRemoving(name string) bool {
	return slices.ContainsFunc(s.Removed, func(r Remains) bool { return slices.Contains(r.Gone, name) })
}

func withoutThem(list []policy.Constraint, gone []string) []policy.Constraint {
	var out []policy.Constraint
	for _, c := range list {
		if own, ok := tree.Restricted(c, func(name string) bool { return !slices.Contains(gone, name) }); ok {
			out = append(out, own)
		}
	}
	return out
}

// stillOn is On as it is now: the same map if nothing has changed.
func (r *Remains) stillOn(where *whereabouts) map[string][]string {
	on, own := r.On, false
	for _, name := range r.Gone {
		before, noted := r.On[name]
		nodes := where.of(name, before)
		if slices.Equal(nodes, before) && noted == (len(nodes) > 0) {
			continue
		}
		if !own {
			on, own = clone(r.On), true
		}
		if on[name] = nodes; len(nodes) == 0 {
			delete(on, name)
		}
	}
	return on
}

// forgetRemoved drops what the nodes know of removed primitives.
func (t *transition) forgetRemoved(gone []string) {
	isGone := lists.Set(gone)
	for _, node := range mapkeys.Sorted(t.s.Nodes) {
		var instances []string
		for instance := range t.s.Nodes[node].History {
			if isGone[tree.BaseName(instance)] {
				instances = append(instances, instance)
			}
		}
		slices.Sort(instances)
		for _, instance := range instances {
			t.dropHistory(t.node(node), instance)
		}
	}
}

// letGo gives up a removed primitive on a node where it could not be stopped, and where
// the configuration said that this does not matter.
func (t *transition) letGo(n *Node, op *Operation) {
	name := tree.BaseName(op.Action.Resource)
	for i, r := range t.s.Removed {
		if !slices.Contains(r.Gone, name) {
			continue
		}
		t.s.Removed = slices.Clone(t.s.Removed)
		on := clone(r.On)
		on[name] = slices.DeleteFunc(slices.Clone(on[name]), func(node string) bool { return node == n.Name })
		t.s.Removed[i].On = on
		t.dropHistory(n, op.Action.HistoryID)
	}
}

// Beside returns the resources that stay, and are grouped with or ordered against a removed one.
// Some of them cannot run until it has stopped.
func (r *Remains) Beside() map[string]bool {
	out := map[string]bool{}
	tree.Each(r.Resources, func(part *policy.Resource) { out[part.ID] = true })
	for _, c := range r.Constraints {
		if c.Order != nil {
			for _, name := range tree.Named(c) {
				out[name] = true
			}
		}
	}
	for _, name := range r.Gone {
		delete(out, name)
	}
	return out
}
