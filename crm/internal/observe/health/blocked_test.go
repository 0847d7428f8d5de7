package health

import (
	"testing"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// A resource is down since it ended where it ran last, and not since the latest attempt.
func TestDownSince(t *testing.T) {
	node := func(stopped, failedStart int64) *state.Node {
		records := map[string]policy.OpRecord{"web_last_0": {Operation: policy.TaskStop, LastChange: stopped}}
		if failedStart > 0 {
			records["web_last_failure_0"] = policy.OpRecord{Operation: policy.TaskStart, RC: 1, LastChange: failedStart}
		}
		return &state.Node{History: map[string]*state.ResourceHistory{"web": {Records: records}}}
	}
	died := func(at int64) *state.Node {
		n := node(510, 509)
		n.Failures = map[string]state.Failure{"web#monitor_10000": {Count: 1, Last: at}}
		return n
	}
	fenced := &state.State{Nodes: map[string]*state.Node{"n1": node(100, 0)}, FenceLog: []state.FenceRecord{{Target: "n2", OK: true, Ended: 300_000}}}
	if got := downSince(fenced, "web"); got != 0 {
		t.Errorf("it may have run on the fenced node, and is said to be down since %d", got)
	}
	for name, c := range map[string]struct {
		nodes map[string]*state.Node
		want  int64
	}{
		"ran on n2 last":                {map[string]*state.Node{"n1": node(100, 0), "n2": node(500, 0), "n3": node(510, 509)}, 500},
		"died, and did not start again": {map[string]*state.Node{"n1": node(100, 0), "n3": died(508)}, 508},
		"died long before":              {map[string]*state.Node{"n1": node(100, 0), "n3": died(200)}, 0},
		"never ran":                     {map[string]*state.Node{"n1": node(101, 100), "n2": node(901, 900)}, 100},
		"a node has left":               {map[string]*state.Node{"n1": node(101, 100), "n2": {Since: 200_000}}, 0},
		"nothing is known":              {map[string]*state.Node{"n1": {}}, 0},
	} {
		if got := downSince(&state.State{Nodes: c.nodes}, "web"); got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}
