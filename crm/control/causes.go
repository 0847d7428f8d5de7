package control

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// When a decision moves or restarts a resource, the start has the same reason as the stop.
// If something unexpected happens in between, a later decision orders the start, and it
// sees only a stopped resource. So the controller remembers the original reason while the
// start is still wanted. A new leader does not inherit it.

// causes are the reasons for which something is about to begin again, by task and resource.
type causes map[string]cause

// cause are the reasons of a start or promotion that was planned on a node.
type cause struct {
	node    string
	reasons []policy.Reason
}

// on returns the reasons that still hold if the operation runs on a node. Those that argued for
// another node do not.
func (c cause) on(node string) []policy.Reason {
	if node == c.node {
		return c.reasons
	}
	return slices.DeleteFunc(slices.Clone(c.reasons), func(r policy.Reason) bool {
		return r.Case == policy.CasePreferred || r.Object == c.node || r.Node == c.node
	})
}

// follows says whether the only cause is the start or promotion of another resource. That still holds after
// the other one was impossible for a while.
func (c cause) follows() bool {
	return !slices.ContainsFunc(c.reasons, func(r policy.Reason) bool { return r.Rule != "requires" })
}

// causeKey identifies an instance of a clone by its node, because its number changes between decisions.
func causeKey(task string, a *policy.Action) string {
	if name := state.BaseName(a.Resource); name != a.Resource {
		return task + " " + name + " " + a.Node
	}
	return task + " " + a.Resource
}

// wanted returns the reasons for a plan's starts and promotions.
func wanted(plan *policy.Plan) causes {
	out := causes{}
	for _, a := range plan.Actions {
		if a.Task == policy.TaskStart || a.Task == policy.TaskPromote {
			out[causeKey(a.Task, &a)] = cause{a.Node, a.Reasons}
		}
	}
	return out
}

// explain gives each operation that is about to be ordered the reasons of the decision that
// caused it, and forgets those of what is not wanted any more.
func (c *Controller) explain(plan *policy.Plan, ops []state.Operation) {
	fences := slices.ContainsFunc(plan.Actions, func(a policy.Action) bool { return a.Kind == policy.FenceAction })
	if len(ops)+len(c.causes) == 0 && !fences {
		return
	}
	now, kept, waits := wanted(plan), causes{}, map[string]bool{}
	for _, b := range plan.Blocked {
		waits[causeKey(b.Task, &policy.Action{Resource: b.Resource, Node: b.Node})] = true
	}
	for key, why := range c.causes {
		if now[key].reasons != nil || waits[key] && why.follows() {
			kept[key] = why
		}
	}
	for key, why := range now { // on a lost node nothing is stopped, and after its fencing nothing has run there
		if kept[key].reasons == nil && slices.ContainsFunc(why.reasons, func(r policy.Reason) bool { return r.Rule == "node-lost" }) {
			kept[key] = why
		}
	}
	c.causes = kept
	for i := range ops {
		a := &ops[i].Action
		if why := kept[causeKey(a.Task, a)].on(a.Node); len(why) > 0 {
			a.Reasons = why
		}
		if key := causeKey(decide.Undoes[a.Task], a); now[key].reasons != nil && kept[key].reasons == nil {
			kept[key] = now[key]
		}
	}
}

// tellScore puts first among the reasons of a demotion that the agent has withdrawn or refused the promotion
// score, or given another node a higher one. That is known only when it is ordered, because the demotion
// itself changes the score.
func tellScore(s *state.State, a *policy.Action) {
	if a.Task != policy.TaskDemote || slices.ContainsFunc(a.Reasons, func(r policy.Reason) bool { return r.Rule != "promotion" }) {
		return
	}
	scoreOn := func(node string) string {
		n, own, common := s.Nodes[node], "master-"+a.HistoryID, "master-"+state.BaseName(a.Resource)
		return cmp.Or(n.Attributes[own], n.Attributes[common], n.Lasting[own], n.Lasting[common])
	}
	score := scoreOn(a.Node)
	text := "its promotion score on " + a.Node + " is " + score
	switch {
	case score == "":
		text = "its agent gives it no promotion score on " + a.Node
	case !strings.HasPrefix(score, "-"):
		best := slices.MaxFunc(mapkeys.Sorted(s.Nodes), func(x, y string) int { return cmp.Compare(scoreValue(scoreOn(x)), scoreValue(scoreOn(y))) })
		if len(a.Reasons) == 0 || scoreValue(scoreOn(best)) <= scoreValue(score) {
			return
		}
		text += ", and " + scoreOn(best) + " on " + best
	}
	a.Reasons = append([]policy.Reason{{Rule: "promotion", Object: a.Resource, Text: text}}, a.Reasons...)
}

// scoreValue orders scores. ParseFloat reads INFINITY, too.
func scoreValue(score string) float64 {
	value, _ := strconv.ParseFloat(score, 64) // 0 for what is no score
	return value
}
