package mariadb

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
)

// A backup is taken before an accident, and restored on one node while the other keeps its data.
func aBackupIsRestored(t *testing.T, primary, replica *instance, all *members) {
	shell := func(line string) {
		t.Helper()
		if out, err := exec.Command("sh", "-ec", strings.ReplaceAll(line, "DATA", replica.dataFolder())).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	restore := func() {
		t.Helper()
		replica.does(t, replica.req, agents.Stop, agents.OK, "")
		shell("rm -r DATA/*; cp -a DATA.backup/. DATA")
	}
	rows := replica.answers(t, "SELECT count(*) FROM app.t")
	replica.req.Params["return"] = Copy
	replica.does(t, replica.req, agents.Stop, agents.OK, "")
	shell("cp -a DATA DATA.backup")
	primary.sql(t, "DELETE FROM app.t")

	// Beside a primary it becomes a replica, and says so once.
	restore()
	replica.does(t, replica.req, agents.Start, agents.OK, "holds a restored backup, which now gets all later commits from "+primary.req.Node)
	replica.logIn(t, "")
	replica.catchesUp(t, primary)
	until(t, "it counts as replicated", func() bool { return !restored(settings{data: replica.dataFolder()}) })

	// If it can not follow, no copy replaces it.
	restore()
	aReplicaPurgesItsLogs(t, nil, primary, nil)
	replica.does(t, replica.req, agents.Start, agents.OK, "holds a restored backup")
	replica.comesTo(t, replica.req, agents.Degraded, "holds a restored backup, so it is kept")
	replica.does(t, replica.req, agents.Stop, agents.OK, "")
	primary.does(t, primary.req, agents.Stop, agents.OK, "")

	// The cluster forgets its primary. Neither node is promoted, whatever first says, until the newer data is gone.
	_ = all.SetAttribute(t.Context(), "", "mariadb-"+primary.req.Resource, "")
	for _, in := range []*instance{primary, replica} {
		in.req.Params["first"] = replica.req.Node
		in.does(t, in.req, agents.Start, agents.OK, "")
	}
	for _, in := range []*instance{primary, replica} {
		in.does(t, in.req, agents.Promote, agents.ErrGeneric, "would be replayed on the restored backup of "+replica.req.Node)
	}
	primary.comesTo(t, primary.req, agents.Degraded, "to keep that backup, run on "+primary.req.Node)
	primary.does(t, primary.req, agents.Stop, agents.OK, "")
	replica.does(t, replica.req, agents.Promote, agents.OK, "")
	replica.logIn(t, "")
	if got := replica.answers(t, "SELECT count(*) FROM app.t"); got != rows {
		t.Errorf("the backup had %s rows, and the primary has %s", rows, got)
	}
}
