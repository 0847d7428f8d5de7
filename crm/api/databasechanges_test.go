package api

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
)

const heldOnN2 = `{"source":"n1","position":"0/9000","source-position":"0/5000","extra":"16 kB of WAL"}`

func TestDifferingDataIsCritical(t *testing.T) {
	_, c, set := withDatabase(t)
	set("n2", "db-held", heldOnN2)
	set("n3", "db-kept", `[{"path":"/data.discarded/1","time":"2027-01-01T00:00:00Z","content":"a tail"}]`)
	st, err := c.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	const want = "db: n2 has writes that n1 lacks (16 kB of WAL): n2 is at 0/9000, and n1 at 0/5000"
	if !slices.ContainsFunc(st.Findings, func(f apitypes.Finding) bool { return f.Code == health.DataDiffers && f.Critical && f.Text == want }) {
		t.Errorf("findings: %+v", st.Findings)
	}
	if d := st.Databases[0]; d.Instances[1].CanTakeOver || len(st.Replication[0].Replicas) > 0 || len(d.Kept) != 1 || d.Kept[0].Node != "n3" {
		t.Errorf("%+v, %+v", d, st.Replication)
	}
}

func TestChangesOfADatabaseThatAreRefused(t *testing.T) {
	f, c, set := withDatabase(t)
	set("n2", "db-held", heldOnN2)
	set("n3", "db-serves", "yes")
	refused := func(verb string, req apitypes.DatabaseRequest, want string) {
		t.Helper()
		before := f.State().Index
		if _, err := c.ChangeDatabase(t.Context(), "db", verb, req, false); err == nil || !strings.Contains(err.Error(), want) || f.State().Index != before {
			t.Errorf("%s %+v: %v, want %q", verb, req, err, want)
		}
	}
	refused("rebuild", apitypes.DatabaseRequest{Node: "n1"}, "only a replica")
	refused("rebuild", apitypes.DatabaseRequest{Node: "n9"}, "n9")
	refused("rebuild", apitypes.DatabaseRequest{Node: "n2", From: "/backup"}, "does not accept")
	refused("promote", apitypes.DatabaseRequest{Node: "n1", AcceptLoss: true}, "already the primary")
	refused("promote", apitypes.DatabaseRequest{Node: "n3", AcceptLoss: true}, "crm resource move db n3")
	refused("promote", apitypes.DatabaseRequest{Node: "n2"}, "--accept-loss")
	refused("restore", apitypes.DatabaseRequest{Node: "n2", From: "backup"}, "absolute")
	if _, err := c.Node(t.Context(), "n3", "standby", NodeRequest{Force: true}, false); err != nil {
		t.Fatal(err)
	}
	refused("restore", apitypes.DatabaseRequest{Node: "n3"}, "would not run on n3")
	set("", "postgres-db", `{"primary":"site a"}`)
	refused("promote", apitypes.DatabaseRequest{Node: "n2", AcceptLoss: true, Force: true}, "has followed another site")
}
