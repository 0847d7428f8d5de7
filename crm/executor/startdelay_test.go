package executor

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestStartDelayHoldsOnlyAMonitorsFirstRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t, 1, fake.New(), state.New())
		n.order("a", policy.TaskStart, 0, 0)
		n.want("a rc 0")
		n.apply(state.Command{Begin: &state.Begin{Seen: n.index, Ops: []state.Operation{{
			Key: "monitor", Node: "n1", Class: "holdfast", Type: "fake",
			Action: policy.Action{Task: policy.TaskMonitor, Resource: "a", HistoryID: "a", Node: "n1", IntervalMS: 10000, StartDelayMS: 60000},
		}}}})
		n.sync()
		time.Sleep(55 * time.Second)
		for want := range 4 {
			if got := strings.Count(n.agent.History(), "monitor a"); got != want {
				t.Fatalf("%d runs after %d s, want %d", got, 55+10*want, want)
			}
			time.Sleep(10 * time.Second)
		}
		n.agent.Break("a", "killed by signal 9", time.Now())
		n.want("a rc 0", "a rc 0", "noticed a rc 1") // at once
	})
}
