package advice

import (
	"slices"

	"github.com/holdfast-ha/holdfast/policy"
)

// Change is one thing that somebody could do.
type Change struct {
	Text    string   // a command where there is one
	Command []string // the arguments of crm, if that is all there is to do
	do      func(*imagined)
	move    bool // it can succeed only after the other changes
}

// Possible reports whether the change can be simulated. If not, it only says where
// to read on.
func (c Change) Possible() bool { return c.do != nil }

// Fixes names, for each node of an explanation that does not have the resource,
// the smallest change that would let it run there, commands where there are some.
// Under the name "" is what would let a stopped resource run at all.
func Fixes(in policy.Input, x *policy.Explanation) map[string][]string {
	out := map[string][]string{}
	for node, list := range Changes(in, x) {
		for _, c := range list {
			out[node] = append(out[node], c.Text)
		}
	}
	return out
}

// maxTries bounds the decisions that one answer takes. In a large cluster with
// much in the way, the last nodes' advice may name more than is needed.
const maxTries = 100

// Changes is Fixes with changes that CarryOut can imagine.
func Changes(in policy.Input, x *policy.Explanation) map[string][]Change {
	all := inTheWay(in, x)
	t := &trial{in: in, resource: x.Resource, general: all[""]}
	for _, n := range x.Nodes {
		if list := all[n.Node]; n.Word == policy.Impossible && len(list) > 0 {
			all[n.Node] = t.smallest(n.Node, list)
		}
	}
	return all
}

// trial decides again in imagined clusters.
type trial struct {
	in       policy.Input
	resource string
	general  []Change
	tries    int
}

// smallest adds what is in the way once the rest is done, and leaves out each
// change that is not needed, the last one first. Nothing can be told if all of them
// together do not let the resource run.
func (t *trial) smallest(node string, list []Change) []Change {
	if slices.ContainsFunc(list, func(c Change) bool { return !c.Possible() }) {
		return list
	}
	x := t.after(node, list)
	for range 3 {
		if x == nil || mayRun(x) {
			break
		}
		more := inTheWay(CarryOut(t.in, slices.Concat(t.general, list)...), x)[node]
		if len(more) == 0 || slices.ContainsFunc(more, func(c Change) bool { return !c.Possible() || mentioned(list, c) }) {
			return list
		}
		list = append(slices.Clone(list), more...)
		x = t.after(node, list)
	}
	if x == nil || !mayRun(x) {
		return list
	}
	for i := len(list) - 1; i >= 0 && len(list) > 1; i-- {
		if fewer := slices.Delete(slices.Clone(list), i, i+1); t.runs(node, fewer) {
			list = fewer
		}
	}
	return list
}

func (t *trial) runs(node string, changes []Change) bool {
	x := t.after(node, changes)
	return x != nil && mayRun(x)
}

// after explains a node as it would be after the changes; nil if there were too
// many tries.
func (t *trial) after(node string, changes []Change) *policy.Explanation {
	if t.tries++; t.tries > maxTries {
		return nil
	}
	x, err := policy.Explain(CarryOut(t.in, slices.Concat(t.general, changes)...), t.resource, node)
	if err != nil {
		return nil
	}
	return x
}

func mentioned(list []Change, c Change) bool {
	return slices.ContainsFunc(list, func(o Change) bool { return o.Text == c.Text })
}

// mayRun tells whether nothing keeps a resource from the one node of an
// explanation.
func mayRun(x *policy.Explanation) bool {
	n := x.Nodes[0]
	return n.Word == policy.Beaten || n.Word == policy.Chosen && slices.ContainsFunc(x.Wanted, func(p policy.Placement) bool { return p.Node == n.Node })
}
