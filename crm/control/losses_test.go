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
	if trace := strings.Join(w.trace, "\n"); !strings.Contains(trace, "on n2: d must be with it, and the start of d failed") || strings.Contains(trace, "promotion score") {
		w.fail("the demotion has another reason")
	}
}
