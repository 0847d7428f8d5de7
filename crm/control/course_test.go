package control

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// calls are the operations of one kind that ended on all hosts, by host and in order.
func (w *world) calls(task string) (out []string) {
	for _, line := range w.trace {
		_, text, _ := strings.Cut(strings.TrimSpace(line), " ")
		if host, call, ok := strings.Cut(strings.TrimSpace(text), ": "); ok && strings.HasPrefix(call, task+" ") && len(host) == 2 {
			out = append(out, host+" "+strings.Fields(call)[1])
		}
	}
	return out
}

// A service that crashed is started again where it was, also where others have less to do.
func TestACrashMovesNothing(t *testing.T) {
	for seed := range uint64(10) {
		w := newWorld(t, seed, cluster(), "n1", "n2", "n3")
		for _, name := range []string{"n2", "n3"} {
			w.apply(state.Command{By: "test", SetNode: &state.SetNode{Node: name, Standby: new(true)}})
		}
		w.run(20 * time.Second)
		for _, name := range []string{"n2", "n3"} {
			w.apply(state.Command{By: "test", SetNode: &state.SetNode{Node: name, Standby: new(false)}})
		}
		for _, rsc := range []string{"a", "b", "c", "d"} {
			was := w.on(rsc)
			w.breakResource(w.hosts[was], rsc)
			w.run(15 * time.Second)
			if is := w.on(rsc); is != was {
				w.fail("seed %d: %s was on %s and is on %q", seed, rsc, was, is)
			}
		}
	}
}

// That holds whatever happens to others meanwhile.
func TestAnotherFailureMovesNothing(t *testing.T) {
	w := three(t, 3, cluster())
	was := w.on("c")
	w.hosts[was].agent.Script("c", agents.Stop, fake.Answer{Delay: 4 * time.Second})
	w.breakResource(w.hosts[was], "c")
	w.run(2 * time.Second)
	w.breakResource(w.hosts[w.on("d")], "d")
	w.breakResource(w.hosts[w.on("a")], "a")
	w.run(time.Second)
	w.wantRunning("a", "b", "d")
	w.run(15 * time.Second)
	if is := w.on("c"); is != was {
		w.fail("c was on %s and is on %q", was, is)
	}
}

// withPromotable adds the promotable clone "ms" of "p".
func withPromotable(c *policy.Config, notify string) *policy.Config {
	meta := []policy.NVSet{{ID: "m", Pairs: []policy.Pair{{Name: "promotable", Value: "true"}, {Name: "notify", Value: notify}}}}
	db := primitive("p")
	db.Class, db.Provider = "ocf", "test" // others know no roles
	db.Operations.List = append(db.Operations.List, policy.Op{ID: "p-monitor-promoted", Name: "monitor", Interval: "9s", Meta: []policy.NVSet{{ID: "r", Pairs: []policy.Pair{{Name: "role", Value: "Promoted"}}}}})
	c.Resources = append(c.Resources, policy.Resource{ID: "ms", Kind: policy.Clone, Meta: meta, Children: []policy.Resource{db}})
	return c
}

// score is what the agent of "p" says of its instance on a node.
func (w *world) score(node, score string) {
	w.apply(state.Command{By: node, SetAttribute: &state.SetAttribute{Node: node, Name: "master-p", Value: score}})
}

// An instance is notified once before a promotion and once after.
func TestNotificationsEnd(t *testing.T) {
	w := three(t, 4, withPromotable(cluster(), "true"))
	w.score("n2", "10")
	w.run(20 * time.Second)
	if got := strings.Join(w.calls("promote"), ", "); got != "n2 p" {
		w.fail("promoted: %q", got)
	}
	if told := len(w.calls("notify")); told != 9 { // after the start, before and after the promotion
		w.fail("%d notifications", told)
	}
	index := w.index
	w.run(time.Minute)
	if w.index != index {
		w.fail("%d entries in a minute in which nothing happened", w.index-index)
	}
	stopped := "Stopped"
	w.apply(state.Command{By: "test", SetResource: &state.SetResource{Resource: "ms", TargetRole: &stopped}})
	w.run(20 * time.Second)
	if stops := len(w.calls("stop")); stops != 3 {
		w.fail("%d stops", stops)
	}
	if told := len(w.calls("notify")); told != 9+9 { // before and after the demotion, and before the stop
		w.fail("%d notifications", told)
	}
}

