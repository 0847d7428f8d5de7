package mariadb

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/datagate"
	"github.com/holdfast-ha/holdfast/internal/testenv"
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
	replica.catchesUp(t, primary) // the previous story may have left a commit under way
	// A replica logs a commit before its rows are visible.
	rows := primary.answers(t, "SELECT count(*) FROM app.t")
	replica.req.Params["return"] = Copy
	replica.does(t, replica.req, agents.Stop, agents.OK, "")
	shell("cp -a DATA DATA.backup")
	primary.sql(t, "DELETE FROM app.t")

	// Beside a primary it becomes a replica, and says so once.
	restore()
	replica.does(t, replica.req, agents.Start, agents.OK, "holds a restored backup, and all later commits from "+primary.req.Node)
	replica.logIn(t, "")
	replica.catchesUp(t, primary)
	testenv.Await(t, "it counts as replicated", func() bool { return !restored(settings{data: replica.dataFolder()}) })

	// If it can not follow, no copy replaces it.
	restore()
	aReplicaPurgesItsLogs(t, nil, primary, nil)
	replica.does(t, replica.req, agents.Start, agents.OK, "holds a restored backup")
	replica.comesTo(t, replica.req, agents.Degraded, "holds a restored backup, so it was not overwritten")
	replica.does(t, replica.req, agents.Stop, agents.OK, "")
	primary.does(t, primary.req, agents.Stop, agents.OK, "")

	// The cluster forgets its primary. Neither node is promoted, whatever first says, until the newer data is gone.
	_ = all.SetAttribute(t.Context(), "", "mariadb-"+primary.req.Resource, "")
	for _, in := range []*instance{primary, replica} {
		in.req.Params["first"] = replica.req.Node
		in.does(t, in.req, agents.Start, agents.OK, "")
	}
	for _, in := range []*instance{primary, replica} {
		in.does(t, in.req, agents.Promote, agents.ErrGeneric, "would be replayed on the restored backup on "+replica.req.Node)
	}
	primary.comesTo(t, primary.req, agents.Degraded, "to keep that backup, run 'crm db restore "+replica.req.Node)
	primary.does(t, primary.req, agents.Stop, agents.OK, "")
	replica.does(t, replica.req, agents.Promote, agents.OK, "")
	replica.logIn(t, "")
	if got := replica.answers(t, "SELECT count(*) FROM app.t"); got != rows {
		t.Errorf("the backup had %s rows, and the primary has %s", rows, got)
	}
}

// A mariadb-backup of a former replica has a position in two domains, and neither binary logs nor an upgrade note. It needs
// no upgrade, and its copy may take over although no client writes.
func TestAPhysicalBackupIsRestored(t *testing.T) {
	one, two, all := newPair(t)
	if new(settings).program("mariadb-backup") == "" {
		testenv.Missing(t, "needs mariadb-backup (package mariadb-backup)")
	}
	shell := func(line string) {
		t.Helper()
		if out, err := exec.Command("sh", "-ec", line, "sh", one.dataFolder(), one.req.Params["config"], one.req.Params["socket"]).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	record := "mariadb-" + one.req.Resource
	one.req.Params["first"] = one.req.Node
	one.does(t, one.req, agents.Start, agents.OK, "")
	one.does(t, one.req, agents.Promote, agents.OK, "")
	one.logIn(t, "")
	one.sql(t, "SET GLOBAL rpl_semi_sync_master_timeout=1", "CREATE USER replicator@'%' IDENTIFIED BY 'right'", "GRANT ALL ON *.* TO replicator@'%'",
		"CREATE DATABASE app", "CREATE TABLE app.t (id int)", "SET GLOBAL gtid_slave_pos='0-7-30,5-7-9'")
	shell(`mariadb-backup --defaults-file=$2 --backup --user=root --socket=$3 --target-dir=$1.backup; mariadb-backup --no-defaults --prepare --target-dir=$1.backup`)
	one.does(t, one.req, agents.Stop, agents.OK, "")
	shell(`rm -r $1/*; mariadb-backup --defaults-file=$2 --copy-back --datadir=$1 --target-dir=$1.backup; chown -R mysql: $1`)
	_ = all.SetAttribute(t.Context(), "", record, "")

	one.req.Action = agents.Start
	if r := one.Run(t.Context(), one.req); r.Code != agents.OK || r.Reason != "" {
		t.Fatalf("start: %v", r)
	}
	one.does(t, one.req, agents.Promote, agents.OK, "")
	one.watch()
	two.does(t, two.req, agents.Start, agents.OK, "")
	two.watch()
	testenv.Await(t, "the copy may take over", func() bool { return strings.Contains(all.Attribute("", record), `"whole":true`) })

	one.unwatch()
	one.does(t, one.req, agents.Stop, agents.OK, "")
	two.does(t, two.req, agents.Promote, agents.OK, "")
	one.does(t, one.req, agents.Start, agents.OK, "")
	one.watch()
	one.logIn(t, "")
	two.logIn(t, "")
	two.sql(t, "INSERT INTO app.t VALUES (1)")
	testenv.Await(t, "the restored server follows its copy, and may take over", func() bool {
		return one.answers(t, "SELECT count(*) FROM app.t") == "1" && strings.Contains(all.Attribute("", record), `"whole":true`)
	})
}

func TestRestoredDataGetsTheCurrentReplicationPassword(t *testing.T) {
	one, two, all := newPair(t)
	one.req.Params["first"], one.req.Params["make-replication-user"] = one.req.Node, "true"
	promote := func() {
		one.does(t, one.req, agents.Start, agents.OK, "")
		one.does(t, one.req, agents.Promote, agents.OK, "")
	}
	one.req.Params["replication-password"] = "older"
	promote()
	one.does(t, one.req, agents.Stop, agents.OK, "")

	one.req.Params["replication-password"] = two.req.Params["replication-password"]
	choice := fmt.Sprintf(`{"node":%q,"record":"mariadb-%s"}`, one.req.Node, one.req.Resource)
	_ = all.SetAttribute(t.Context(), "", one.req.Resource+datagate.ChoiceSuffix, choice)
	promote()
	one.watch()
	two.does(t, two.req, agents.Start, agents.OK, "")
	two.watch()
	testenv.Await(t, "the replica may take over", func() bool {
		return strings.Contains(all.Attribute("", "mariadb-"+one.req.Resource), `"whole":true`)
	})
}
