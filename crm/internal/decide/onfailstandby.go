package decide

import (
	"cmp"
	"slices"

	"github.com/holdfast-ha/holdfast/policy"
)

// on-fail = "standby" takes a failure for a fault of the node, and moves everything away from it. A mistake
// in the resource fails on one node after the other, and would empty them all.
//
// Invariant: a resource that is not cloned empties one node, and no failure empties the last one. Where
// a node is spared, only the resource has to leave it.

// notEmptied returns the failures for which no node is put in standby.
func notEmptied(plan *policy.Plan) []Spared {
	if len(plan.StandbyCauses) == 0 {
		return nil
	}
	left := map[string]bool{} // nodes that may run something
	for _, n := range plan.Nodes {
		if n.Online && !n.Unclean && !n.Standby {
			left[n.Name] = true
		}
	}
	var out []Spared
	first := map[string]string{} // node, by resource
	byTime := func(a, b policy.StandbyCause) int { return cmp.Compare(a.At, b.At) }
	for _, c := range slices.SortedStableFunc(slices.Values(plan.StandbyCauses), byTime) {
		x := Spared{Resource: c.Resource, Node: c.Node, WayOut: "after fixing the cause: crm resource cleanup " + c.Resource}
		switch before := first[c.Resource]; {
		case !left[c.Node]:
		case before != "" && !c.Cloned:
			x.Why = "it has failed on " + before + " too"
		case len(left) == 1:
			x.Why = "no other node is left"
		}
		if x.Why != "" {
			out = append(out, x)
			continue
		}
		delete(left, c.Node)
		first[c.Resource] = cmp.Or(first[c.Resource], c.Node)
	}
	return out
}