// A restart leaves everything where it is, also what stands beside it.
func TestARestartMovesNothing(t *testing.T) {
	w := three(t, 5, cluster())
	for _, name := range []string{"a", "b", "c", "d"} {
		was, stops, starts := strings.Join([]string{w.on("a"), w.on("b"), w.on("c"), w.on("d")}, " "), len(w.calls("stop")), len(w.calls("start"))
		w.apply(state.Command{By: "test", Restart: &state.Restart{Resource: name}})
		w.run(15 * time.Second)
		if is := strings.Join([]string{w.on("a"), w.on("b"), w.on("c"), w.on("d")}, " "); is != was {
			w.fail("a restart of %s changed %s to %s", name, was, is)
		}
		stopped, started := w.calls("stop")[stops:], w.calls("start")[starts:]
		slices.Reverse(stopped) // b is ordered after a, and restarts around it
		if want := map[string]int{"a": 2}[name]; len(stopped) != max(want, 1) || !slices.Equal(stopped, started) || !strings.HasSuffix(started[0], " "+name) {
			w.fail("a restart of %s stopped %q and started %q", name, stopped, started)
		}
	}
}

// pair is a cluster with a promotable clone that is promoted on n2.
func pair(t *testing.T, seed uint64) *world {
	w := three(t, seed, withPromotable(cluster(), "false"))
	w.score("n1", "5")
	w.score("n2", "10")
	w.score("n3", "5")
	w.run(20 * time.Second)
	return w
}

// An agent may change its score in the midst of a restart, which ends the plan: what has not
// been restarted by then still is, and once.
func TestARestartSurvivesAChangeOfItsPlan(t *testing.T) {
	w := pair(t, 6)
	w.hosts["n2"].agent.Script("p", agents.Demote, fake.Answer{Delay: 2 * time.Second})
	w.apply(state.Command{By: "test", Restart: &state.Restart{Resource: "ms"}})
	w.run(time.Second)
	w.score("n2", "7")
	w.run(30 * time.Second)
	if stops := len(w.calls("stop")); stops != 3 {
		w.fail("%d instances stopped", stops)
	}
	if got := strings.Join(w.calls("promote"), ", "); got != "n2 p, n2 p" {
		w.fail("promoted: %q", got)
	}
}

// Agents take their scores back when they stop, and all are alike after the start: the
// promoted role is where it was all the same, whichever instance is first. If its node is
// gone, another one has it.
func TestARestartLeavesThePromotedRole(t *testing.T) {
	for seed, node := range []string{"n1", "n2", "n3", "n3"} {
		for _, name := range []string{"ms", "p"} {
			w := three(t, uint64(seed), withPromotable(cluster(), map[bool]string{true: "true", false: "false"}[seed%2 == 0]))
			w.score(node, "10")
			w.run(20 * time.Second)
			w.hosts[node].agent.Script("p", agents.Start, fake.Answer{Delay: 3 * time.Second})
			w.apply(state.Command{By: "test", Restart: &state.Restart{Resource: name}})
			w.run(time.Second)
			w.apply(state.Command{By: node, SetAttribute: &state.SetAttribute{Node: node, Name: "master-p"}})
			for _, other := range []string{"n1", "n2", "n3"} {
				if other != node {
					w.score(other, "5")
				}
			}
			want := node
			if seed == 3 {
				w.killHost(node)
				want = "n1"
			}
			w.run(2 * time.Second)
			if seed != 3 {
				w.score(node, "5")
			}
			w.run(40 * time.Second)
			calls := w.calls("promote")
			if last := calls[len(calls)-1]; last != want+" p" || len(calls) != 2 || len(w.s.Settings.Moves) != 0 {
				w.fail("restart of %s, promoted on %s: %q, %d moves go on", name, node, calls, len(w.s.Settings.Moves))
			}
		}
	}
}

