package control

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// When a decision moves or restarts a resource, the start has the same reason as the stop.
// If something unexpected happens in between, a later decision orders the start, and it
// sees only a stopped resource. So the controller remembers the original reason while the
// start is still wanted. A new leader does not inherit it.

// causes are the reasons for pending starts and promotions, by task and resource.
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

// follows reports whether the only reason is another resource's start or promotion. Such a reason stays valid
// while that other action is blocked.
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
	for i := range plan.Actions {
		a := &plan.Actions[i]
		if a.Task == policy.TaskStart || a.Task == policy.TaskPromote {
			out[causeKey(a.Task, a)] = cause{a.Node, a.Reasons}
		}
	}
	return out
}

// keepCauses forgets the reasons of what is not wanted any more, and returns the plan's own if something is
// to be ordered.
func (c *Controller) keepCauses(plan *policy.Plan, orders bool) causes {
	fences := slices.ContainsFunc(plan.Actions, func(a policy.Action) bool { return a.Kind == policy.FenceAction })
	if !orders && len(c.causes) == 0 && !fences {
		return nil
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
	for key, why := range now { // a lost node gets no stop that could carry the reason
		if kept[key].reasons == nil && slices.ContainsFunc(why.reasons, func(r policy.Reason) bool { return r.Rule == "node-lost" }) {
			kept[key] = why
		}
	}
	c.causes = kept
	return now
}

// explain gives an action that is about to be ordered the reasons of the decision that caused it. now are
// those of the present one.
func (c *Controller) explain(now causes, a *policy.Action) {
	if why := c.causes[causeKey(a.Task, a)].on(a.Node); len(why) > 0 {
		a.Reasons = why
	}
	if key := causeKey(decide.Undoes[a.Task], a); now[key].reasons != nil && c.causes[key].reasons == nil {
		c.causes[key] = now[key]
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

// The state forgets what a node ran when its fencing is confirmed, so the decision that recovers it sees
// only stopped resources. Every node therefore remembers it for a while: after a takeover, or under a new
// leader, no decision has seen the node as lost. This changes only the reasons of orders.

// lossMemory is how long a fencing counts as the reason for a start or promotion.
const lossMemory = 10 * time.Minute

// losses are the starts and promotions that fencings have made necessary, by task and primitive.
type losses map[primitiveTask]loss

type loss struct {
	node, instance string
	at             time.Time // of the fencing
}

// observe records new fencings, and forgets resources that run again. States may be skipped, or replayed after
// a restart of the daemon, so it uses the times in the state and not the time of the call.
func (l losses) observe(now time.Time, was, is *state.State) {
	fenced := false
	for node, n := range is.Nodes {
		old := was.Nodes[node]
		if !n.Fenced || old == nil || old.Fenced {
			continue
		}
		fenced = true
		for instance := range old.History {
			one := loss{node, instance, time.UnixMilli(n.Since)}
			if old.MayRun(instance) {
				l[primitiveTask{policy.TaskStart, state.BaseName(instance)}] = one
			}
			if old.Promoted(instance) {
				l[primitiveTask{policy.TaskPromote, state.BaseName(instance)}] = one
			}
		}
	}
	maps.DeleteFunc(l, func(d primitiveTask, one loss) bool {
		for node, n := range is.Nodes {
			if old := was.Nodes[node]; !fenced && old != nil && (old == n || old.History[one.instance] == n.History[one.instance]) {
				continue // an entry is about few of thousands
			}
			if n.Promoted(one.instance) || d.task == policy.TaskStart && n.MayRun(one.instance) {
				return true
			}
		}
		return now.Sub(one.at) > lossMemory
	})
	if len(l) > 0 {
		for _, op := range is.Pending { // a promotion that fails is tried again for other reasons
			delete(l, primitiveTask{op.Action.Task, state.BaseName(op.Action.Resource)})
		}
	}
}

// tell puts the fencing first among the reasons of an action that recovers from it. The start of a clone's
// instance is no recovery, since each node has its own instance.
func (l losses) tell(a *policy.Action, now time.Time) {
	name := state.BaseName(a.Resource)
	one, lost := l[primitiveTask{a.Task, name}]
	if !lost || now.Sub(one.at) > lossMemory || a.Task == policy.TaskStart && name != a.Resource {
		return
	}
	how := "it ran on "
	if a.Task == policy.TaskPromote {
		how = "it was promoted on "
	}
	others := slices.DeleteFunc(slices.Clone(a.Reasons), func(r policy.Reason) bool { return r.Rule == "node-lost" || r.Rule == "placement" })
	a.Reasons = slices.Insert(others, 0, policy.Reason{Rule: "node-lost", Object: one.node, Text: how + one.node + ", which has been fenced"})
}
