package mariadb

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// client is a connection that has run some statements, and keeps their locks.
func (in *instance) client(t *testing.T, statements ...string) (id string) {
	t.Helper()
	c, err := connect(t.Context(), "root", "", "unix", in.req.Params["socket"])
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.close)
	if err := c.exec(t.Context(), statements...); err != nil {
		t.Fatal(err)
	}
	if id, err = c.value(t.Context(), "SELECT CONNECTION_ID()"); err != nil {
		t.Fatal(err)
	}
	return id
}

func (in *instance) hasClient(t *testing.T, id string) bool {
	t.Helper()
	return in.answers(t, "SELECT count(*) FROM information_schema.PROCESSLIST WHERE ID = "+id) == "1"
}

// The stories share three servers, because a copy takes seconds.
func TestLocksOnReplicas(t *testing.T) {
	servers, all := newServers(t, 3)
	one, two, three := servers[0], servers[1], servers[2]
	for _, in := range servers {
		in.does(t, in.req, agents.Start, agents.OK, "")
	}
	one.logIn(t, "")
	one.sql(t, "CREATE USER replicator@'%' IDENTIFIED BY 'right'", "GRANT ALL ON *.* TO replicator@'%'", "CREATE DATABASE app", "CREATE TABLE app.t (id int)", "CREATE TABLE app.other (id int)")
	one.does(t, one.req, agents.Promote, agents.OK, "")
	for _, in := range servers {
		in.watch()
	}
	for _, in := range servers[1:] {
		in.comesTo(t, in.req, agents.OK, "")
		in.logIn(t, "")
		testenv.Await(t, in.req.Node+" follows", func() bool { return in.follows(t, "127.0.0.1") && all.score(in) == "800" })
	}
	holdersAreNamed(t, one, two)
	failoverPastLocks(t, one, two, three, all)
}

func (m *members) score(in *instance) string {
	return m.Attribute(in.req.Node, "master-"+in.req.Resource)
}

func (in *instance) follows(t *testing.T, address string) bool {
	status, err := in.admin.row(t.Context(), "SHOW SLAVE STATUS")
	return err == nil && status["Master_Host"] == address && status["Slave_IO_Running"] == "Yes"
}

func holdersAreNamed(t *testing.T, primary, replica *instance) {
	bystander := replica.client(t, "BEGIN", "SELECT * FROM app.other")
	for _, x := range []struct{ lock, write string }{
		{"FLUSH TABLES WITH READ LOCK", "DO 'an idle primary'"},
		{"BACKUP STAGE START; BACKUP STAGE BLOCK_COMMIT", "INSERT INTO app.t VALUES (1)"},
		{"LOCK TABLES app.t READ", "INSERT INTO app.t VALUES (2)"},
		{"BEGIN; SELECT * FROM app.t", "ALTER TABLE app.t COMMENT 'altered'"},
		{"BEGIN; SELECT * FROM app.t LOCK IN SHARE MODE", "DELETE FROM app.t"},
	} {
		id := replica.client(t, strings.Split(x.lock, "; ")...)
		primary.sql(t, x.write)
		locked := &replica.holds.Of(replica.req.Resource).view.locked
		testenv.Await(t, "the holder is named: "+x.lock, func() bool { return strings.HasPrefix(locked.Now(), "connection "+id+" of root@localhost is blocking") })
		replica.sql(t, "KILL "+id)
		testenv.Await(t, "the replica has caught up", func() bool {
			return replica.answers(t, "SELECT @@gtid_current_pos") == primary.answers(t, "SELECT @@gtid_current_pos")
		})
	}
	replica.sql(t, "KILL "+bystander) // an error if the agent has ended it
}

// Both replicas are locked, and the one that is not promoted has received more.
func failoverPastLocks(t *testing.T, one, two, three *instance, all *members) {
	lock, reader := three.client(t, "FLUSH TABLES WITH READ LOCK"), two.client(t)
	two.client(t, "FLUSH TABLES WITH READ LOCK")
	one.sql(t, "INSERT INTO app.t VALUES (1)")
	three.comesTo(t, three.req, agents.Degraded, "(Waiting for backup lock), possibly for a backup: let it finish, or run KILL "+lock)
	testenv.Await(t, "a locked replica ranks lower", func() bool { return all.score(three) == "700" })
	two.unwatch()
	two.sql(t, "STOP SLAVE IO_THREAD")
	one.sql(t, "INSERT INTO app.t VALUES (2)")
	if !three.hasClient(t, lock) {
		t.Error("a backup was ended while the primary ran")
	}
	one.unwatch()
	one.does(t, one.req, agents.Stop, agents.OK, "")
	two.does(t, two.req, agents.Promote, agents.OK, "")
	if rows := two.answers(t, "SELECT count(*) FROM app.t"); rows != "2" || !two.hasClient(t, reader) {
		t.Errorf("the next primary has %s of 2 rows; its reader is connected: %t", rows, two.hasClient(t, reader))
	}

	// The only replica is locked when it has to follow a new primary.
	testenv.Await(t, "the record is whole", func() bool { return strings.Contains(all.Attribute("", "mariadb-"+one.req.Resource), `"whole":true`) })
	testenv.Await(t, "n3 follows", func() bool { return three.follows(t, "127.0.0.2") })
	three.unwatch()
	three.sql(t, "STOP SLAVE", "CHANGE MASTER TO MASTER_HOST='127.0.0.1'")
	lock = three.client(t, "FLUSH TABLES WITH READ LOCK")
	three.watch()
	two.sql(t, "INSERT INTO app.t VALUES (3)") // waits for n3, as no watch lets n2 go on alone
	if three.hasClient(t, lock) {
		t.Error("the lock is still held")
	}
}
