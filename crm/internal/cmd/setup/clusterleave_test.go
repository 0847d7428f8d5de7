package setup

import (
	"testing"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestALeavingNodeTellsWhatItWaitsFor(t *testing.T) {
	st := &api.Status{
		Nodes: []api.Node{
			{NodeView: policy.NodeView{Name: "n1"}, Resources: []string{"db", "ipmi"}}, {NodeView: policy.NodeView{Name: "n2"}, Resources: []string{"web"}}, {NodeView: policy.NodeView{Name: "n3"}},
		},
		Resources: []api.Resource{{ID: "ipmi", Agent: "stonith:fence_ipmilan"}, {ID: "db"}, {ID: "web"}},
		Failures: []api.Failure{
			{Resource: "db", Operation: "stop", Node: "n1", Result: "error", Reason: "still in use"},
			{Resource: "db", Operation: "monitor", Node: "n1"},
			{Resource: "web", Operation: "stop", Node: "n1"},
		},
	}
	for node, want := range map[string]string{
		"n1": "Waiting for these resources to stop here: db\n  the stop of db failed: error (still in use)",
		"n2": "Waiting for these resources to stop here: web",
		"n3": "",
	} {
		if got := leavingText(st, node); got != want {
			t.Errorf("%s: %q, want %q", node, got, want)
		}
	}
}
