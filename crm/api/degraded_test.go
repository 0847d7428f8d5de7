package api

import (
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// A degraded resource is reported by its latest result; results from absent nodes are
// ignored.
func TestDegradedIsNamed(t *testing.T) {
	monitor := func(call, rc int64, why string) policy.OpRecord {
		return policy.OpRecord{Operation: policy.TaskMonitor, IntervalMS: 1000 * call, CallID: call, RC: rc, ExitReason: why}
	}
	history := func(list ...policy.OpRecord) map[string]*state.ResourceHistory {
		h := &state.ResourceHistory{Records: map[string]policy.OpRecord{}}
		for _, r := range list {
			h.Records[string(rune('a'+r.CallID))] = r
		}
		return map[string]*state.ResourceHistory{"db": h}
	}
	b := &statusBuilder{state: &state.State{Nodes: map[string]*state.Node{
		"n1": {Phase: state.PhaseMember, History: history(monitor(1, 0, ""), monitor(2, 190, "it is copied"))},
		"n2": {Phase: state.PhaseMember, History: history(monitor(1, 190, "it was copied"), monitor(2, 0, ""))},
		"n3": {Phase: state.PhaseLost, History: history(monitor(1, 190, "it is copied"))},
	}}}
	b.state.Config.Policy = &policy.Config{Resources: []policy.Resource{{ID: "dbs", Kind: policy.Clone, Children: []policy.Resource{{ID: "db"}}}}}
	if on1, on2 := degradedOn(b.state, "dbs", "n1"), degradedOn(b.state, "dbs", "n2"); on1 != "it is copied" || on2 != "" {
		t.Errorf("against a move to n1: %q; to n2: %q", on1, on2)
	}
	b.unusual = new(unusual).of(b.state)
	b.degraded()
	if want := []string{"db on n1 is degraded: it is copied"}; !slices.Equal(b.warnings, want) {
		t.Errorf("%q, not %q", b.warnings, want)
	}
}

// A restart that has not helped is an outage, also while the check's grace lasts.
func TestWhatARestartHasNotCuredIsCritical(t *testing.T) {
	records := map[string]policy.OpRecord{
		"check": {Operation: policy.TaskMonitor, IntervalMS: 10001, CallID: 1, RC: 190, ExitReason: policy.CheckNotPassed + "403"},
		"probe": {Operation: policy.TaskMonitor, CallID: 2},
	}
	s := &state.State{Nodes: map[string]*state.Node{"n1": {Phase: state.PhaseMember, History: map[string]*state.ResourceHistory{"web": {Records: records}}}}}
	s.Config.Policy = &policy.Config{Resources: []policy.Resource{{ID: "web"}}}
	on := func(node string) policy.Placement {
		return policy.Placement{Resource: "web", Node: node, Role: policy.RoleStarted}
	}
	failed := []Failure{{Resource: "web", Node: "n1"}}
	for story, c := range map[string]struct {
		failures []Failure
		running  []policy.Placement
		want     int
	}{
		"a slow first start":      {nil, []policy.Placement{on("n1")}, 0},
		"a restart":               {failed, []policy.Placement{on("n1")}, 1},
		"another instance serves": {failed, []policy.Placement{on("n1"), on("n2")}, 0},
	} {
		b := &statusBuilder{unusual: s, out: &Status{Failures: c.failures}, placed: map[string][]policy.Placement{"web": c.running}}
		if got := b.ofUncured(); len(got) != c.want {
			t.Errorf("%s: %+v", story, got)
		}
	}
}