// Another instance is promoted during a restart. The role stays there when the first one could have it again.
func TestARestartThatFailsOverIsOver(t *testing.T) {
	w := three(t, 1, withPromotable(cluster(), "false"))
	w.score("n3", "10")
	w.run(20 * time.Second)
	w.hosts["n3"].agent.Script("p", agents.Start, fake.Answer{Code: agents.ErrGeneric})
	w.hosts["n1"].agent.Script("p", agents.Promote, fake.Answer{Delay: 5 * time.Second})
	w.apply(state.Command{By: "test", Restart: &state.Restart{Resource: "p"}})
	w.score("n3", "1")
	w.score("n1", "5")
	w.run(3 * time.Second)
	w.apply(state.Command{By: "test", Cleanup: &state.Cleanup{Resource: "p"}})
	w.run(40 * time.Second)
	if got := strings.Join(w.calls("promote"), ", "); got != "n3 p, n1 p" || len(w.s.Settings.Moves) != 0 {
		w.fail("promoted: %q, %d moves go on", got, len(w.s.Settings.Moves))
	}
}

// The move of a promotable clone is over when the promoted role has moved. The agent says in
// its promotion that it leads.
func TestTheMoveOfAPromotedRoleEnds(t *testing.T) {
	w := pair(t, 7)
	w.hosts["n3"].agent.Script("p", agents.Promote, fake.Answer{Delay: 2 * time.Second})
	w.apply(state.Command{By: "test", StartMove: &state.Move{Resource: "ms", Node: "n3", Until: w.now.Add(time.Hour).Unix()}})
	w.run(time.Second)
	w.score("n2", "5")
	w.score("n3", "10")
	w.run(20 * time.Second)
	if got := strings.Join(w.calls("promote"), ", "); got != "n2 p, n3 p" {
		w.fail("promoted: %q", got)
	}
	if left := len(w.s.Settings.Moves); left != 0 {
		w.fail("%d moves go on", left)
	}
}

// TestAStartBeforeThePlanIsNotThatOfThePlan: the first member of a group has to restart while the
// second one is starting. That start ends, and the third one waits for the next.
func TestAStartBeforeThePlanIsNotThatOfThePlan(t *testing.T) {
	act := func(task string, after ...string) policy.Action {
		return policy.Action{ID: "s2_" + task + "_0@n1", Kind: policy.ResourceAction, Task: task, Resource: "s2", Node: "n1", After: after}
	}
	stop, start := act("stop"), act("start", "s2_stop_0@n1")
	co := &course{plan: &policy.Plan{Actions: []policy.Action{stop, start}}, done: map[string]bool{}, known: map[string]bool{start.ID: true}}
	co.changes = changesIn(co.plan)
	ends := func(a policy.Action) {
		a.HistoryID = "s2"
		co.end(&state.Operation{Key: a.ID, Node: "n1", Action: a})
	}
	for i, step := range []struct {
		ended policy.Action
		done  bool
	}{{start, false}, {stop, false}, {start, true}} {
		if ends(step.ended); co.done[start.ID] != step.done {
			t.Errorf("step %d, %s ended: the start that the plan wants counts as done: %t", i+1, step.ended.Task, co.done[start.ID])
		}
	}
}

// A person cleans up while a failed service is being stopped. By the history it runs then, so the
// decision of that moment wants it monitored; what counts is that it has stopped. It is not looked
// for, and stopped once more, before it starts again.
func TestCleanupDuringAStop(t *testing.T) {
	w := three(t, 11, cluster())
	on := w.on("d")
	w.hosts[on].agent.Script("d", agents.Stop, fake.Answer{Delay: 2 * time.Second})
	w.monitorFails(on, "d")
	w.run(time.Second)
	w.apply(state.Command{By: "test", Cleanup: &state.Cleanup{Look: true}})
	w.run(20 * time.Second)
	w.wantRunning("d")
	if stops := w.calls("stop"); len(stops) != 1 {
		w.fail("it was stopped %d times: %v", len(stops), stops)
	}
}

