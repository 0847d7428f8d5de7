package executor

import (
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestAMonitorEndsADegradationThatOnlyAProbeSaw(t *testing.T) {
	monitor := func(intervalMS int64) *state.Operation {
		return &state.Operation{Action: policy.Action{HistoryID: "data", Task: policy.TaskMonitor, IntervalMS: intervalMS}}
	}
	healthy := agents.Result{Status: agents.Done, Code: agents.OK}
	w := MonitoredResources{}
	w.After(monitor(20000), healthy)
	w.After(monitor(0), agents.Result{Status: agents.Done, Code: agents.Degraded})
	if _, reported := w["data"].Nearest().Look(healthy, ""); !reported {
		t.Error("the recurring monitor does not report the recovery")
	}
	if _, reported := w["data"].Look(healthy, ""); !reported {
		t.Error("the watch does not report the recovery")
	}
}
