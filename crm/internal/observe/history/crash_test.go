package history

import (
	"testing"

	"github.com/holdfast-ha/holdfast/crm/alert"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// The monitor finds a primary dead. Its demotion succeeds or finds nothing, and the watch that follows reports the death again.
func TestOneCrashIsOneFailure(t *testing.T) {
	for rc, demotion := range map[int64]string{0: "demoted db on n1: it had failed", 7: "db on n1 needed no demotion: it was not running any more"} {
		l := &story{t: t, s: state.New(), format: 9}
		l.apply(state.Command{Join: &state.Join{Node: "n1", Boot: 1, Incarnation: 1}})
		why := []policy.Reason{{Rule: "failed", Object: "db", Text: "monitor every 9s failed on n1 with result 7: the server has ended"}}
		report := func(id string) {
			r := l.s.Nodes["n1"].History["db"].Records[id]
			r.RC, r.ExitReason = 7, "the server has ended"
			l.apply(state.Command{Result: &state.Result{Node: "n1", Incarnation: 1, Resource: "db", Record: r}})
		}
		for crashes := int64(1); crashes <= 2; crashes++ {
			l.run("n1", policy.Action{Resource: "db", Task: policy.TaskPromote}, policy.OpRecord{})
			l.run("n1", policy.Action{Resource: "db", Task: policy.TaskMonitor, IntervalMS: 9000, ExpectedRC: 8}, policy.OpRecord{RC: 8})
			l.run("n1", policy.Action{Resource: "db", Task: policy.TaskMonitor, IntervalMS: 4001}, policy.OpRecord{})
			l.told()
			l.alerts = nil

			report("db_monitor_9000")
			report("db_monitor_4001")
			l.run("n1", policy.Action{Resource: "db", Task: policy.TaskDemote, Reasons: why}, policy.OpRecord{RC: rc})
			if rc == 0 {
				report("db_last_0")
			}
			l.run("n1", policy.Action{Resource: "db", Task: policy.TaskStop, Reasons: why}, policy.OpRecord{})
			l.run("n1", policy.Action{Resource: "db", Task: policy.TaskStart, Reasons: why}, policy.OpRecord{})

			want := "db failed on n1: not running: the server has ended\n" + demotion + "\nstopped db on n1: it had failed\nstarted db on n1: it had failed"
			if got := l.told(); got != want {
				t.Errorf("crash %d:\n%s", crashes, got)
			}
			if failures := lists.Filter(l.alerts, func(e alert.Event) bool { return e.RC != e.Expected }); len(failures) != 1 {
				t.Errorf("crash %d has these alerts of a failure: %v", crashes, failures)
			}
			var counted int64
			for _, f := range l.s.Nodes["n1"].Failures {
				counted += f.Count
			}
			if counted != crashes {
				t.Errorf("%d crashes count as %d", crashes, counted)
			}
		}
	}
}
