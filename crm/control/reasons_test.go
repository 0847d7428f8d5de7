package control

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// whyOrdered are the reasons that the last order of an operation came with.
func (w *world) whyOrdered(operation string) string {
	why := ""
	for _, line := range w.trace {
		if _, text, ok := strings.Cut(line, " says: order "+operation+" on "); ok {
			_, why, _ = strings.Cut(text, ": ")
		}
	}
	return why
}

// While a service stops, something else happens, and a new decision is made. The service
// starts again for the reason for which it was stopped.
func TestAStartHasTheReasonOfItsDecision(t *testing.T) {
	for _, x := range []struct {
		name, want      string
		begin, meantime func(w *world, on, other string)
	}{
		{
			"a crash, then another node in standby", "monitor failed on ",
			func(w *world, on, _ string) { w.breakResource(w.hosts[on], "d") },
			func(w *world, _, other string) {
				w.apply(state.Command{By: "test", SetNode: &state.SetNode{Node: other, Standby: new(true)}})
			},
		},
		{
			"a standby, then a new setting of another resource", " is in standby",
			func(w *world, on, _ string) {
				w.apply(state.Command{By: "test", SetNode: &state.SetNode{Node: on, Standby: new(true)}})
			},
			func(w *world, _, _ string) {
				w.apply(state.Command{By: "test", SetResource: &state.SetResource{Resource: "a", Managed: new("false")}})
			},
		},
		{
			"a restart, then a crash of another one", "a restart was requested",
			func(w *world, _, _ string) {
				w.apply(state.Command{By: "test", Restart: &state.Restart{Resource: "d"}})
			},
			func(w *world, _, _ string) { w.breakResource(w.hosts[w.on("c")], "c") },
		},
	} {
		w := three(t, 5, cluster())
		on := w.on("d")
		other := map[string]string{"n1": "n2", "n2": "n3", "n3": "n1"}[on]
		w.hosts[on].agent.Script("d", agents.Stop, fake.Answer{Delay: 4 * time.Second})
		x.begin(w, on, other)
		w.run(2 * time.Second)
		x.meantime(w, on, other)
		w.run(15 * time.Second)
		if why := w.whyOrdered("start d"); !strings.Contains(why, x.want) {
			w.fail("%s: it starts because %q, want %q", x.name, why, x.want)
		}
	}
}

// What was stopped for good starts for the reason of the decision that starts it.
func TestAnOldReasonIsForgotten(t *testing.T) {
	w := three(t, 5, cluster())
	for _, role := range []string{"Stopped", "Started"} {
		w.apply(state.Command{By: "test", SetResource: &state.SetResource{Resource: "d", TargetRole: &role}})
		w.run(10 * time.Second)
	}
	if why := w.whyOrdered("start d"); !strings.Contains(why, "no node scores better") {
		w.fail("it starts because %q", why)
	}
}

// A later decision renumbers the instances of a clone, or chooses another node. The start then does not
// carry a reason that was about a different instance or node.
func TestAReasonStaysWithItsNode(t *testing.T) {
	action := func(task, resource, node, rule, why string) policy.Action {
		r := map[string]policy.Reason{"colocation": {Node: "n1"}, "location": {Case: policy.CasePreferred}}[rule]
		r.Rule, r.Text = rule, why
		return policy.Action{Task: task, Resource: resource, Node: node, Reasons: []policy.Reason{r}}
	}
	for _, x := range []struct{ stopped, rule, why, started, on, want string }{
		{"db:0", "failed", "it failed on n1", "db:0", "n2", "new"},
		{"db:0", "failed", "it failed on n1", "db:1", "n1", "it failed on n1"},
		{"ip", "colocation", "must be with db, which is on n1", "ip", "n2", "new"},
		{"ip", "location", "preferred by location move-ip (score INFINITY)", "ip", "n2", "new"},
		{"ip", "failed", "it failed on n1", "ip", "n2", "it failed on n1"},
	} {
		c := &Controller{}
		planned, start := action("start", x.stopped, "n1", x.rule, x.why), action("start", x.started, x.on, "", "new")
		c.explain(c.keepCauses(&policy.Plan{Actions: []policy.Action{planned}}, true), new(action("stop", x.stopped, "n1", "", "")))
		ops := []state.Operation{{Action: start}}
		c.explain(c.keepCauses(&policy.Plan{Actions: []policy.Action{start}}, true), &ops[0].Action)
		if got := ops[0].Action.Reasons[0].Text; got != x.want {
			t.Errorf("%+v: %q", x, got)
		}
	}
}

