package control

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/rivals"
	"github.com/holdfast-ha/holdfast/policy"
)

// order begins every ready operation that is not in flight, as far as there is room.
func (t *turn) order(d *decide.Decision, moved *search) {
	if t.c.ordering != nil {
		return
	}
	flight, room, waits := t.inFlight(), t.room(), t.waits(d)
	var batch, roomless, later []*policy.Action
	for _, list := range [][]policy.Action{moved.probes, d.Ready} {
		for i := range list {
			switch a := &list[i]; {
			case a.Kind != policy.ResourceAction || len(moved.sets) > 0 && moved.holds(*a, t.c.related.Of(t.c.state, a.Resource)):
			case a.Task == policy.TaskClearFailCount || a.Task == policy.TaskLRMDelete:
				t.tidy(*a)
			case flight.conflicts(*a) || waits(*a):
			case !room.has(*a):
				roomless = append(roomless, a)
			default:
				room.take(a.Node, a.Class, a.Type)
				flight.add(*a)
				batch = append(batch, a)
			}
		}
	}
	for _, a := range roomless {
		if !flight.conflicts(*a) {
			flight.add(*a)
			later = append(later, a)
		}
	}
	o := &orders{plan: d.Plan, wanted: t.c.keepCauses(d.Plan, len(batch)+len(later) > 0)}
	if t.beginAll(o, batch) {
		t.stand(o, later, room)
	}
}

// waits returns a function that reports whether a ready action must not begin yet.
func (t *turn) waits(d *decide.Decision) func(policy.Action) bool {
	s := t.c.state
	unsettled, behind, early := t.unsettled(d), behindClones(s), earlyMoves(s, d.Plan, &t.c.related)
	return func(a policy.Action) bool {
		n := s.Nodes[a.Node]
		return n == nil || n.Phase != state.PhaseMember || demoted(n, a) || awaitsReprobe(n, a) || t.pausing(d, a) || t.repeating(a) ||
			decide.Begins(a.Task) && unsettled(a.Resource) ||
			(a.Task == policy.TaskStart || a.Task == policy.TaskStop) && behind[primitiveTask{a.Task, a.Resource}] ||
			awaitsServers(s, d, a) || t.awaitsRuns(a) || t.awaitsHandBack(a) || a.Task == policy.TaskStop && early[a.Resource]
	}
}

// orders is what all batches of one decision need to know of it.
type orders struct {
	plan    *policy.Plan
	wanted  causes
	returns func(*state.Operation) bool // made when it is first needed
}

// beginAll proposes a batch. It returns false if that has to wait after a refusal.
func (t *turn) beginAll(o *orders, actions []*policy.Action) bool {
	if len(actions) == 0 {
		return true
	}
	s, batch := t.c.state, make([]state.Operation, len(actions))
	for i, a := range actions {
		batch[i] = t.operation(*a)
		op := &batch[i]
		t.c.explain(o.wanted, &op.Action)
		t.c.losses.tell(&op.Action, t.now)
		tellScore(s, &op.Action)
		if decide.Undoes[a.Task] != "" {
			if o.returns == nil {
				o.returns = returnsIn(s, o.plan)
			}
			op.Returns = o.returns(op)
		}
	}
	tag := "begin " + strconv.FormatUint(s.Index, 10)
	if !t.propose(tag, state.Command{Begin: &state.Begin{Seen: s.Index, Ops: batch}}) {
		return false
	}
	t.c.ordering = &ordering{tag, batch}
	for _, op := range batch {
		t.told(op)
		if co := t.c.progress.follows[t.c.setOf(op.Action)]; co != nil {
			co.known[op.Key] = true
		}
		t.note("order %s: %s", describe(op.Action), reasons(op.Action.Reasons))
	}
	return true
}

func (t *turn) operation(a policy.Action) state.Operation {
	timeout := time.Duration(a.TimeoutMS+a.StartDelayMS) * time.Millisecond
	a.HistoryID = decide.HistoryName(a)
	class, provider, typ := a.Class, a.Provider, a.Type
	tellLetGo(t.c.state, &a, t.now.Add(t.c.clockOffset))
	t.c.releases.tell(t.c.state, &a, t.now)
	if t.startsStandalone(a) {
		meta := map[string]string{rivals.Yield: "true"}
		maps.Copy(meta, a.Meta)
		a.Meta = meta
	}
	a.After = nil // predecessors are done; the log need not carry their names
	return state.Operation{
		Key: a.ID, Node: a.Node, Action: a, Class: class, Provider: provider, Type: typ, Remember: true,
		Deadline: t.now.Add(timeout + t.c.cfg.AnswerGrace).UnixMilli(), Incoming: a.Task == policy.TaskMigrateTo,
	}
}

// ordered is the action of an operation with its agent, which the log keeps beside it.
func ordered(op *state.Operation) policy.Action {
	a := op.Action
	a.Class, a.Provider, a.Type = op.Class, op.Provider, op.Type
	return a
}

// tidy carries out an action that changes only the history.
func (t *turn) tidy(a policy.Action) {
	name := decide.HistoryName(a)
	if t.propose(fmt.Sprintf("%s %s %s", a.Task, name, a.Node), state.Command{Cleanup: &state.Cleanup{
		Resource: name, Node: a.Node, Forget: a.Task == policy.TaskLRMDelete,
	}}) {
		t.note("%s: %s", describe(a), reasons(a.Reasons))
	}
}

