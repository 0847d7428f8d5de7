package mariadb

import (
	"context"
	"errors"
	"fmt"
	"os"
	"reflect"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// A copy that is made under writes answers like its primary. What can not be copied is refused by name.
func TestACopyIsExact(t *testing.T) {
	primary, replica, _ := newPair(t)
	for _, in := range []*instance{primary, replica} {
		text, err := os.ReadFile(in.req.Params["config"])
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(in.req.Params["config"], append(text, "default_time_zone = +02:00\nautocommit = 0\n"...), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	primary.does(t, primary.req, agents.Start, agents.OK, "")
	primary.logIn(t, "")
	if primary.answers(t, "SELECT COUNT(*) FROM information_schema.global_variables WHERE variable_name = 'system_versioning_insert_history'") == "0" {
		testenv.Missing(t, "needs MariaDB 10.11")
	}
	script, err := os.ReadFile("testdata/awkward.sql")
	if err != nil {
		t.Fatal(err)
	}
	primary.sql(t, strings.Split(strings.TrimSpace(string(script)), "\n")[1:]...)
	primary.sql(t, "CREATE USER replicator@'%' IDENTIFIED BY 'right'", // with the template's privileges
		"GRANT SELECT, RELOAD, PROCESS, LOCK TABLES, SHOW VIEW, EVENT, TRIGGER, EXECUTE, REPLICATION SLAVE, BINLOG MONITOR, SLAVE MONITOR ON *.* TO replicator@'%'")
	checkRefusals(t, primary)
	primary.sql(t, "CREATE TABLE app.xa (id int)", "XA START 'x'", "INSERT INTO app.xa VALUES (1)", "XA END 'x'", "XA PREPARE 'x'")
	checkNoSnapshotWhilePrepared(t, primary)
	replica.does(t, replica.req, agents.Start, agents.OK, "no node has been primary yet")
	primary.does(t, primary.req, agents.Promote, agents.OK, "")
	checkRemarks(t, primary)
	primary.watch()

	replica.watch()
	replica.comesTo(t, replica.req, agents.Degraded, "is postponed: the primary has a prepared XA transaction")
	primary.sql(t, "XA COMMIT 'x'")
	stop := keepWriting(t, primary)
	replica.comesTo(t, replica.req, agents.OK, "")
	stop()
	replica.logIn(t, "")
	replica.sql(t, "USE app")
	testenv.Await(t, "the replica has caught up", func() bool {
		return replica.answers(t, "SELECT @@gtid_slave_pos") == primary.answers(t, "SELECT @@gtid_binlog_pos")
	})
	for _, question := range []string{
		"SELECT * FROM `Bücher 'x'`.`a``b`",
		"SELECT *, row_start, row_end FROM app.price FOR SYSTEM_TIME ALL ORDER BY row_start, id",
		"SELECT * FROM app.period FOR SYSTEM_TIME ALL ORDER BY s",
		"SELECT *, f * 1e0, g * 1e0 FROM app.numbers",
		"SELECT *, h, HEX(a), HEX(j), e + 0, l IS NULL FROM app.texts",
		"SELECT * FROM app.times",
		"SELECT * FROM app.xa",
		"SELECT * FROM app.tickets, zähler.ticket", "SHOW CREATE DATABASE zähler",
		"SELECT * FROM app.archived", "SHOW CREATE TABLE app.archived",
		"SELECT g, i, MD5(big) FROM app.others",
		"SELECT * FROM app.parent, app.child, app.ones, app.serial",
		"SELECT COUNT(*), SUM(id) FROM app.busy",
		"SELECT COUNT(*), SUM(id) FROM app.steady",
		"SHOW CREATE DATABASE app", "SHOW CREATE TABLE app.numbers", "SHOW CREATE VIEW app.ones", "SHOW CREATE FUNCTION app.one",
		"SELECT action_statement, sql_mode FROM information_schema.triggers WHERE trigger_schema = 'app'",
		"SELECT * FROM mysql.event",
	} {
		want, err := primary.admin.rows(t.Context(), question)
		if err != nil || want == nil {
			t.Fatalf("%s on the primary: no rows, %v", question, err)
		}
		if got, err := replica.admin.rows(t.Context(), question); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: the replica has %q (%v), and the primary %q", question, got, err, want)
		}
	}
	primaryIsLostDuringACopy(t, primary, replica)
}

// The replica is written to, and the primary ends while it is copied anew. The replica's old data
// is still there, and is promoted when an operator gives up the primary.
func primaryIsLostDuringACopy(t *testing.T, primary, replica *instance) {
	replica.unwatch()
	replica.does(t, replica.req, agents.Stop, agents.OK, "")
	replica.holds.Of(replica.req.Resource).view.stray("it was written to", false)
	primary.unwatch()
	if err := primary.admin.goAlone(t.Context(), primary.pid(t)); err != nil {
		t.Fatal(err)
	}
	primary.sql(t, "LOCK TABLES app.parent WRITE") // so that the copy can not end
	replica.req.Params["return"] = "copy"
	replica.does(t, replica.req, agents.Start, agents.OK, "is being copied")
	testenv.Await(t, "the copy has begun", func() bool { return !hasData(replica.req.Params["data"]) })
	if err := syscall.Kill(primary.pid(t), syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	primary.does(t, primary.req, agents.Stop, agents.OK, "")
	replica.comesTo(t, replica.req, agents.ErrGeneric, "cannot copy the data")
	replica.does(t, replica.req, agents.Stop, agents.OK, "")
	replica.does(t, replica.req, agents.Start, agents.OK, "is left unchanged until there is a primary")
	if err := replica.cfg.Cluster.SetAttribute(t.Context(), "", "mariadb-"+replica.req.Resource, ""); err != nil {
		t.Fatal(err)
	}
	replica.comesTo(t, replica.req, agents.OK, "")
	replica.does(t, replica.req, agents.Promote, agents.OK, "")
	replica.logIn(t, "")
	if got := replica.answers(t, "SELECT COUNT(*) FROM app.price FOR SYSTEM_TIME ALL"); got != "3" {
		t.Errorf("the old data has %s rows", got)
	}
}

func checkRefusals(t *testing.T, primary *instance) {
	t.Helper()
	s, _ := read(primary.req.Params)
	for _, c := range []struct{ create, says, drop string }{
		{"CREATE TABLE gone (a int); CREATE VIEW stale AS SELECT a FROM gone; DROP TABLE gone", "repair or drop the view `app`.`stale`", "DROP VIEW stale"},
		{"REVOKE EXECUTE ON *.* FROM replicator", "`app`.`ones` calls a function; on the primary, GRANT EXECUTE", "GRANT EXECUTE ON *.* TO replicator"},
		{
			"CREATE TABLE trx (a int, s bigint unsigned AS ROW START, e bigint unsigned AS ROW END, PERIOD FOR SYSTEM_TIME (s, e)) WITH SYSTEM VERSIONING",
			"`app`.`trx` is versioned by transaction ID", "DROP TABLE trx",
		},
		{"CREATE TABLE mem (a int) ENGINE=MEMORY", "ALTER TABLE `app`.`mem` ENGINE=InnoDB", "DROP TABLE mem"},
	} {
		primary.sql(t, strings.Split(c.create, "; ")...)
		if err := s.copyable(t.Context(), Node{Address: "127.0.0.1"}); err == nil || !strings.Contains(err.Error(), c.says) {
			t.Errorf("after %s: %v, want %q", c.create, err, c.says)
		}
		primary.sql(t, c.drop)
	}
	child := table{name: "app.child", columns: []column{columnOf("id", "int")}}
	if err := child.verify(t.Context(), primary.admin, digest{rows: 1}); err == nil || !strings.Contains(err.Error(), "app.child differs") {
		t.Errorf("a table with another row: %v", err)
	}
}

// A transaction may also be prepared after the copy has stopped waiting.
func checkNoSnapshotWhilePrepared(t *testing.T, primary *instance) {
	t.Helper()
	s, _ := read(primary.req.Params)
	s.data = t.TempDir()
	v, err := takeSnapshot(t.Context(), s, Node{Address: "127.0.0.1"})
	if err == nil {
		v.close()
	}
	if !errors.Is(err, errPrepared) {
		t.Errorf("a snapshot beside a prepared transaction: %v", err)
	}
}

func TestAMissingEngineIsNamed(t *testing.T) {
	err := sameTables([]table{{name: "app.log", engine: "ARCHIVE"}}, []table{{name: "app.log", engine: "InnoDB"}})
	if err == nil || !strings.Contains(err.Error(), "app.log has the engine ARCHIVE") {
		t.Errorf("got %v", err)
	}
}

// keepWriting inserts into tables without keys, in which replication would not notice a row twice.
func keepWriting(t *testing.T, primary *instance) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() {
		var err error
		for i := 0; err == nil && ctx.Err() == nil; i++ {
			err = primary.admin.exec(t.Context(), fmt.Sprintf("INSERT INTO app.busy VALUES (%d)", i), fmt.Sprintf("INSERT INTO app.steady VALUES (%d)", i), "DO SLEEP(0.01)")
		}
		ended <- err
	}()
	return func() {
		cancel()
		if err := <-ended; err != nil {
			t.Fatal(err)
		}
	}
}
