package hosts_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// postgresFromTemplate runs the commands of the manual on three hosts, after a script on each.
func postgresFromTemplate(t *testing.T, script, vars, settings string) (c *cluster, version string) {
	version = postgresVersion(t)
	c = newClusterOn(t, hosts.Config{Count: 3, Links: 1, WithClient: true})
	c.seen.Stop()
	c.asked.Stop()
	c.configure("")
	c.scriptOnAll(script + "\n[ $(hostname) = n1 ] || rm -r /var/lib/postgresql/*/main/*")
	c.script("n1", "printf secret | crm secret set replicator; crm new postgres-replica /db.hcl --var address=10.77.0.100/24 --var read_address=10.77.0.101/24 "+
		"--var data=/var/lib/postgresql/"+version+"/main "+vars+"; sed -i 's/# work_mem = 16MB/"+settings+"/' /db.hcl; crm -y apply /db.hcl")
	c.await("a primary with replicas", time.Minute, c.streams)
	c.sql("CREATE TABLE written (id int)")
	return c, version
}

const primaryURL = "postgres://replicator:secret@10.77.0.100/postgres"

func (c *cluster) sql(query string) string {
	c.t.Helper()
	return mustExec(c.t, c.lab, hosts.Client, "psql", primaryURL, "-XqAtc", query)
}

func TestPostgresIsRestoredToATime(t *testing.T) {
	alongside(t)
	needFiles(t, map[string]string{"/usr/bin/pgbackrest": "pgbackrest"})
	c, _ := postgresFromTemplate(t, "install -d -o postgres /backup", "--var repository=/backup", "work_mem = 5MB")
	// The hosts share a kernel, so they can all mount one disk. On Sundays, it must hold three full backups.
	_, err := c.lab.NewDisk("backup", 64)
	c.must(err)
	c.scriptOnAll("mount /dev/backup /backup; chown postgres /backup")
	c.script("n1", "crm job run db_stanza --wait; crm job run db_backup --wait")
	add := func(id int) (after string) {
		c.sql(fmt.Sprintf("INSERT INTO written VALUES (%d)", id))
		after = c.sql("SELECT clock_timestamp() FROM pg_sleep(1)") // the repository has its times in seconds
		c.sql("CREATE TABLE later (); DROP TABLE later")
		return after
	}
	has := func(want string) {
		t.Helper()
		c.await("a primary with replicas", 2*time.Minute, c.streams)
		testenv.Await(t, "all servers have the rows "+want, func() bool {
			return c.scriptOnAll("cd /; runuser -u postgres -- psql -XAtc 'SELECT array_agg(id ORDER BY id) FROM written'") == strings.Repeat(want, 3)
		})
	}
	restore := func(at string) string {
		return c.script(c.promoted("db"), "crm -y db restore $(hostname) --time '"+at+"' 2>&1 || echo refused")
	}
	first := add(1)
	c.script("n1", "crm -y resource move db-clone n2")
	second := add(2)
	c.script("n1", "crm job run db_backup --wait")
	add(3)

	// The replica must catch up from the archive, because the primary no longer has the WAL.
	c.script("n1", "sed -i 's/work_mem = 5MB/wal_keep_size = 0/' /db.hcl; crm -y apply /db.hcl")
	testenv.Await(t, "the setting is reloaded", func() bool { return c.sql("SHOW wal_keep_size") == "0" })
	for range 3 {
		c.sql("CHECKPOINT; SELECT pg_switch_wal()")
	}
	c.script("n1", "crm -y db rebuild n3")
	has("{1,2,3}")
	if log := c.script("n3", "journalctl -u holdfast | grep 'the data was' | tail -1"); !strings.Contains(log, "restored from the repository") {
		t.Errorf("the replica was not filled from the repository: %s", log)
	}

	for _, at := range []string{"2001-01-01 00:00:00", "2201-01-01T00:00:00Z"} {
		if out := restore(at); !strings.Contains(out, "db is unchanged") {
			t.Errorf("a restore to %s:\n%s", at, out)
		}
	}
	has("{1,2,3}")
	setPassword := func(to string) {
		c.script(c.promoted("db"), "p="+to+`; echo $p | crm secret set replicator; cd /; runuser -u postgres -- psql -Xc "ALTER ROLE replicator PASSWORD '$p'"`)
	}
	setPassword("newer") // than that in the backups
	c.follow("postgresql.md", "Restoring a backup", "n2", c.promoted("db"), "2027-03-01 14:30:00+01", first,
		"20270228-020002F", "…F", "/15/", "/…/", "2103443016", "…", "timeline 2", "timeline …")
	has("{1}")
	setPassword("secret")
	fourth := add(4)
	t.Log(restore(second)) // that time is on an abandoned timeline
	has("{1,2}")
	t.Log(restore(fourth)) // and this one after a backup that does not lead there
	has("{1,4}")
	t.Log(restore(first)) // a repeated recovery must get a timeline of its own, or archiving stops
	has("{1}")
	c.script("n1", "crm job run db_backup --wait")

	// A copy is interrupted after it has written into a tablespace.
	c.scriptOnAll("install -d -o postgres /srv/space")
	c.sql("CREATE TABLESPACE space LOCATION '/srv/space'")
	c.script("n3", `until [ -d /srv/space/PG_* ]; do sleep 0.1; done; crm -y -F node standby n3
		cd /var/lib/postgresql/*/; rm -r main/*; touch main.holdfast-copy; crm -y --no-wait node online n3; crm -y db rebuild n3`)
	has("{1}")
	if left := c.scriptOnAll("find /var/lib/postgresql -name '*.recovered-*'"); left != "" {
		t.Errorf("the restores have left %s", left)
	}
}

