package health

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestASlowMoveIsAWarning(t *testing.T) {
	began := time.Date(2026, 1, 1, 3, 0, 0, 0, time.UTC)
	start, promote := []policy.Action{{Task: policy.TaskStart, Resource: "web"}}, []policy.Action{{Task: policy.TaskPromote, Resource: "web:0"}}
	under := func(task string) []apitypes.Operation {
		return []apitypes.Operation{{Task: task, Resource: "web", Since: began}}
	}
	for story, x := range map[string]struct {
		out     apitypes.Status
		placed  policy.Placement
		stopped bool // its last stop is on record
		want    bool
	}{
		"a slow stop":                {apitypes.Status{Pending: under(policy.TaskStop), Next: start}, policy.Placement{Role: policy.RoleStarted, Pending: policy.TaskStop}, false, true},
		"a slow stop for good":       {apitypes.Status{Pending: under(policy.TaskStop)}, policy.Placement{Role: policy.RoleStarted, Pending: policy.TaskStop}, false, false},
		"a slow start":               {apitypes.Status{Pending: under(policy.TaskStart)}, policy.Placement{Role: policy.RoleStarted, Pending: policy.TaskStart}, false, true},
		"a start of a second copy":   {apitypes.Status{Pending: under(policy.TaskStart)}, policy.Placement{Role: policy.RoleStarted}, false, false},
		"many quick steps before it": {apitypes.Status{Next: start}, policy.Placement{Role: policy.RoleStopped}, true, true},
		"a promotion that waits":     {apitypes.Status{Next: promote}, policy.Placement{Role: policy.RoleUnpromoted}, true, true},
	} {
		n := &state.Node{History: map[string]*state.ResourceHistory{}}
		if x.placed.Node = "n1"; x.stopped {
			n.History["web"] = &state.ResourceHistory{Records: map[string]policy.OpRecord{"web_last_0": {Operation: policy.TaskStop, LastChange: began.Unix()}}}
		}
		for after, want := range map[time.Duration]bool{4 * time.Second: false, 6 * time.Second: x.want} {
			b := &report.Builder{
				Cluster: apitypes.Cluster{Quorum: true}, State: &state.State{Nodes: map[string]*state.Node{"n1": n}}, Now: began.Add(after),
				Out: &x.out, Placed: map[string][]policy.Placement{"web": {x.placed}},
			}
			if found := b.Run(longInterruptions); found.Has(Interrupted) != want {
				t.Errorf("%s, after %v: %q", story, after, found.Texts())
			}
		}
	}
}
