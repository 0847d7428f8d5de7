package hosts_test

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

const shopSchema = `CREATE DATABASE shop;
CREATE TABLE shop.written (id int);
CREATE USER app IDENTIFIED BY 'secret';
GRANT ALL ON shop.* TO app;`

const createMySQL = `echo "` + shopSchema + `" >/tmp/shop.sql; mysqld --initialize-insecure --init-file=/tmp/shop.sql`

func mysqlHosts(t *testing.T, count int, version string) (*cluster, *database) {
	dir := testenv.Conda(t, version)
	c := newClusterOn(t, hosts.Config{Count: count, Links: 1, WithClient: true})
	for _, name := range c.lab.Hosts() {
		mustExec(t, c.lab, name, "bash", "-ec", testenv.InstallMySQL, "install", dir)
	}
	return c, &database{
		resource: "db", process: "mysqld", port: "3306", data: "/var/lib/mysql", create: createMySQL, connect: connectMariaDB, ready: c.streams,
		mishaps: []mishap{{hostKilled, 8 * time.Second}, {cutOff, 8 * time.Second}, {processKilled, 3 * time.Second}, {processFrozen, 14 * time.Second}, {standby, 4 * time.Second}},
	}
}

// mysqlCluster applies the template to new hosts, of which n2 has data without GTIDs.
func mysqlCluster(t *testing.T, count int, version string) (*cluster, *database) {
	c, db := mysqlHosts(t, count, version)
	c.applyMySQL()
	return c, db
}

// applyMySQL creates a database on n2, and applies the template.
func (c *cluster) applyMySQL() {
	c.createMySQL()
	c.configureFrom("../../examples/mysql-replica/mysql.hcl")
}

// createMySQL creates a database on n2, which may outlast mustExec on a busy machine.
func (c *cluster) createMySQL() {
	_, err := c.lab.Exec(c.t.Context(), "n2", "bash", "-ec", createMySQL)
	c.must(err)
}

func (c *cluster) mysql(host, statements string) string {
	c.t.Helper()
	return mustExec(c.t, c.lab, host, "mysql", "-NBe", statements)
}

func TestMySQL(t *testing.T) {
	alongside(t)
	onHosts(t, 3, func(t *testing.T, count int) {
		c, db := mysqlHosts(t, count, testenv.MySQL)
		c.createMySQL()
		c.configure("")
		c.follow("mysql.md", "MySQL")
		c.primaryFails(db)
		c.awaitLags()
		c.survivesNewSecret("db", "replicator")
	})
}

func TestMySQLKeepsWhatItsPackageHasSetUp(t *testing.T) {
	alongside(t)
	c, _ := mysqlHosts(t, 2, testenv.MySQL)
	c.scriptOnAll(`rm -f /etc/systemd/system/mysql.service /etc/mysql/debian.cnf
		printf '[Service]\nEnvironment=TZ=JST-9\nExecStart=/bin/false\n' >/etc/systemd/system/mysql.service; systemctl daemon-reload
		printf '[client]\nuser = debian-sys-maint\npassword = %s\n' $(hostname) >/etc/mysql/debian.cnf
		echo "CREATE USER 'percona.telemetry'@localhost, 'debian-sys-maint'@localhost IDENTIFIED BY '$(hostname)';" >/tmp/init.sql
		[ $(hostname) = n1 ] || echo "` + shopSchema + `" >>/tmp/init.sql
		mysqld --initialize-insecure --init-file=/tmp/init.sql`)
	c.configureFrom("../../examples/mysql-replica/mysql.hcl")
	c.await("n1 counts as empty, and is cloned", 2*time.Minute, c.streams)
	if zones := c.scriptOnAll("mysql --defaults-extra-file=/etc/mysql/debian.cnf -NBe 'SELECT @@system_time_zone'"); zones != "JSTJST" {
		t.Errorf("the time zones are %q", zones)
	}
}

// startPrimary starts server number $0 as one of two primaries, with the plugin names of MySQL 5.7.
const startPrimary = `mysqld --initialize-insecure
printf '%s\n' server-id=$0 gtid-mode=ON enforce-gtid-consistency=ON bind-address=0.0.0.0 >>/etc/mysql/my.cnf
systemd-run -u old -p Type=forking mysqld --daemonize
mysql -e "SET sql_log_bin=0; CREATE USER old IDENTIFIED BY 'old'; GRANT REPLICATION SLAVE ON *.* TO old;
INSTALL PLUGIN rpl_semi_sync_master SONAME 'semisync_master.so'; INSTALL PLUGIN rpl_semi_sync_slave SONAME 'semisync_slave.so';
SET PERSIST read_only=OFF, PERSIST super_read_only=OFF, PERSIST sync_binlog=0;
CHANGE REPLICATION SOURCE TO SOURCE_HOST='n$((3-$0))', SOURCE_USER='old', SOURCE_PASSWORD='old', SOURCE_SSL=1, SOURCE_AUTO_POSITION=1"
echo rpl_semi_sync_slave_enabled=ON >>/etc/mysql/my.cnf`

func TestMySQLTakesOverTwoPrimaries(t *testing.T) {
	alongside(t)
	c, db := mysqlHosts(t, 2, testenv.MySQL)
	mustExec(t, c.lab, "n1", "bash", "-ec", startPrimary, "1")
	mustExec(t, c.lab, "n2", "bash", "-ec", startPrimary, "2")
	position := c.mysql("n1", "START REPLICA;"+shopSchema+"SELECT @@gtid_executed")
	c.mysql("n2", "START REPLICA; DO WAIT_FOR_EXECUTED_GTID_SET('"+position+"')")
	c.mysql("n1", "STOP REPLICA")
	c.mysql("n2", "INSERT INTO shop.written VALUES (-1)")
	for _, name := range c.lab.Hosts() {
		mustExec(t, c.lab, name, "systemctl", "stop", "old")
	}
	c.configureFrom("../../examples/mysql-two-primaries/mysql.hcl", `= "sync"`, `= "strict"`)
	c.await("a primary with a replica", time.Minute, c.streams)
	const check = "SELECT GROUP_CONCAT(id), @@super_read_only, (SELECT COUNT(*) FROM performance_schema.clone_status) FROM shop.written"
	if got := c.mysql("n1", check); got != "-1\t1\t0" {
		t.Fatalf("n1 should be a read-only replica with the row of n2, and not cloned: %q", got)
	}

	// The primary crashes with a commit that is in its binary log and that no replica has.
	mustExec(t, c.lab, "n1", "nft", "table ip block { chain in { type filter hook input priority 0; tcp sport 3306 meta length > 300 drop; }; }")
	mustExec(t, c.lab, "n2", "systemd-run", "mysql", "-e", "INSERT INTO shop.written VALUES (-2)")
	testenv.Await(t, "the commit waits", func() bool {
		return strings.HasSuffix(c.mysql("n2", "SHOW STATUS LIKE 'Rpl_semi_sync_source_wait_sessions'"), "1")
	})
	c.befall(db, processKilled, "n2")
	c.await("n1 takes over", time.Minute, func(s *api.Status) bool { return holder(s, "db") == "n1" })
	mustExec(t, c.lab, "n1", "nft", "delete table ip block")
	c.await("n2 returns", time.Minute, c.streams)
	if got := c.mysql("n1", check) + " " + c.mysql("n2", check); got != "-1\t0\t0 -1\t1\t1" {
		t.Fatalf("n2 should be cloned, and no server should have the unconfirmed row: %q", got)
	}
	c.configureFrom("../../examples/mysql-two-primaries/mysql.hcl")
	db.mishaps = db.mishaps[:1]
	c.primaryFails(db)
}
