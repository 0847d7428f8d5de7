package control

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roll"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// withRun starts a job that depends on a, the first member of the group g. Nothing stops the run.
func withRun(t *testing.T) (w *world, node string) {
	c := cluster()
	offline := policy.Condition{Attribute: &policy.AttributeTest{ID: "test", Attribute: "offline", Operation: "defined"}}
	c.Constraints = []policy.Constraint{{Location: &policy.Location{ID: "connected", Resource: "g", Rules: []policy.Rule{{ID: "rule", Score: "-INFINITY", Conditions: []policy.Condition{offline}}}}}}
	w = three(t, 1, c)
	node = w.on("a")
	job := jobstate.Spec{Name: "invoice", With: []jobstate.Tie{{Name: "a", Score: jobstate.Infinity}}}
	w.apply(state.Command{SetConfig: &state.SetConfig{Base: 1, Policy: c, Jobs: []jobstate.Spec{job}}})
	w.apply(state.Command{AskRun: &jobstate.Request{Job: job.Name}})
	w.apply(state.Command{OrderRuns: &jobstate.Orders{Seen: w.index, Steps: []jobstate.Step{{Do: jobstate.Start, Job: job.Name, Run: 1, Attempt: 1, Node: node, Boot: 1}}}})
	w.run(time.Second)
	return w, node
}

func (w *world) wantGroupAfter(d time.Duration, node string, stays bool) {
	w.t.Helper()
	if w.run(d); w.on("b") == "" || (w.on("b") == node) != stays {
		w.fail("b was on %s, and is on %q after %v", node, w.on("b"), d)
	}
}

func TestAPlannedStopWaitsForARun(t *testing.T) {
	for name, release := range map[string]func(*world, string){
		"the run exits": func(w *world, node string) {
			w.apply(state.Command{RunEnded: &jobstate.Report{Node: node, Incarnation: 1, Token: w.s.Jobs.Token, End: jobstate.End{Result: jobstate.OK}}})
		},
		"the limit passes": func(w *world, _ string) { w.run(exitLimit - 10*time.Second) },
		"a member fails":   func(w *world, node string) { w.breakResource(w.hosts[node], "b") },
	} {
		t.Run(name, func(t *testing.T) {
			w, node := withRun(t)
			w.apply(state.Command{SetNode: &state.SetNode{Node: node, Standby: new(true)}})
			w.wantGroupAfter(10*time.Second, node, true)
			release(w, node)
			w.wantGroupAfter(8*time.Second, node, false)
		})
	}
}

func TestAFailoverByAttributeDoesNotWaitForARun(t *testing.T) {
	w, node := withRun(t)
	w.apply(state.Command{SetAttribute: &state.SetAttribute{Node: node, Name: "offline", Value: "1"}})
	w.wantGroupAfter(8*time.Second, node, false)
}

func TestARollLetsARunFinish(t *testing.T) {
	w, node := withRun(t)
	w.apply(state.Command{StartRoll: &state.StartRoll{Spec: roll.Spec{Drain: true, AtOnce: 1}, Nodes: []string{node}}})
	w.apply(state.Command{StepRoll: &state.StepRoll{Seen: w.index, To: roll.Draining, Nodes: []string{node}}})
	for _, finishing := range []bool{true, false} {
		w.wantGroupAfter(jobstate.DrainWait/2+5*time.Second, node, true)
		if got := w.hosts[w.leader].control.decided.Finishing[w.s.Jobs.Token]; got != finishing {
			w.fail("the run may finish: %v, want %v", got, finishing)
		}
	}
	w.wantGroupAfter(exitLimit, node, false)
}
