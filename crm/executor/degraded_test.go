package executor

import (
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// What a look finds degraded runs: it is looked after like anything else that runs, also by
// the next daemon.
func TestWhatIsDegradedRuns(t *testing.T) {
	for code, promoted := range map[agents.Code]agents.Code{agents.Degraded: agents.OK, agents.DegradedMaster: agents.RunningMaster} {
		probe := &state.Operation{Action: policy.Action{Task: policy.TaskMonitor, HistoryID: "db"}}
		w := MonitoredResources{}
		w.After(probe, agents.Result{Status: agents.Done, Code: code})
		if w["db"] == nil || w["db"].expected != int64(promoted) {
			t.Errorf("%s: nobody looks after it as %s: %+v", code, promoted, w["db"])
		}
		h := &state.ResourceHistory{Records: map[string]policy.OpRecord{
			"db_last_0": {ID: "db_last_0", Operation: policy.TaskMonitor, RC: int64(code), ExpectedRC: 7, CallID: 1},
		}}
		if !Running("db", h) {
			t.Errorf("%s: it does not count as running", code)
		}
	}
}
