package control

import (
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// The policy engine sees only the current state, which loses information in the middle of a
// plan. A service stopped for a restart looks like any stopped service and has no
// stickiness, and instances already notified of a promotion would be notified again. So the
// controller keeps following a plan until something happens that the plan did not expect.
//
// This applies to each set of related resources separately, so that a failure of one
// service does not disturb the restart of another.

// course is a plan that is being carried out.
type course struct {
	plan *policy.Plan
	done map[string]bool // ids of its actions that have ended
	// known are the ids of operations that it counts on: those that it ordered, and those that
	// were in flight when it was decided, as far as it wants them too.
	known   map[string]bool
	changes map[target][]*policy.Action // see changesIn
}

// target is a resource on a node, by its name in the history.
type target struct{ node, resource string }

// changesIn are the actions of a plan that change a resource, by their target.
func changesIn(p *policy.Plan) map[target][]*policy.Action {
	out := map[target][]*policy.Action{}
	for i := range p.Actions {
		if a := &p.Actions[i]; changesOnOneNode(a.Task) {
			at := target{a.Node, decide.HistoryName(*a)}
			out[at] = append(out[at], a)
		}
	}
	return out
}

// progress is what the controller remembers from one decision to the next.
type progress struct {
	state   *state.State       // all that happened up to it is accounted for
	follows map[string]*course // by set of related resources
	owed    []policy.Action    // post-notifications still due from abandoned courses
	fences  map[string]bool    // nodes that were to be fenced
}

// ended is an operation that is not in flight any more.
type ended struct {
	op *state.Operation
	ok bool // as its plan foresaw
}

// carryOn puts what is left of earlier decisions into a new one.
//
// Invariants:
//
//   - An earlier decision counts only while nothing has changed that it rests on: the
//     configuration, the settings, the nodes, and what is known of the resources of its set,
//     but by the operations that it ordered itself.
//   - Whatever it says, a resource is not started or promoted if it is now known to have
//     that role elsewhere.
func (c *Controller) carryOn(d *decide.Decision) {
	fresh := &course{plan: d.Plan, done: map[string]bool{}, changes: changesIn(d.Plan)}
	fresh.known = fresh.countedOn(c.state)
	next := &progress{state: c.state, follows: map[string]*course{}, fences: map[string]bool{}}
	for i := range d.Plan.Actions {
		a := &d.Plan.Actions[i]
		if a.Kind == policy.FenceAction && a.Task != policy.TaskOn {
			next.fences[a.Node] = true
		}
	}
	if old := c.progress; old != nil {
		c.inherit(old, next, fresh)
	}
	next.owed = append(next.owed, c.owedForTakeover(d)...)
	c.progress, c.ordered = next, nil
	merged := c.merge(d, next, fresh)
	if stuck := c.stuck(merged, next, fresh); len(stuck) > 0 {
		for _, set := range stuck {
			delete(next.follows, set)
		}
		merged = c.merge(d, next, fresh)
	}
	draining := c.draining(next, fresh)
	c.hold(merged, draining)
	holdFollowers(merged, c.state)
	for _, a := range merged.Plan.Actions { // what begins now is followed from now on
		if set := c.setOf(a); set != "" && next.follows[set] == nil && !draining[set] {
			next.follows[set] = fresh
		}
	}
	*d = *merged
}

// inherit takes over the courses that nothing has changed.
func (c *Controller) inherit(old, next *progress, fresh *course) {
	over := endedSince(old.state, c.state, c.ordered)
	surprised := c.surprises(old, over)
	all := surprised[""] || !subset(next.fences, old.fences)
	byKey := map[string]bool{}
	for _, e := range over {
		byKey[e.op.Key] = true
		if co := old.follows[c.setOf(e.op.Action)]; co != nil {
			co.end(e.op)
		}
	}
	old.endFencings(c.state)
	for _, a := range old.owed {
		if !byKey[a.ID] && c.canBeTold(a) {
			next.owed = append(next.owed, a)
		}
	}
	for _, co := range distinct(old.follows) {
		next.owed = append(next.owed, c.owes(co, func(set string) bool { return old.follows[set] == co && (all || surprised[set]) })...)
		if all {
			continue
		}
		begun := c.begun(co)
		for _, a := range co.plan.Actions {
			if set := c.setOf(a); a.Kind == policy.ResourceAction && old.follows[set] == co && !surprised[set] && !co.done[a.ID] && (begun[set] || len(surprised) == 0) {
				next.follows[set] = co // there is something left to do for it
			}
		}
	}
}

// begun returns the sets in which a course has started to make changes. After an unexpected
// event anywhere, the other sets drop the course, because the next decision may place them
// better.
func (c *Controller) begun(co *course) map[string]bool {
	out, flying := map[string]bool{}, decide.InFlightKeys(c.state)
	for _, a := range co.plan.Actions {
		if a.Kind == policy.ResourceAction && a.Task != policy.TaskMonitor && (co.done[a.ID] || flying[a.ID]) {
			out[c.setOf(a)] = true
		}
	}
	return out
}

// distinct are the courses that are followed, in the order of the sets that follow them.
func distinct(follows map[string]*course) []*course {
	var out []*course
	seen := map[*course]bool{}
	for _, set := range mapkeys.Sorted(follows) {
		if co := follows[set]; !seen[co] {
			seen[co] = true
			out = append(out, co)
		}
	}
	return out
}

func subset(a, b map[string]bool) bool {
	for k := range a {
		if !b[k] {
			return false
		}
	}
	return true
}

// end notes that an operation is over. Instances of a clone that are alike have other numbers
// in each decision, so a later one knows what was in flight by another name.
//
// Invariant: a start that was under way when the plan was made is not the start that the
// plan wants after a stop. Dependent resources wait for the latter.
func (co *course) end(op *state.Operation) {
	if (op.Action.Task == policy.TaskStart || op.Action.Task == policy.TaskPromote) && co.stopsFirst(op) {
		return
	}
	co.done[op.Key] = true
	if !strings.Contains(op.Action.Resource, ":") {
		return
	}
	for i := range co.plan.Actions {
		a := &co.plan.Actions[i]
		if a.Task == op.Action.Task && a.Node == op.Node && decide.HistoryName(*a) == op.Action.HistoryID && a.IntervalMS == op.Action.IntervalMS && a.Detail == op.Action.Detail {
			co.done[a.ID] = true
		}
	}
}

// stopsFirst says whether a plan has still to stop what an operation has begun.
func (co *course) stopsFirst(op *state.Operation) bool {
	return slices.ContainsFunc(co.changes[target{op.Node, op.Action.HistoryID}], func(a *policy.Action) bool {
		return (a.Task == policy.TaskStop || a.Task == policy.TaskDemote && op.Action.Task == policy.TaskPromote) &&
			a.Kind == policy.ResourceAction && !co.done[a.ID]
	})
}

// countedOn returns, for each operation in flight, whether the plan expects it.
//
// Invariant: the engine does not see a stop that is in flight. A plan without that stop
// assumes that the resource runs, and is invalid once the stop completes.
func (co *course) countedOn(s *state.State) map[string]bool {
	out, ids := map[string]bool{}, map[string]bool{}
	for _, list := range co.changes {
		for _, a := range list {
			ids[a.ID] = true
		}
	}
	for _, op := range s.Pending {
		if migrates(op.Action.Task) { // the id of a migrate_to does not name its target
			out[op.Key] = slices.ContainsFunc(co.plan.Actions, func(a policy.Action) bool { return a.ID == op.Key && a.MigrateTarget == op.Action.MigrateTarget })
			continue
		}
		out[op.Key] = !changesOnOneNode(op.Action.Task) || ids[op.Key] ||
			slices.ContainsFunc(co.changes[target{op.Node, op.Action.HistoryID}], func(a *policy.Action) bool { return a.Task == op.Action.Task })
	}
	return out
}

// knows says whether an operation is one that a course counts on.
func (co *course) knows(id string) bool { return co != nil && co.known[id] }

// setOf is the set of related resources to which an action belongs, or "".
func (c *Controller) setOf(a policy.Action) string {
	if a.Resource == "" || a.Kind == policy.FenceAction || a.Kind == policy.NodeAction {
		return ""
	}
	return c.together.Of(c.state, a.Resource)
}

// merge is a decision in which each set goes on with the course that it follows.
func (c *Controller) merge(d *decide.Decision, p *progress, fresh *course) *decide.Decision {
	merged := *d
	plan := *d.Plan
	merged.Plan, merged.Gated = &plan, nil
	plan.Actions = slices.Grow([]policy.Action(nil), len(plan.Actions))
	courses := append([]*course{fresh}, slices.DeleteFunc(distinct(p.follows), func(co *course) bool { return co == fresh })...)
	waitsFor, flying := c.owing(p), decide.InFlightKeys(c.state)
	for _, co := range courses {
		for _, a := range co.plan.Actions {
			set := c.setOf(a)
			follows := p.follows[set]
			if follows == nil {
				follows = fresh
			}
			if follows != co || co.done[a.ID] || co != fresh && c.needless(a) {
				continue
			}
			if owed := waitsFor[set]; len(owed) > 0 && a.Kind == policy.ResourceAction && !flying[a.ID] {
				a.After = append(slices.Clip(a.After), owed...)
			}
			plan.Actions = append(plan.Actions, a)
		}
	}
	plan.Actions = append(plan.Actions, p.owed...)
	plan.Actions = append(plan.Actions, accessFor(c.state, plan.Actions, courses)...)
	plan.Placement = c.placements(p, courses)
	decide.FindReady(&merged, c.state)
	return &merged
}

// accessFor returns the unfencing actions of earlier decisions that other actions still
// wait for. Once the preceding stops are done, the new decision may see nothing on that
// node that needs unfencing, although the earlier one still starts resources there.
func accessFor(s *state.State, actions []policy.Action, courses []*course) []policy.Action {
	var due []policy.Action
	for _, co := range courses {
		for i := range co.plan.Actions {
			if a := &co.plan.Actions[i]; a.Kind == policy.FenceAction && a.Task == policy.TaskOn && s.Nodes[a.Node] != nil && s.Nodes[a.Node].Unfencing.Done == 0 {
				due = append(due, *a)
			}
		}
	}
	if len(due) == 0 {
		return nil
	}
	here, awaited := map[string]bool{}, map[string]bool{}
	for _, a := range actions {
		here[a.ID] = true
		for _, id := range a.After {
			awaited[id] = true
		}
	}
	var out []policy.Action
	for _, a := range due {
		if awaited[a.ID] && !here[a.ID] {
			here[a.ID] = true
			out = append(out, a)
		}
	}
	return out
}

// needless reports whether an action is a demotion of an instance that is not promoted. It is never ordered.
func (c *Controller) needless(a policy.Action) bool {
	n := c.state.Nodes[a.Node]
	return n != nil && a.Kind == policy.ResourceAction && demoted(n, a)
}

// placements are where the resources will be: each set where its course takes it. The first
// course is the new one.
func (c *Controller) placements(p *progress, courses []*course) []policy.Placement {
	if len(p.follows) == 0 {
		return courses[0].plan.Placement
	}
	var out []policy.Placement
	for _, co := range courses {
		for _, x := range co.plan.Placement {
			if follows := p.follows[c.together.Of(c.state, x.Resource)]; follows == co || follows == nil && co == courses[0] {
				out = append(out, x)
			}
		}
	}
	slices.SortStableFunc(out, func(a, b policy.Placement) int { return strings.Compare(a.Resource, b.Resource) })
	return out
}

// stuck returns the sets whose earlier course cannot continue: none of its actions is in
// flight or ready, or it would start or promote a resource that already has that role
// elsewhere. These sets switch to the new decision.
func (c *Controller) stuck(d *decide.Decision, p *progress, fresh *course) []string {
	if len(p.follows) == 0 {
		return nil
	}
	moves := map[string]bool{}
	var out []string
	var current map[string][]policy.Placement // by primitive
	for _, a := range d.Ready {
		set := c.setOf(a)
		if moves[set] = true; p.follows[set] == nil || p.follows[set] == fresh || !decide.Begins(a.Task) {
			continue
		}
		if current == nil {
			current = map[string][]policy.Placement{}
			for _, p := range d.Plan.Current {
				name := state.BaseName(p.Resource)
				current[name] = append(current[name], p)
			}
		}
		if elsewhere(current[state.BaseName(a.Resource)], a) {
			out = append(out, set)
		}
	}
	flying := decide.InFlightKeys(c.state)
	for _, op := range c.state.Pending {
		moves[c.setOf(op.Action)] = true
	}
	for _, a := range d.Plan.Actions { // a fencing takes its time, and nobody is told twice meanwhile
		if a.Kind == policy.FenceAction && c.state.Fencing[a.Node] != nil {
			flying[a.ID] = true
		}
		// A fence device that is ready to start, or is still being probed, is also worth waiting for.
		if a.Class == "stonith" && a.Task == policy.TaskStart && moves[c.setOf(a)] {
			flying[a.ID] = true
		}
	}
	for _, a := range d.Plan.Actions { // it may wait for a fence device or a fencing outside its set
		if set := c.setOf(a); !moves[set] && slices.ContainsFunc(a.After, func(id string) bool { return flying[id] }) {
			moves[set] = true
		}
	}
	for _, set := range mapkeys.Sorted(p.follows) {
		if p.follows[set] != fresh && !moves[set] {
			out = append(out, set)
		}
	}
	return out
}

// elsewhere reports whether the resource that an action starts already runs on another node
// or, for a promotion, has reached promoted-max. current is where its primitive is now.
func elsewhere(current []policy.Placement, a policy.Action) bool {
	may, is := 1, 0
	if n, err := strconv.Atoi(a.Meta["promoted-max"]); err == nil && a.Task == policy.TaskPromote {
		may = n
	}
	for _, p := range current {
		switch {
		case p.Node == a.Node || p.Role == policy.RoleStopped || migrates(a.Task):
		case a.Task == policy.TaskPromote:
			if p.Role == policy.RolePromoted && state.BaseName(p.Resource) == state.BaseName(a.Resource) {
				is++
			}
		case p.Resource == a.Resource && !strings.Contains(a.Resource, ":"):
			is++
		}
	}
	return is >= may
}
