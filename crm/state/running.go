package state

import (
	"strings"

	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// Instances returns the members on which a primitive runs by its last operation there, and for
// each whether it is promoted.
func (s *State) Instances(primitive string) map[string]bool {
	out := map[string]bool{}
	for node, n := range s.Nodes {
		if n.Phase != PhaseMember {
			continue
		}
		for instance, h := range n.History {
			if !strings.HasPrefix(instance, primitive) || tree.BaseName(instance) != primitive {
				continue
			}
			if last, _ := h.LastRecord(instance); h.mayRun(instance) && last.Status == policy.OpDone && !failed(last) {
				out[node] = out[node] || leavesPromoted(last)
			}
		}
	}
	return out
}

// mayRun is false only after a successful stop, or a probe that did not find the resource.
func (h *ResourceHistory) mayRun(name string) bool {
	last, _ := h.LastRecord(name)
	switch last.Operation {
	case policy.TaskStop:
		return failed(last)
	case policy.TaskMonitor: // 2 and 5: it could not run there
		stopped := last.RC == 7 && last.Status == policy.OpDone
		return !stopped && last.RC != 5 && last.RC != 2 && last.Status != policy.OpNotInstalled
	}
	return true
}

// MayRun says whether an instance may run on the node, by all that is known of it.
func (n *Node) MayRun(instance string) bool {
	h := n.History[instance]
	return h != nil && h.mayRun(instance)
}

// Promoted says whether the last operation of an instance on the node has left or found it promoted.
func (n *Node) Promoted(instance string) bool {
	if !n.MayRun(instance) {
		return false
	}
	last, _ := n.History[instance].LastRecord(instance)
	return leavesPromoted(last)
}

// LastFailed says whether the last operation of an instance on the node has failed, monitors that recur aside.
func (n *Node) LastFailed(instance string) bool {
	h := n.History[instance]
	if h == nil {
		return false
	}
	last, ok := h.LastRecord(instance)
	return ok && failed(last)
}

// HasFailures says whether failures of an instance are counted on the node.
func (n *Node) HasFailures(instance string) bool {
	for key := range n.Failures {
		if strings.HasPrefix(key, instance+"#") {
			return true
		}
	}
	return false
}

// RunsElsewhere says whether another node than this one may run a primitive now.
func (s *State) RunsElsewhere(primitive, node string) bool {
	for name, n := range s.Nodes {
		if name == node || n.Phase == PhaseDown {
			continue
		}
		for instance, h := range n.History {
			if tree.BaseName(instance) == primitive && h.mayRun(instance) {
				return true
			}
		}
	}
	return false
}

// WhereRuns returns, by primitive, the nodes that may run it now, in no order. It is for those who would ask
// [State.RunsElsewhere] of many, which reads all histories each time.
func (s *State) WhereRuns() map[string][]string {
	nodes := map[string][]string{}
	for name, n := range s.Nodes {
		for instance, h := range n.History {
			if primitive := tree.BaseName(instance); n.Phase != PhaseDown && h.mayRun(instance) {
				nodes[primitive] = append(nodes[primitive], name)
			}
		}
	}
	return nodes
}

// ServingNodes lists the nodes on which all parts of a resource run.
func (s *State) ServingNodes(r *policy.Resource) []string {
	count, parts := map[string]int{}, 0
	tree.Each([]policy.Resource{*r}, func(part *policy.Resource) {
		if part.Kind != policy.Primitive {
			return
		}
		parts++
		for node := range s.Instances(part.ID) {
			count[node]++
		}
	})
	return lists.Filter(mapkeys.Sorted(count), func(node string) bool { return count[node] == parts })
}

// Lacks says whether the last failure of a resource on the node was "not installed", and it has not run there since.
func (n *Node) Lacks(name string) bool {
	h := n.History[name]
	if h == nil || h.Last != nil {
		return false
	}
	failure, failed := h.Records[lastFailureID(name)]
	return failed && failure.RC == 5
}
