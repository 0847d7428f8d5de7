package health

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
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
	b := &report.Builder{State: &state.State{Nodes: map[string]*state.Node{
		"n1": {Phase: state.PhaseMember, History: history(monitor(1, 0, ""), monitor(2, 190, "it is copied"))},
		"n2": {Phase: state.PhaseMember, History: history(monitor(1, 190, "it was copied"), monitor(2, 0, ""))},
		"n3": {Phase: state.PhaseLost, History: history(monitor(1, 190, "it is copied"))},
	}}}
	b.State.Config.Policy = &policy.Config{Resources: []policy.Resource{{ID: "dbs", Kind: policy.Clone, Children: []policy.Resource{{ID: "db"}}}}}
	if on1, on2 := lookup.DegradedOn(b.State, "dbs", "n1"), lookup.DegradedOn(b.State, "dbs", "n2"); on1 != "it is copied" || on2 != "" {
		t.Errorf("against a move to n1: %q; to n2: %q", on1, on2)
	}
	b.Failed = new(failedHistories).of(b.State)
	if got, want := b.Run(degraded).Texts(), []string{"db on n1 is degraded: it is copied"}; !slices.Equal(got, want) {
		t.Errorf("%q, not %q", got, want)
	}
}

// An outage is critical for as long as it lasts, whatever the cluster does about it.
func TestWhatHasFailedAndDoesNotServeIsCritical(t *testing.T) {
	check := func(rc int64, why string) map[string]policy.OpRecord {
		return map[string]policy.OpRecord{
			"web_monitor_10001":  {Operation: policy.TaskMonitor, IntervalMS: 10001, CallID: 2, RC: rc, ExitReason: why},
			"web_last_failure_0": {Operation: policy.TaskMonitor, IntervalMS: 10001, CallID: 1, RC: 1},
		}
	}
	passes, fails, grace := check(0, ""), check(1, "403"), check(190, policy.CheckNotPassed+"403")
	now := time.Now()
	type on = []policy.Placement
	n1, n2 := policy.Placement{Node: "n1", Role: policy.RoleStarted}, policy.Placement{Node: "n2", Role: policy.RoleStarted}
	starting := policy.Placement{Node: "n2", Role: policy.RoleStarted, Pending: policy.TaskStart}
	for story, c := range map[string]struct {
		failed  string // the operation
		records map[string]policy.OpRecord
		placed  on
		want    string
	}{
		"a slow first start":           {"", grace, on{n1}, ""},
		"a restart that has helped":    {"monitor", passes, on{n1}, ""},
		"one that has not":             {"monitor", grace, on{n1}, "failing true"},
		"another instance serves":      {"monitor", grace, on{n1, n2}, ""},
		"an ignored failure":           {"monitor", fails, on{n1}, "failing true"},
		"of one of two instances":      {"monitor", fails, on{n1, n2}, "failing false"},
		"of the promoted one":          {"monitor", fails, on{{Node: "n1", Role: policy.RolePromoted}, {Node: "n2", Role: policy.RoleUnpromoted}}, "failing true"},
		"a hung one is stopped":        {"monitor", fails, on{{Node: "n1", Role: policy.RoleStarted, Failed: true}}, "down true"},
		"it has the address":           {"monitor", fails, on{{Node: "n1", Role: policy.RoleStarted, Failed: true}, n2}, "other true"},
		"it has the address, in grace": {"monitor", grace, on{n1, n2}, "other true"},
		"another one has it":           {"monitor", passes, on{n1, {Node: "n2", Role: policy.RoleStarted, Failed: true}}, ""},
		"a start is tried again":       {"start", nil, on{starting}, "down true"},
		"it has succeeded":             {"start", nil, on{n2}, ""},
		"stopped on purpose":           {"start", nil, on{{Role: policy.RoleStopped, Disabled: true}}, ""},
		"a start soon after":           {"monitor", nil, on{starting}, "down true"},
		"no primary yet":               {"monitor", nil, on{{Resource: "web:0", Node: "n1", Role: policy.RoleUnpromoted}}, "down true"},
		"it is being promoted":         {"monitor", nil, on{{Resource: "web:0", Node: "n1", Role: policy.RolePromoted, Pending: policy.TaskPromote}}, "down true"},
		"it is promoted":               {"monitor", nil, on{{Resource: "web:0", Node: "n1", Role: policy.RolePromoted}}, ""},
		"a move, long after":           {"monitor", nil, on{starting}, ""},
	} {
		s := &state.State{Nodes: map[string]*state.Node{"n1": {History: map[string]*state.ResourceHistory{"web": {Records: c.records}}}}}
		s.Config.Policy = &policy.Config{
			Resources:   []policy.Resource{{ID: "web"}, {ID: "ip"}},
			Constraints: []policy.Constraint{{Colocation: &policy.Colocation{Resource: "ip", With: "web", Score: "INFINITY"}}},
		}
		b := &report.Builder{Now: now, State: s, Failed: s, Out: &apitypes.Status{}, Placed: map[string][]policy.Placement{"web": c.placed, "ip": {n1}}}
		if story == "another instance serves" || story == "of one of two instances" {
			b.Placed["ip"] = on{n2}
		}
		b.Decision = &control.Decision{Plan: &policy.Plan{}}
		promotable := c.placed[0].Resource == "web:0"
		if promotable {
			b.Decision.Plan.Placement = on{{Resource: "web:0", Node: "n1", Role: policy.RolePromoted}}
		}
		if c.failed != "" {
			b.Out.Failures = []apitypes.Failure{{Resource: "web", Node: "n1", Operation: c.failed}}
			if story == "a start soon after" || promotable {
				b.Out.Failures[0].At = now
			}
		}
		got := ""
		publish(b.Run(outages), b.Out)
		for _, f := range b.Out.Findings {
			got += fmt.Sprintf("%s %t", f.Kind, f.Critical)
		}
		if got != c.want {
			t.Errorf("%s: %q, not %q", story, got, c.want)
		}
	}
}