// Two nodes answer to the first look that a service has the promoted role there, though it does not
// run. It is demoted once on each, stopped, and started.
func TestTwoNodesClaimToBePromoted(t *testing.T) {
	w := three(t, 13, cluster())
	for _, node := range []string{"n1", "n2"} {
		w.hosts[node].agent.Script("e", agents.Monitor, fake.Answer{Code: agents.RunningMaster})
		w.hosts[node].agent.Always("e", agents.Demote, fake.Answer{Code: agents.NotRunning})
	}
	next := *w.s.Config.Policy
	next.Resources = append(slices.Clone(next.Resources), primitive("e"))
	w.apply(state.Command{By: "test", SetConfig: &state.SetConfig{Base: w.s.Config.Version, Policy: &next}})
	w.run(20 * time.Second)
	w.wantRunning("e")
	if demotions := w.calls("demote"); len(demotions) > 3 {
		w.fail("it was demoted %d times: %v", len(demotions), demotions[:3])
	}
}

// The target of a move dies during the start, and is back before the recovery has ended.
func TestAMoveEndsWithItsTarget(t *testing.T) {
	w := three(t, 9, cluster())
	to := "n3"
	if w.on("a") == to {
		w.fail("the group is on %s already", to)
	}
	for _, h := range w.hosts {
		h.agent.Script("b", agents.Start, fake.Answer{Delay: 15 * time.Second})
	}
	w.apply(state.Command{By: "test", StartMove: &state.Move{Resource: "g", Node: to, Until: w.now.Unix() + 3600}})
	w.run(2 * time.Second)
	w.killHost(to)
	w.run(10 * time.Second)
	recovered := w.on("a")
	w.bootHost(to)
	w.run(time.Minute)
	if recovered == to || w.on("a") != recovered || len(w.s.Settings.Moves) != 0 {
		w.fail("recovered on %q, and ended on %q", recovered, w.on("a"))
	}
}

// d follows the group g and prefers its old node. It is stopped when g arrives, and has no stickiness then.
func TestAMoveLastsUntilItsDependentsRun(t *testing.T) {
	c := cluster()
	c.ResourceDefaults = []policy.NVSet{{ID: "defaults", Pairs: []policy.Pair{{Name: "resource-stickiness", Value: "10"}}}}
	state.FindResource(c, "d").Meta = []policy.NVSet{{ID: "sticky", Pairs: []policy.Pair{{Name: "resource-stickiness", Value: "1000"}}}}
	c.Constraints = []policy.Constraint{
		{Colocation: &policy.Colocation{ID: "with", Resource: "d", With: "g", Score: "INFINITY"}},
		{Order: &policy.Order{ID: "after", First: "g", Then: "d"}},
		{Location: &policy.Location{ID: "near", Resource: "d", Node: "n1", Score: "500"}},
	}
	w := three(t, 9, c)
	w.hosts["n2"].agent.Script("d", agents.Start, fake.Answer{Delay: 3 * time.Second})
	w.apply(state.Command{By: "test", StartMove: &state.Move{Resource: "g", Node: "n2", Until: w.now.Unix() + 3600}})
	for i := 0; i < 1000 && len(w.s.Settings.Moves) > 0; i++ {
		w.run(10 * time.Millisecond)
	}
	if w.on("d") != "n2" {
		w.fail("the move finished with d on %q", w.on("d"))
	}
	w.run(30 * time.Second)
	if w.on("a") != "n2" || w.on("d") != "n2" {
		w.fail("the group is on %q, d on %q", w.on("a"), w.on("d"))
	}
}
