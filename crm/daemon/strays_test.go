package daemon

import (
	"testing"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// A copy is looked for wherever the cluster takes a resource to be stopped, whatever happens to it
// on other nodes: the report is needed most while the resource is recovered.
func TestWhatCanHaveASecondCopy(t *testing.T) {
	after := func(task string) *state.Node {
		records := map[string]policy.OpRecord{"web_last_0": {Operation: task, Status: policy.OpDone}}
		return &state.Node{Phase: state.PhaseMember, History: map[string]*state.ResourceHistory{"web": {Records: records}}}
	}
	for name, x := range map[string]struct {
		here     *state.Node
		startsOn string
		want     bool
	}{
		"it is stopped here":         {after(policy.TaskStop), "", true},
		"it starts on another node":  {after(policy.TaskStop), "n2", true},
		"it starts here":             {after(policy.TaskStop), "n1", false},
		"it runs here":               {after(policy.TaskStart), "", false},
		"it is still to be probed":   {&state.Node{Phase: state.PhaseMember}, "", false},
		"this node is no member yet": {nil, "", false},
	} {
		st := state.New()
		if x.here != nil {
			st.Nodes["n1"] = x.here
		}
		if x.startsOn != "" {
			st.Pending["1.0"] = &state.Operation{Node: x.startsOn, Action: policy.Action{Resource: "web", Task: policy.TaskStart}}
		}
		if got := countsAsStopped(st, "web", "n1"); got != x.want {
			t.Errorf("%s: %v, want %v", name, got, x.want)
		}
	}
}
