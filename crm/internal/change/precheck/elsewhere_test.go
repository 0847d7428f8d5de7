package precheck

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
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

func TestARenamedResourceIsNotItsOwnObstacle(t *testing.T) {
	st := state.New()
	for _, node := range []string{"n1", "n2"} {
		st.Nodes[node] = &state.Node{Name: node, Phase: state.PhaseMember, History: map[string]*state.ResourceHistory{}}
	}
	st.Nodes["n1"].History["fs0"] = &state.ResourceHistory{Records: map[string]policy.OpRecord{"fs0_last_0": {Operation: policy.TaskStart, Status: policy.OpDone}}}
	renamed := mounts(t, "/dev/sdb ext4")
	renamed.Resources[0].ID = "data"
	round := Changes(st, time.Now(), mounts(t, "/dev/sdb ext4"), renamed)
	for node := range st.Nodes {
		round.Take(node, []Answer{{Status: agents.Done, Reason: "it is in use"}})
	}
	if found := round.Findings(nil); len(found) != 1 || found[0].Text != "n2: it is in use" {
		t.Errorf("%v", found)
	}
	if q := round.Questions["n2"][0]; q.Meta[runsElsewhere] != "true" {
		t.Errorf("n2 is asked %+v", q)
	}
}
