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
			"a restart, then a crash of another one", "a restart was asked for",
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
		c.explain(&policy.Plan{Actions: []policy.Action{planned}}, []state.Operation{{Action: action("stop", x.stopped, "n1", "", "")}})
		ops := []state.Operation{{Action: start}}
		c.explain(&policy.Plan{Actions: []policy.Action{start}}, ops)
		if got := ops[0].Action.Reasons[0].Text; got != x.want {
			t.Errorf("%+v: %q", x, got)
		}
	}
}
