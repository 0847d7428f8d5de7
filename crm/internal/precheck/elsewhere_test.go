package precheck

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// TestTheNodeThatRunsItIsTold: the nodes that do not run a resource know that another one does.
func TestTheNodeThatRunsItIsTold(t *testing.T) {
	st := state.New()
	for _, node := range []string{"n1", "n2"} {
		st.Nodes[node] = &state.Node{Name: node, Phase: state.PhaseMember, History: map[string]*state.ResourceHistory{}}
	}
	st.Nodes["n1"].History["fs0"] = &state.ResourceHistory{Records: map[string]policy.OpRecord{"fs0_last_0": {Operation: policy.TaskStart}}}
	st.Nodes["n2"].History["fs0"] = &state.ResourceHistory{Records: map[string]policy.OpRecord{"fs0_last_0": {Operation: policy.TaskStop, Status: policy.OpDone}}}
	round := Changes(st, time.Now(), &policy.Config{}, mounts(t, "/dev/vg/data ext4", "/dev/sdb ext4"))
	for node, want := range map[string]string{"n1": "", "n2": "true"} {
		questions := round.Questions[node]
		if len(questions) != 2 || questions[0].Meta[runsElsewhere] != want || questions[1].Meta[runsElsewhere] != "" {
			t.Errorf("%s is asked %+v", node, questions)
		}
	}
}
