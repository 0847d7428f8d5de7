package decide

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// A resource that cannot be stopped may go on writing, so the policy fences its node. That
// costs everything else on the node. So a live member that would be fenced only for a
// failed resource is spared
//
//   - while another node that was lost or fenced is not back;
//   - if there would be no majority without it;
//   - if no fence device is there for it;
//   - if nothing of the resource was ever started there since the node has booted;
//   - if it is new or changed, and has done nothing yet but fail to start;
//   - if a node was fenced for the same resource before: a mistake in the configuration
//     fails on one node after the other;
//   - if its storage has failed, and an earlier fencing has not brought other storage back;
//   - if the agent refused the stop for its set-up, and the node has had services since that do not
//     depend on it, or a person has put it in standby.
//
// Invariant: one cause costs one machine, and never the majority. A spared node keeps the
// failed resource: it is blocked there, so it starts nowhere else, and all else on the node
// goes on.

// Spared is a failed resource for which its node is not fenced.
type Spared struct {
	Resource string `json:"resource"` // as configured
	Node     string `json:"node"`
	Why      string `json:"why"`     // a clause
	WayOut   string `json:"way-out"` // what helps, with the commands
}

// RuleSpared is the rule of the reason that names it.
const RuleSpared = "spared"

// sparing weighs the failures for which members are to be fenced.
type sparing struct {
	s      *state.State
	c      *policy.Config
	dc     string
	quorum bool
	needed []string // for the majority
}

// spare returns the failures for which no node is fenced now. If several nodes qualify for
// fencing, only one is fenced.
func (p *sparing) spare(plan *policy.Plan) []Spared {
	var out []Spared
	may := map[string][]policy.FenceCause{}
	for i, f := range plan.FenceCauses {
		same := func(o policy.FenceCause) bool { return o.Node == f.Node && o.Resource == f.Resource }
		if slices.ContainsFunc(plan.FenceCauses[:i], same) {
			continue // another instance of it on the same node
		}
		n := p.s.Nodes[f.Node]
		if n == nil || n.Phase != state.PhaseMember || p.s.Fencing[f.Node] != nil {
			continue // lost nodes, and those that an operator wants fenced, are fenced as ever
		}
		if why, wayOut := p.against(plan, n, f); why != "" {
			out = append(out, Spared{Resource: f.Resource, Node: f.Node, Why: why, WayOut: wayOut})
		} else {
			may[f.Node] = append(may[f.Node], f)
		}
	}
	first := p.first(plan, mapkeys.Sorted(may))
	for _, node := range mapkeys.Sorted(may) {
		for _, f := range may[node] {
			if node != first {
				out = append(out, Spared{Resource: f.Resource, Node: node, Why: "node " + first + " is fenced first", WayOut: "this node will be fenced after the other node has rejoined"})
			}
		}
	}
	return out
}

// first is the node that is fenced where several may be: one that a working device can
// fence, with the fewest services, and the leader last, because then a new one has to be
// found.
func (p *sparing) first(plan *policy.Plan, nodes []string) string {
	if len(nodes) == 0 {
		return ""
	}
	costs := map[string]int{}
	for _, node := range nodes {
		if unprotectedNode(p.c, evidenceOf(p.s), plan, node) != "" {
			costs[node] = 1 << 20
		}
		if node == p.dc {
			costs[node]++
		}
	}
	for _, x := range plan.Current {
		if r := state.FindResource(p.c, state.BaseName(x.Resource)); x.Role != policy.RoleStopped && !x.Failed && r != nil && r.Class != "stonith" {
			costs[x.Node] += 2
		}
	}
	return slices.MinFunc(nodes, func(a, b string) int { return cmp.Or(costs[a]-costs[b], strings.Compare(a, b)) })
}