func TestAFencingIsTheReasonOfTheFirstStartAndPromotionAfterIt(t *testing.T) {
	last := func(name, task string) *state.ResourceHistory {
		return &state.ResourceHistory{Records: map[string]policy.OpRecord{name + "_last_0": {Operation: task}}}
	}
	member := &state.State{Nodes: map[string]*state.Node{"n2": {History: map[string]*state.ResourceHistory{
		"ip": last("ip", "start"), "db": last("db", "promote"), "idle": last("idle", "stop"),
	}}}}
	fenced := &state.State{Nodes: map[string]*state.Node{"n2": {Fenced: true, Since: 1_800_000_000_000}}}
	l, now := losses{}, time.Unix(1_800_000_000, 0)
	want := func(task, resource, text string) {
		t.Helper()
		a := policy.Action{Task: task, Resource: resource, Reasons: []policy.Reason{{Rule: "placement", Text: "no other"}}}
		if l.tell(&a, now); len(a.Reasons) != 1 || a.Reasons[0].Text != text {
			t.Errorf("%s %s: %v", task, resource, a.Reasons)
		}
	}
	l.observe(now, member, fenced)
	want("start", "ip", "it ran on n2, which has been fenced")
	want("promote", "db:0", "it was promoted on n2, which has been fenced")
	want("start", "db:1", "no other")
	want("start", "idle", "no other")

	ordered := *fenced
	ordered.Pending = map[string]*state.Operation{"1.0": {Action: policy.Action{Task: "start", Resource: "ip"}}}
	l.observe(now, fenced, &ordered)
	want("start", "ip", "no other")
	now = now.Add(2 * lossMemory)
	want("promote", "db:0", "no other")

	// A restarted daemon goes through the log again, in large steps.
	l.observe(now, member, fenced)
	want("start", "ip", "no other")
	now = time.Unix(1_800_000_060, 0)
	l.observe(now, member, fenced)
	l.observe(now, fenced, &state.State{Nodes: map[string]*state.Node{"n1": member.Nodes["n2"]}})
	want("start", "ip", "no other")
	want("promote", "db:0", "no other")
}

func TestADemotionTellsOfTheScoreThatCausedIt(t *testing.T) {
	for score, want := range map[string]string{"": "its agent gives it no promotion score on n2", "-INFINITY": "its promotion score on n2 is -INFINITY", "1": "its promotion score on n2 is 1, and 5 on n1"} {
		w := pair(t, 6)
		w.apply(state.Command{By: "n2", SetAttribute: &state.SetAttribute{Node: "n2", Name: "master-p", Value: score, Delete: score == ""}})
		w.run(5 * time.Second)
		if !strings.Contains(strings.Join(w.trace, "\n"), want) {
			w.fail("no order says %q", want)
		}
	}
}

func TestADemotionNamesWhatTakesTheRoleAlong(t *testing.T) {
	c := withPromotable(cluster(), "false")
	c.Constraints = append(c.Constraints, policy.Constraint{Colocation: &policy.Colocation{ID: "d-with-ms", Resource: "d", With: "ms", WithRole: "Promoted", Score: "INFINITY"}})
	w := three(t, 6, c)
	w.score("n1", "5")
	w.score("n2", "10")
	w.run(20 * time.Second)
	w.hosts["n2"].agent.Always("d", agents.Start, fake.Answer{Code: agents.ErrGeneric})
	w.breakResource(w.hosts["n2"], "d")
	w.run(10 * time.Second)
	if trace := strings.Join(w.trace, "\n"); !strings.Contains(trace, "on n2: d must run on the same node, and the start of d failed") || strings.Contains(trace, "promotion score ") {
		w.fail("the demotion has another reason")
	}
}
