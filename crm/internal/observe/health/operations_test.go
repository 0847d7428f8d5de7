package health

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestASlowStopOrStartIsAWarning(t *testing.T) {
	began := time.Date(2026, 1, 1, 3, 0, 0, 0, time.UTC)
	st := &state.State{Nodes: map[string]*state.Node{"n1": {Phase: state.PhaseMember}}, Pending: map[string]*state.Operation{
		"1.0": {Node: "n1", At: began.UnixMilli(), Action: policy.Action{Task: policy.TaskStop, Resource: "disk", TimeoutMS: 100_000}},
		"1.1": {Node: "n1", At: began.UnixMilli(), Action: policy.Action{Task: policy.TaskStart, Resource: "db", TimeoutMS: 100_000}},
	}}
	for after, want := range map[time.Duration]int{20 * time.Second: 0, 25 * time.Second: 1, 30 * time.Second: 2} {
		b := &report.Builder{Cluster: apitypes.Cluster{Quorum: true}, State: st, Now: began.Add(after), Out: &apitypes.Status{Options: apitypes.Switches{Fencing: true}}}
		if slowOperations(b); len(b.Found.Texts()) != want || want > 0 && !strings.Contains(b.Found[0].Text, "times out at 03:01:40, which can get n1 fenced") {
			t.Errorf("after %v: %q", after, b.Found.Texts())
		}
	}
}

func TestAHangingProbeOrRestartIsSoonAWarning(t *testing.T) {
	began := time.Date(2026, 1, 1, 3, 0, 0, 0, time.UTC)
	st := &state.State{Nodes: map[string]*state.Node{"n1": {Phase: state.PhaseMember}}, Pending: map[string]*state.Operation{
		"1.0": {Node: "n1", At: began.UnixMilli(), Returns: true, Action: policy.Action{Task: policy.TaskStop, Resource: "web", TimeoutMS: 100_000}},
		"1.1": {Node: "n1", At: began.UnixMilli(), Action: policy.Action{Task: policy.TaskMonitor, Resource: "db", TimeoutMS: 100_000}},
	}}
	for after, want := range map[time.Duration]int{4 * time.Second: 0, 5 * time.Second: 2} {
		b := &report.Builder{Cluster: apitypes.Cluster{Quorum: true}, State: st, Now: began.Add(after), Out: &apitypes.Status{}}
		if slowOperations(b); len(b.Found.Texts()) != want {
			t.Errorf("after %v: %q", after, b.Found.Texts())
		}
	}
}

func TestAStartThatHoldsUpAPromotionIsCritical(t *testing.T) {
	began, primary := time.Date(2026, 1, 1, 3, 0, 0, 0, time.UTC), []policy.Placement{{Resource: "db:1", Node: "n2", Role: policy.RolePromoted}}
	b := &report.Builder{Now: began.Add(slowStop), Decision: &control.Decision{Plan: &policy.Plan{Placement: primary}}, State: &state.State{
		Pending: map[string]*state.Operation{"1.0": {Node: "n1", At: began.UnixMilli(), Action: policy.Action{Task: policy.TaskStart, Resource: "db:0"}}},
	}}
	if found := b.Run(waitingPromotions); len(found) != 1 || found[0].Level != finding.Critical {
		t.Errorf("without a primary: %+v", found)
	}
	b.Found, b.Placed = nil, map[string][]policy.Placement{"db": primary}
	if found := b.Run(waitingPromotions); len(found) > 0 {
		t.Errorf("with one: %+v", found)
	}
}

func TestAPlannedRecoveryIsCritical(t *testing.T) {
	now, s := time.Date(2026, 1, 1, 3, 0, 0, 0, time.UTC), state.New()
	s.FenceLog = []state.FenceRecord{{Target: "n1", OK: true, Begun: now.UnixMilli(), Ended: now.UnixMilli()}}
	primary := []policy.Placement{{Resource: "db:1", Node: "n2", Role: policy.RolePromoted}}
	b := &report.Builder{
		Now: now, State: s, Cluster: apitypes.Cluster{Quorum: true}, Decision: &control.Decision{Plan: &policy.Plan{Placement: primary}},
		Out:    &apitypes.Status{Next: []policy.Action{{Task: policy.TaskPromote, Resource: "db:1"}, {Task: policy.TaskStart, Resource: "web"}}},
		Placed: map[string][]policy.Placement{"db": {{Resource: "db:1", Node: "n2", Role: policy.RoleUnpromoted}}},
	}
	if found := b.Run(pendingRecoveries).At(finding.Critical); !found.Has(PromotionWaits) || !found.Has(Down) {
		t.Errorf("while nothing serves: %+v", found)
	}
	b.Found, b.Placed = nil, map[string][]policy.Placement{"db": primary, "web": {{Resource: "web", Node: "n2", Role: policy.RoleStarted}}}
	if found := b.Run(pendingRecoveries); len(found) > 0 {
		t.Errorf("before a move: %+v", found)
	}
}
