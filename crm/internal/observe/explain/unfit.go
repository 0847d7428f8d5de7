package explain

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/advice"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/reach"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// The controller avoids unfit nodes by bans that it drops when no other node is left. The engine takes them for
// bans like any other, so what it says of them is put right here.

// heedUnfit lets advice begin with the repair of a node, if it moves something there that would fail to start: that move is refused.
func heedUnfit(x *Explanation, st *state.State, now time.Time) {
	c := st.Config.Policy
	for _, u := range decide.UnfitNodes(st, now) {
		brings := func(step advice.Change) bool {
			if len(step.Command) < 3 || step.Command[1] != "move" {
				return false
			}
			moved := step.Command[2]
			return lookup.Touches(c, moved, map[string]bool{u.Resource: true}) || lookup.Colocated(c, moved, u.Resource)
		}
		if (u.Why == fault.CannotStart || u.Why == fault.SecretMissing) && slices.ContainsFunc(x.Advice[u.Node], brings) {
			x.Advice[u.Node] = slices.Insert(x.Advice[u.Node], 0, advice.Change{Text: "first provide the missing prerequisites of " + u.Resource + " on " + u.Node + " (see crm status)"})
		}
	}
}

// tellUnreached says that a node which has the resource misses an address itself. No ban says so.
func tellUnreached(x *policy.Explanation, st *state.State, resource string) {
	for _, need := range reach.Needs(st.Config.Policy) {
		if !state.Descendants(need.Top)[resource] {
			continue
		}
		for i, n := range x.Nodes {
			node := st.Nodes[n.Node]
			if n.Word != policy.Chosen || node == nil || slices.ContainsFunc(slices.Concat(n.Why, n.Role), aboutReaches) {
				continue
			}
			missed := slices.DeleteFunc(slices.Clone(need.Addresses), func(a string) bool { return reach.Of(node.Attributes, a) != reach.No })
			if len(missed) > 0 {
				x.Nodes[i].Why = append(n.Why, policy.Reason{Rule: "reaches", Object: need.Top.ID, Text: n.Node + " does not reach " + plain.Few(missed, 3)})
			}
		}
	}
}

func aboutReaches(r policy.Reason) bool { return r.Rule == "reaches" }

// tellAvoided takes back that a node is the only one, or may not run the resource, where only the controller's bans make it so.
// asked is the node of the question, or "".
func tellAvoided(x *policy.Explanation, d *decide.Decision, asked string) {
	free := d.InputWithoutBans()
	if len(free.Config.Constraints) == len(d.Input.Config.Constraints) {
		return
	}
	without, err := policy.Explain(free, x.Resource, asked)
	if err != nil {
		return // the explanation stands as it is
	}
	for i := range x.Nodes {
		n := &x.Nodes[i]
		at := slices.IndexFunc(without.Nodes, func(o policy.NodeVerdict) bool { return o.Node == n.Node })
		for j, r := range n.Why {
			if r.Rule == "only-node" && at >= 0 && !slices.Contains(without.Nodes[at].Why, r) {
				n.Why[j].Text = "no other node can run the resource now"
			}
		}
		if n.Word == policy.Impossible && len(n.Why) > 0 && !slices.ContainsFunc(n.Why, func(r policy.Reason) bool { return !aboutReaches(r) }) {
			n.Word, n.Scores = policy.Beaten, nil // the ban has hidden its score
			n.Why = append(n.Why, policy.Reason{Rule: "last-choice", Object: n.Node, Text: "the resource moves there only if no better node is left"})
		}
	}
}

// eachOnce drops the reasons that repeat a text, as two bans for one cause do.
func eachOnce(reasons []policy.Reason) []policy.Reason {
	told := map[policy.Reason]bool{}
	return slices.DeleteFunc(reasons, func(r policy.Reason) (again bool) {
		said := policy.Reason{Text: r.Text, Pos: r.Pos}
		again, told[said] = told[said], true
		return again
	})
}
