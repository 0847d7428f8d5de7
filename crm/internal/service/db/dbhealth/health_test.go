package dbhealth

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestStatusSaysWhyNoReplicaMayTakeOver(t *testing.T) {
	const primary, replica, none = policy.RolePromoted, policy.RoleUnpromoted, policy.RoleStopped
	for _, x := range []struct {
		n1, n2           policy.Role
		may, score, want string
	}{
		{primary, replica, `"n2"`, "800", ""},
		{primary, replica, "", "", "no replica of db may take over from n1: the replica on n2 has not caught up"},
		{primary, none, "", "", "no replica runs on n2 (bring n2 back)"},
		{none, replica, "", "", "may be missing commits from n1: crm node online n1"},
		{none, replica, `"n2"`, "800", ""}, // a failover is under way
		{none, none, "", "", ""},
	} {
		c := policy.Resource{ID: "db", Class: "holdfast", Type: "postgres"}
		b := &report.Builder{
			State: &state.State{
				Attributes: map[string]string{"postgres-db": `{"primary":"n1","may":[` + x.may + `]}`},
				Nodes:      map[string]*state.Node{"n1": {Phase: state.PhaseMember}, "n2": {Attributes: map[string]string{"master-db": x.score}}},
			},
			Out:    &apitypes.Status{Nodes: []apitypes.Node{{NodeView: policy.NodeView{Name: "n1", Standby: true}}}},
			Placed: map[string][]policy.Placement{"db": {{Node: "n1", Role: x.n1}, {Node: "n2", Role: x.n2}}},
		}
		b.State.Config.Policy = &policy.Config{Resources: []policy.Resource{c}}
		b.Config = b.State.Config.Policy
		Replication(b)
		if got := strings.Join(b.Found.Texts(), "\n"); !strings.Contains(got, x.want) || x.want == "" && got != "" {
			t.Errorf("%+v: %q", x, got)
		}
	}
}

func TestAdviceKnowsMaintenanceAndAutomaticStandby(t *testing.T) {
	c := &policy.Resource{ID: "db", Type: "mariadb"}
	b := &report.Builder{
		State:  &state.State{Nodes: map[string]*state.Node{"n1": {Phase: state.PhaseMember}, "n2": {Phase: state.PhaseMember}}},
		Out:    &apitypes.Status{},
		Placed: map[string][]policy.Placement{"db": {{Node: "n1", Role: policy.RolePromoted}, {Node: "n2", Role: policy.RoleUnpromoted, Unmanaged: true}}},
	}
	b.State.Config.Policy = &policy.Config{Resources: []policy.Resource{*c}}
	mustSay(t, noTakeover(b, c, apitypes.Replication{Primary: "n1", Replicas: []string{"n2"}}), "until the maintenance of n2 has ended")
	if got := noTakeover(b, c, apitypes.Replication{Primary: "n1"}); !strings.Contains(got, "n2 is in maintenance") {
		t.Errorf("in maintenance: %q", got)
	}
	b.Placed["db"] = b.Placed["db"][1:]
	b.State.Settings.Nodes = map[string]state.NodeSetting{"n1": {Standby: true, Quarantine: "fenced 3 times"}}
	if got := noTakeover(b, c, apitypes.Replication{Primary: "n1"}); !strings.Contains(got, "automatic standby ends") {
		t.Errorf("in automatic standby: %q", got)
	}
	delete(b.State.Nodes, "n1") // only one node is left
	mustSay(t, noTakeover(b, c, apitypes.Replication{Primary: "n1"}), "db has no primary")
}

func mustSay(t *testing.T, text string, words ...string) {
	t.Helper()
	for _, w := range words {
		if !strings.Contains(text, w) {
			t.Errorf("%q lacks %q", text, w)
		}
	}
}

// The cause, such as a first copy, stands in the replica's own finding.
func TestADegradedReplicaIsNotReady(t *testing.T) {
	c := &policy.Resource{ID: "db", Class: "holdfast", Type: "postgres"}
	copying := policy.OpRecord{ID: "db_monitor_10000", Operation: policy.TaskMonitor, IntervalMS: 10000, CallID: 1, RC: 190, ExitReason: "it is being copied"}
	b := &report.Builder{
		State: &state.State{Nodes: map[string]*state.Node{
			"n1": {Phase: state.PhaseMember},
			"n2": {Phase: state.PhaseMember, History: map[string]*state.ResourceHistory{"db": {Records: map[string]policy.OpRecord{copying.ID: copying}}}},
		}},
		Placed: map[string][]policy.Placement{"db": {{Node: "n1", Role: policy.RolePromoted}, {Node: "n2", Role: policy.RoleUnpromoted}}},
	}
	b.State.Config.Policy = &policy.Config{Resources: []policy.Resource{*c}}
	if got := noTakeover(b, c, apitypes.Replication{Primary: "n1"}); got != "no replica of db may take over from n1: the replica on n2 is not ready" {
		t.Error(got)
	}
}
