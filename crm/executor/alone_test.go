package executor

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestOrdersThatAreOutdated(t *testing.T) {
	order := func(task string, index uint64) *state.Operation {
		return &state.Operation{Index: index, Action: policy.Action{Task: task}}
	}
	a := &Alone{}
	if a.Voids(order("start", 5)) {
		t.Error("nothing was ended alone")
	}
	a.Begins()
	a.Begins()
	a.Heard(7)
	for _, c := range []struct {
		what string
		op   *state.Operation
		void bool
	}{
		{"a start while something is being ended", order("start", 9), true},
		{"a promotion", order("promote", 9), true},
		{"a stop", order("stop", 9), false},
		{"a look", order("monitor", 9), false},
	} {
		if got := a.Voids(c.op); got != c.void {
			t.Errorf("%s: void %t", c.what, got)
		}
	}
	a.Heard(8)
	if a.Busy() || !a.Voids(order("start", 8)) || a.Voids(order("start", 9)) {
		t.Error("what was ordered before the log heard of the last end is void, and nothing else")
	}
}

func TestNotificationsWithoutAMajorityAreNotToldToTheLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t, 1, fake.New(), state.New())
		end := func(task string) {
			n.exec.End(t.Context(), policy.Action{Task: task, Resource: "a", TimeoutMS: 1000, Class: "holdfast", Type: "fake"})
		}
		n.order("a", policy.TaskStart, 0, 0)
		synctest.Wait()
		end(policy.TaskNotify)
		n.want("a rc 0")
		end(policy.TaskStop)
		end(policy.TaskNotify) // from a plan that does not know of the stop
		end(policy.TaskDemote)
		n.want("a rc 0", "noticed a rc 7")
		if got := n.agent.History(); strings.Count(got, "notify a") != 1 || strings.Contains(got, "demote a") {
			t.Fatalf("agent ran:\n%s", got)
		}
	})
}