// against says why a node is not fenced for a failure, and what a person can do; "" if
// nothing speaks against it.
func (p *sparing) against(plan *policy.Plan, n *state.Node, f policy.FenceCause) (why, wayOut string) {
	cause := state.CauseOf(p.c, f.Resource)
	mended := fmt.Sprintf("stop %s there manually, then run 'crm resource cleanup %s'", f.Resource, cause)
	needed := !p.quorum || slices.Contains(p.needed, n.Name)
	byHand := "; or 'crm node fence " + n.Name + map[bool]string{true: " --force'", false: "'"}[needed]
	if neverRan(n, f.Resource) {
		return "the resource has not been started there since the node booted", "make sure that the resource is not running there, then run 'crm resource cleanup " + cause + "'" + byHand
	}
	if p.s.NeverStarted(state.BaseName(f.Resource), n) {
		return "the resource has never started with these parameters", "correct the parameters, make sure that the resource is not running there, then run 'crm resource cleanup " + cause + "'" + byHand
	}
	if before := p.s.FencedBefore(cause, n, f.At); before != nil {
		return fmt.Sprintf("fencing node %s for %s did not help", before.Node, cause), mended + byHand
	}
	if fenced, storage := p.storageStillLost(plan, n, f); storage != "" {
		return fmt.Sprintf("fencing node %s did not recover %s", fenced, storage), "repair the shared storage" + byHand
	}
	if other := p.s.Away(n.Name); other != nil {
		return fmt.Sprintf("node %s was lost or fenced and has not rejoined", other.Name), "it will be fenced when " + other.Name + " is back; or " + mended + byHand
	}
	if needed {
		return "the node is needed for quorum", mended + byHand
	}
	if usable, _ := usableLevels(p.c, p.s.Nodes, n.Name); len(usable) == 0 {
		return "no fence device can fence it", mended
	}
	if !f.Refused {
		return "", ""
	}
	const refused = "the agent refused the stop because of a setup error, and "
	mend := "fix the error that the agent reports, then run 'crm resource cleanup " + cause + "'" + byHand
	if slices.ContainsFunc(plan.Nodes, func(v policy.NodeView) bool { return v.Name == n.Name && v.Standby }) {
		return refused + "the node is in standby", mend
	}
	if other := p.bystander(plan, f); other != "" {
		return refused + "fencing would interrupt " + other, mend
	}
	if other := p.stoppedSince(n, f); other != "" {
		return refused + other + " was running there when the stop failed", mend
	}
	return "", ""
}

// bystander is a healthy service on the node of a failure that does not depend on it, or "". Of a clone
// only the promoted role counts: the other instances serve on.
func (p *sparing) bystander(plan *policy.Plan, f policy.FenceCause) string {
	ties, concerned := dependenceOf(p.c), map[string]bool{}
	ties.Mark(concerned, f.Resource)
	for _, x := range plan.Current {
		top := ties.tops[state.BaseName(x.Resource)]
		if x.Node != f.Node || x.Failed || x.Role == policy.RoleStopped || top == nil || top.Class == "stonith" {
			continue
		}
		if (top.Kind != policy.Clone || x.Role == policy.RolePromoted) && !concerned[top.ID] {
			return top.ID
		}
	}
	return ""
}

// stoppedSince returns an unrelated service that was stopped or demoted on the node after the failure, or "".
// Without this, its restart or move would trigger the fencing that was held back for its sake.
func (p *sparing) stoppedSince(n *state.Node, f policy.FenceCause) string {
	ties, concerned := dependenceOf(p.c), map[string]bool{}
	ties.Mark(concerned, f.Resource)
	for _, name := range mapkeys.Sorted(n.History) {
		top := ties.tops[state.BaseName(name)]
		if top == nil || top.Class == "stonith" || concerned[top.ID] {
			continue
		}
		if last, _ := n.History[name].LastRecord(name); Ends(last.Operation) && last.LastChange >= f.At {
			return top.ID
		}
	}
	return ""
}

// neverRan reports whether the failed stop was of a resource that this boot of the node has not started.
func neverRan(n *state.Node, resource string) bool {
	found := false
	for name, h := range n.History {
		if state.BaseName(name) != state.BaseName(resource) {
			continue
		}
		if last, _ := h.LastRecord(name); last.Operation != policy.TaskStop || !last.NeverRan {
			return false
		}
		found = true
	}
	return found
}

// overlay tells the engine, by a node attribute, for which resources nodes are spared.
func overlay(st *policy.Status, attribute string, spared []Spared) {
	for i := range st.Nodes {
		var names []string
		for _, x := range spared {
			if x.Node == st.Nodes[i].Name {
				names = append(names, x.Resource)
			}
		}
		if len(names) > 0 {
			set := policy.NVSet{ID: st.Nodes[i].Name + attribute, Pairs: []policy.Pair{{Name: attribute, Value: strings.Join(names, " ")}}}
			st.Nodes[i].Attributes = append(st.Nodes[i].Attributes, set)
		}
	}
}

// tellSpared adds to the blocked stops why their node is not fenced, and what the operator can
// do.
func tellSpared(plan *policy.Plan, spared []Spared) {
	told := map[int]bool{}
	for _, x := range spared {
		i := slices.IndexFunc(plan.Blocked, func(b policy.Blocked) bool {
			return state.BaseName(b.Resource) == x.Resource && b.Task == policy.TaskStop && (b.Node == x.Node || !strings.Contains(b.Resource, ":"))
		})
		if i < 0 || told[i] {
			i = len(plan.Blocked)
			plan.Blocked = append(plan.Blocked, policy.Blocked{Resource: x.Resource, Task: policy.TaskStop})
		}
		told[i] = true
		plan.Blocked[i].Node = x.Node // one that seems to be active on several nodes is listed with the first
		plan.Blocked[i].Reasons = append(plan.Blocked[i].Reasons, policy.Reason{Rule: RuleSpared, Object: x.Node, Text: x.String()})
	}
}

// String says why the node is not fenced, and what to do.
func (x Spared) String() string {
	return fmt.Sprintf("node %s is not fenced for this failure: %s (%s)", x.Node, x.Why, x.WayOut)
}