// demoted says whether a demotion has nothing to do on a node. The engine sees a removed
// clone as one primitive on many nodes, and demotes it on all of them while it is promoted
// on one. Without this check the first node would be asked for ever.
func demoted(n *state.Node, a policy.Action) bool {
	h := n.History[decide.HistoryName(a)]
	if a.Task != policy.TaskDemote || h == nil {
		return false
	}
	for id, r := range h.Records {
		if state.IsLastFailure(id) {
			continue // it may be over: the other records tell what is so
		}
		if r.RC != 0 || r.Status != policy.OpDone || r.Operation == policy.TaskPromote {
			return false
		}
	}
	return true
}

// inFlightSet is what is in flight, in the two ways in which a new order can collide
// with it. They are the state machine's: an order that it would refuse is not
// proposed.
type inFlightSet struct {
	here     map[string]map[string]bool // by node and resource: an executor does one thing at a time with it
	changing map[string][]string        // resource -> nodes where it is being changed

	// The option migration-limit is the controller's own rule.
	migrations     map[string]int // node -> migrate_to operations from or to it
	migrationLimit int            // below 1: no limit
}

func (t *turn) inFlight() inFlightSet {
	f := inFlightSet{here: map[string]map[string]bool{}, changing: map[string][]string{}, migrations: map[string]int{}}
	f.migrationLimit, _ = strconv.Atoi(state.Option(t.c.state.Config.Policy, "migration-limit")) // 0 if it is not set
	for _, op := range t.c.state.Pending {
		f.add(op.Action)
	}
	return f
}

func (f inFlightSet) add(a policy.Action) {
	if f.here[a.Node] == nil {
		f.here[a.Node] = map[string]bool{}
	}
	f.here[a.Node][decide.HistoryName(a)] = true
	if changesOnOneNode(a.Task) || migrates(a.Task) {
		f.changing[a.Resource] = append(f.changing[a.Resource], a.Node)
	}
	if a.Task == policy.TaskMigrateTo {
		f.migrations[a.Node]++
		f.migrations[a.MigrateTarget]++
	}
}

func (f inFlightSet) conflicts(a policy.Action) bool {
	if f.here[a.Node][decide.HistoryName(a)] {
		return true
	}
	if a.Task == policy.TaskMigrateTo && f.migrationLimit > 0 {
		return max(f.migrations[a.Node], f.migrations[a.MigrateTarget]) >= f.migrationLimit
	}
	return changesOnOneNode(a.Task) && slices.ContainsFunc(f.changing[a.Resource], func(node string) bool { return node != a.Node })
}

// migrates says whether a task is one half of a live migration, which changes a
// resource on two nodes at once. What follows a migration waits for both halves.
func migrates(task string) bool {
	return task == policy.TaskMigrateTo || task == policy.TaskMigrateFrom
}

func changesOnOneNode(task string) bool {
	return state.Changes(task) && task != policy.TaskMigrateTo && task != policy.TaskMigrateFrom
}

// unsettled returns a function that reports whether a resource must not be started or promoted yet. That is so if it
// depends on one with an unwanted operation in flight, or is related to one that awaits a new probe or runs on an
// unconfirmed member.
func (t *turn) unsettled(d *decide.Decision) func(instance string) bool {
	wanted := map[string]bool{}
	for i := range d.Plan.Actions {
		if a := &d.Plan.Actions[i]; a.Task != policy.TaskMonitor { // probes can be most of a plan, and change nothing
			wanted[a.ID] = true
		}
	}
	out, behind, ties := map[string]bool{}, map[string]bool{}, t.c.related.Dependence(t.c.state)
	for _, op := range t.c.state.Pending {
		if !wanted[op.Key] && changesOnOneNode(op.Action.Task) {
			ties.Mark(behind, op.Action.Resource)
		}
	}
	for _, n := range t.c.state.Nodes {
		for name := range toReprobe(n) {
			out[t.c.related.Of(t.c.state, name)] = true
		}
		if !t.unconfirmed(n) {
			continue
		}
		for name, h := range n.History {
			if h.Class != "stonith" && n.MayRun(name) {
				out[t.c.related.Of(t.c.state, name)] = true
			}
		}
	}
	return func(instance string) bool {
		return behind[ties.Top(instance)] || out[t.c.related.Of(t.c.state, instance)]
	}
}

// inFlightOn counts the operations on a node, and the migrations to it.
func (t *turn) inFlightOn(node string) int {
	n := 0
	for _, op := range t.c.state.Pending {
		if op.Node == node || op.Action.MigrateTarget == node {
			n++
		}
	}
	return n
}

func describe(a policy.Action) string {
	s := fmt.Sprintf("%s %s on %s", a.Task, a.Resource, a.Node)
	if a.IntervalMS > 0 {
		s += fmt.Sprintf(" every %v", time.Duration(a.IntervalMS)*time.Millisecond)
	}
	return s
}

func reasons(list []policy.Reason) string {
	if len(list) == 0 {
		return "required by the configuration"
	}
	return strings.Join(lists.Map(list, func(r policy.Reason) string { return r.Text }), "; ")
}
