package api

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// withStray has db running on n1, and n2 reporting a copy of it.
func withStray(t *testing.T) (*fakeDaemon, *Client) {
	t.Helper()
	f, c := withLab(t, "n1", "n2", "n3")
	if !f.State().Nodes["n1"].MayRun("db") {
		t.Fatal("db is not on n1")
	}
	f.must(t, state.Command{SetAttribute: &state.SetAttribute{Node: "n2", Name: fault.StraysAttribute, Value: "db umount /srv"}})
	return f, c
}

func TestNobodyIsToldToStopWhatMayBeTheOnlyCopy(t *testing.T) {
	for want, cmd := range map[string]state.Command{
		"db runs on n1, but a second copy runs here outside the cluster's control: umount /srv": {Alerted: &state.Alerted{}},

		"'crm node ready n1'":        {SetNode: &state.SetNode{Node: "n1", Maintenance: new(true)}},
		"'crm maintenance off'":      {SetCluster: &state.SetCluster{Maintenance: new(true)}},
		"'crm resource manage'":      {SetUnwatched: &state.SetUnwatched{Add: []string{"db"}}},
		"is back or fenced":          {Lost: &state.Lost{Node: "n1", Boot: 1}},
		"no managed copy is running": {SetResource: &state.SetResource{Resource: "db", TargetRole: new("Stopped")}},
	} {
		f, c := withStray(t)
		if f.apply(cmd); cmd.SetResource != nil {
			f.executePlan()
		}
		st, err := c.Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		got := strings.Join(st.Warnings, "\n")
		if !strings.Contains(got, want) || strings.Contains(got, "umount") != strings.Contains(want, "umount") {
			t.Errorf("want %q:\n%s", want, got)
		}
		if twice := strings.Contains(want, "a second copy runs here"); twice && (st.Health != Failed || strings.Count(strings.Join(st.Reasons, "\n"), want) != 1) {
			t.Errorf("with two copies the health is %s: %q", st.Health, st.Reasons)
		}
	}
}

func TestAMoveIsRefusedWhileThereIsASecondCopy(t *testing.T) {
	_, c := withStray(t)
	if _, err := c.Resource(t.Context(), "db", "move", ResourceRequest{Node: "n3"}, false); err == nil || !strings.Contains(err.Error(), "n2: db runs on n1, but a second copy runs here") {
		t.Errorf("without -F: %v", err)
	}
	if _, err := c.Resource(t.Context(), "db", "move", ResourceRequest{Node: "n3", Force: true}, false); err != nil {
		t.Errorf("with -F: %v", err)
	}
}

func TestAWhatIfPlanNamesReportedCopies(t *testing.T) {
	f, _ := withStray(t)
	p, err := preview.Suppose(f.State(), f.Cluster(), []string{"node-fail=n1"}, time.Now())
	if err != nil || !strings.Contains(strings.Join(p.Notes, "\n"), "n2 runs a manually started copy of db") {
		t.Errorf("%+v, %v", p, err)
	}
}

func TestARefreshIsRefusedWhileThereIsASecondCopy(t *testing.T) {
	for req, refused := range map[ResourceRequest]bool{{Forget: true}: true, {Forget: true, Force: true}: false, {Forget: true, Node: "n3"}: false, {}: false} {
		_, c := withStray(t)
		if _, err := c.Resource(t.Context(), "-", "cleanup", req, true); (err != nil) != refused || refused && !strings.Contains(err.Error(), "umount /srv") {
			t.Errorf("%+v: %v", req, err)
		}
	}
}
