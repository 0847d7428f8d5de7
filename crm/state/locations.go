package state

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// whereabouts says where primitives may run. It indexes the histories once, because every
// removed resource is looked up after each log entry.
type whereabouts struct {
	nodes    []*Node               // by name
	numbered []map[string][]string // for each node, the instances of a primitive that have a number
	busy     map[onNode]bool
	probes   bool // resources in an unknown state get probed
}

// onNode is a primitive on a node.
type onNode struct{ primitive, node string }

func (t *transition) whereabouts() *whereabouts {
	w := &whereabouts{busy: map[onNode]bool{}, probes: !policy.IsFalse(t.option("enable-startup-probes"))}
	for _, op := range t.s.Pending {
		if !op.GivesUp() {
			w.busy[onNode{tree.BaseName(op.Action.Resource), op.Node}] = true
		}
	}
	for _, name := range mapkeys.Sorted(t.s.Nodes) {
		n := t.s.Nodes[name]
		numbered := map[string][]string{}
		for instance := range n.History {
			if base := tree.BaseName(instance); base != instance {
				numbered[base] = append(numbered[base], instance)
			}
		}
		w.nodes, w.numbered = append(w.nodes, n), append(w.numbered, numbered)
	}
	return w
}

// of are the nodes on which a primitive, or an instance of it, runs as far as anyone
// knows. before are those on which it may have run a moment ago; they are given back if
// it still may.
func (w *whereabouts) of(name string, before []string) []string {
	var room [8]string
	out := room[:0]
	for i, n := range w.nodes {
		runs, known := w.on(i, name)
		if !known && slices.Contains(before, n.Name) {
			runs = n.Phase != PhaseDown && w.probes
		}
		if runs || w.busy[onNode{name, n.Name}] {
			out = append(out, n.Name)
		}
	}
	if slices.Equal(out, before) {
		return before
	}
	return slices.Clone(out)
}

// on says whether a primitive runs on a node or may do so, and whether anything is known
// of it there.
func (w *whereabouts) on(node int, name string) (runs, known bool) {
	n := w.nodes[node]
	for _, k := range n.Kept {
		if tree.BaseName(k.Resource) == name {
			return true, true
		}
	}
	look := func(instance string) {
		if h := n.History[instance]; h != nil && len(h.Records) > 0 {
			runs, known = runs || h.mayRun(instance), true
		}
	}
	look(name)
	for _, instance := range w.numbered[node][name] {
		look(instance)
	}
	if !known && w.probes && slices.Contains(n.Unseen, name) {
		return true, true
	}
	return runs, known
}