func TestPostgresFeedsConsumersAcrossAnUpgrade(t *testing.T) {
	alongside(t)
	const newest = "18"
	c, version := postgresFromTemplate(t, "ln -s "+testenv.Conda(t, "postgresql-"+newest)+" /usr/lib/postgresql/"+newest, "", "wal_level = logical")
	c.script(hosts.Client, "install -d -o postgres /run/postgresql; cd /; pg_conftool set dynamic_shared_memory_type mmap; pg_conftool set wal_retrieve_retry_interval 200ms; pg_conftool set wal_receiver_status_interval 1s; pg_ctlcluster "+version+" main start")
	c.sql("CREATE PUBLICATION p FOR TABLE written")
	c.feedsConsumers("")

	rows, primary := c.sql("SELECT count(*) FROM written"), c.promoted("db")
	c.must(c.lab.Install(primary, hosts.File{Path: "/db.hcl", Data: []byte(c.script("n1", "cat /db.hcl") + "\n")}))
	c.follow("postgresql.md", "Major upgrades", "n1", primary, "15", version, "18", newest)
	c.await("a primary with replicas", time.Minute, c.streams)
	if got := c.sql("SELECT count(*), current_setting('server_version_num')::int / 10000 FROM written"); got != rows+"|"+newest {
		t.Fatalf("the rows and the version are %s, want %s and %s", got, rows, newest)
	}
	c.sql("TRUNCATE written")
	c.feedsConsumers(", failover => true")
}

// feedsConsumers checks that a subscription and pg_recvlogical get every row through switchovers and power cuts.
func (c *cluster) feedsConsumers(slotOption string) {
	subscriber := func(query string) string {
		return mustExec(c.t, c.lab, hosts.Client, "runuser", "-u", "postgres", "--", "env", "-C", "/", "psql", "-XqAtc", query)
	}
	c.sql("SELECT pg_create_logical_replication_slot('sub', 'pgoutput'" + slotOption + "), pg_create_logical_replication_slot('feed', 'test_decoding'" + slotOption + ")")
	subscriber("DROP TABLE IF EXISTS written; CREATE TABLE written (id int)")
	subscriber("CREATE SUBSCRIPTION sub CONNECTION '" + primaryURL + "?connect_timeout=2' PUBLICATION p WITH (create_slot = false, copy_data = false)")
	c.script(hosts.Client, "rm -f /tmp/feed; pg_recvlogical -d '"+primaryURL+"?connect_timeout=2' --slot feed --start -F 1 -s 1 -f /tmp/feed >/dev/null 2>&1 &")
	w := writeRows(c.lab, connectPostgres)
	defer w.stop()
	ready := func(s *api.Status) bool {
		if c.endQuarantine(s) || !c.streams(s) || w.outage(time.Now().Add(-200*time.Millisecond)) > 150*time.Millisecond {
			return false
		}
		c.sql("CHECKPOINT") // a copy of a slot becomes usable at the next snapshot of running transactions
		const usable = "cd /; runuser -u postgres -- psql -XAtc \"SELECT count(*) FROM pg_replication_slots WHERE slot_type = 'logical' AND NOT temporary\" || true"
		if c.scriptOnAll(usable) != "222" {
			return false
		}
		return !strings.Contains(c.script("n1", "crm status || true"), "[resource-degraded]") // a move is refused until the next monitor
	}
	for range rounds() {
		c.await("the replicas have the slots", 2*time.Minute, ready)
		c.script("n1", "crm -y resource move db-clone")
		c.await("the replicas have the slots", 2*time.Minute, ready)
		since := time.Now()
		c.kill(c.promoted("db"))
		c.await("another primary", 2*time.Minute, func(s *api.Status) bool { return noticedBy(s, hostKilled, since) && ready(s) })
	}
	if w.lost(c.t) > 0 {
		c.t.Error("confirmed rows are lost")
	}
	c.script(hosts.Client, "psql "+primaryURL+" -XAtc 'SELECT id FROM written' | sort >/tmp/rows")
	for consumer, list := range map[string]string{
		"the subscription": "cd /; runuser -u postgres -- psql -XAtc 'SELECT id FROM written'", "pg_recvlogical": "sed -n 's/.*INSERT: id.integer.://p' /tmp/feed",
	} {
		testenv.Await(c.t, consumer+" has every row", func() bool { return c.script(hosts.Client, "("+list+") | sort -u | comm -13 - /tmp/rows") == "" })
	}
	c.script(hosts.Client, "pkill -x pg_recvlogical")
	subscriber("DROP SUBSCRIPTION sub")
	c.sql("SELECT pg_drop_replication_slot('feed')")
}
