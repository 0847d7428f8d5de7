package hosts_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// TestPostgresIsAdoptedFromPatroni follows docs/patroni.md under a writer: there, through switchovers behind
// PgBouncer and a failover, back, and there again.
func TestPostgresIsAdoptedFromPatroni(t *testing.T) {
	alongside(t)
	version := postgresVersion(t)
	conf := strings.NewReplacer(
		"/var/lib/postgresql/patroni\n", "/var/lib/postgresql/%[3]s/main\n  config_dir: /etc/postgresql/%[3]s/main\n  use_unix_socket: true\n",
		"{username: replicator}", "{username: replicator, password: secret}", "samenet trust", "samenet scram-sha-256", "/tmp", "/run/postgresql",
	).Replace(patroniConf)
	c := newClusterOn(t, hosts.Config{Count: 3, Links: 1, WithClient: true})
	c.seen.Stop()
	c.asked.Stop()
	c.configure("", patroniStores[0].block)
	sh, each := c.script, c.scriptOnAll
	for _, node := range c.nodes {
		c.must(c.lab.Install(node, hosts.File{Path: "/etc/patroni/config.yml", Data: fmt.Appendf(nil, conf, node, patroniStores[0].section, version)}))
	}
	each("rm -r /var/lib/postgresql/*/main/*; systemctl enable --now patroni")
	const patronictl, psql = "patronictl -c /etc/patroni/config.yml ", "runuser -u postgres -- psql -h /run/postgresql -Atc "
	settled := func() {
		c.await("Patroni has a synchronous replica", 2*time.Minute, func(*api.Status) bool {
			list := sh("n1", patronictl+"list -f tsv; true")
			return strings.Contains(list, "Sync Standby") && strings.Contains(list, "Leader") && strings.Count(list, "running")+strings.Count(list, "streaming") == 3
		})
	}
	settled()
	primary := func() string { return each("cd /; " + psql + `"SELECT '$(hostname)' WHERE NOT pg_is_in_recovery()"`) }
	leader := primary()
	sh(leader, psql+"'CREATE TABLE written (id int); GRANT ALL ON written TO replicator'")
	w := writeRows(c.lab, func(ctx context.Context, dial dialer) (rows, error) {
		conn, err := connectPostgresAt(ctx, "10.77.0.11,10.77.0.12,10.77.0.13", dial, "target_session_attrs=read-write connect_timeout=1")
		if err != nil {
			return nil, err
		}
		return conn, nil
	})
	defer w.stop()
	writes := func(*api.Status) bool { return w.outage(time.Now().Add(-200*time.Millisecond)) < 150*time.Millisecond }
	c.await("the client writes", time.Minute, writes)
	var patroniPauses []time.Duration
	for range 3 {
		since := time.Now()
		sh("n1", patronictl+"switchover --force --leader "+leader)
		settled()
		c.await("the client writes", time.Minute, writes)
		patroniPauses, leader = append(patroniPauses, w.outage(since)), primary()
	}
	servers := func() string { return each("head -1 /var/lib/postgresql/*/main/postmaster.pid") }
	before, since := servers(), time.Now()

	manual := readSection(t, "patroni.md", "Moving from Patroni",
		"--var data", "--var pool_address=10.77.0.102/24 --var data", "/15/", "/"+version+"/", "patronictl ", patronictl,
		"n1# psql -h PRIMARY -U postgres -c ", leader+"# "+psql, "crm secret set", "printf secret | crm secret set",
		"db_ip on n1", "db_ip on "+leader).commands()
	// The steps are played in another order than on the page, so that each refusal appears.
	generate, alterRole, setSecret, stopPatroni, apply := manual[:1], manual[1:2], manual[2:3], manual[3:5], manual[5:]
	c.play(generate)
	refused := func(reason string) {
		if out := sh("n1", "! crm -y apply /db.hcl 2>&1"); !strings.Contains(out, reason) {
			t.Fatalf("the refusal lacks %q:\n%s", reason, out)
		}
	}
	refused("patroni is running")
	c.play(stopPatroni)
	refused("ALTER ROLE replicator SUPERUSER")
	c.play(alterRole)
	refused("crm secret set")
	c.play(setSecret)
	c.play(apply)
	ready := func(s *api.Status) bool {
		return !c.endQuarantine(s) && writes(s) && saying(s, "db-serves", "yes") == 3 && c.replicated() && saying(s, "master-db", "") > 1 && c.mayFail(s)
	}
	c.await("a replica may take over", time.Minute, ready)
	if now := servers(); now != before || c.promoted("db") != leader {
		t.Fatalf("the servers were %q with the primary on %s, and are now %q with it on %s", before, leader, now, c.promoted("db"))
	}
	t.Logf("the adoption paused writes for %s", ms(w.outage(since)))
	testenv.Within(t, "the adoption's pause", w.outage(since), time.Second)

	pause := c.switchesBehindPool(version, ready)
	t.Logf("Patroni's switchovers paused writes for %v", patroniPauses)
	testenv.Within(t, "the longest pause behind PgBouncer", pause, median(patroniPauses)/2)

	c.kill(c.promoted("db"))
	since = time.Now()
	c.await("another primary", 2*time.Minute, func(s *api.Status) bool { return noticedBy(s, hostKilled, since) && ready(s) })
	testenv.Await(t, "the pool is open again", func() bool {
		_, err := c.lab.Exec(t.Context(), hosts.Client, "timeout", "5", "psql", poolURL, "-Xc", "INSERT INTO written VALUES (-1)")
		return err == nil
	})

	since, leader = time.Now(), c.promoted("db")
	sh("n1", "cp /db.hcl /again")
	c.follow("patroni.md", "Returning to Patroni", "patronictl resume --wait", "until "+patronictl+"resume --wait; do sleep 0.5; done")
	settled()
	c.await("the client writes", time.Minute, writes)
	t.Logf("the way back paused writes for %s", ms(w.outage(since)))

	if now := primary(); now != leader {
		// Patroni switches only to a synchronous replica, and exits with 0 when it refuses.
		sh("n1", patronictl+"edit-config --force --set synchronous_node_count=2")
		c.until("both replicas are synchronous", func() bool { return strings.Count(sh("n1", patronictl+"list -f tsv"), "Sync Standby") == 2 })
		t.Log(sh("n1", patronictl+"switchover --force --leader "+now+" --candidate "+leader))
		sh("n1", patronictl+"edit-config --force --set synchronous_node_count=1")
		settled()
	}
	before = servers()
	sh("n1", patronictl+"pause --wait")
	each("systemctl disable --now patroni")
	sh("n1", "cp /again /db.hcl; crm -y apply /db.hcl")
	if c.await("a replica may take over", time.Minute, ready); servers() != before {
		t.Error("the second adoption has restarted a server")
	}
	if w.lost(t) > 0 {
		t.Error("confirmed rows are lost")
	}
}

const poolURL = "postgres://replicator:secret@10.77.0.102:6432/postgres"

// switchesBehindPool moves the primary ten times under pgbench, and returns the longest transaction.
func (c *cluster) switchesBehindPool(version string, ready func(*api.Status) bool) time.Duration {
	c.script(hosts.Client, `cd /tmp; printf 'BEGIN;\nINSERT INTO written VALUES (-1);\nSELECT pg_sleep(0.02);\nEND;\n' >work.sql
		(/usr/lib/postgresql/`+version+`/bin/pgbench -n -c 4 -T 3600 -f work.sql --log `+poolURL+` && echo passed || echo failed) >report 2>&1 &
		until [ "$(psql `+poolURL+` -XAtc 'SELECT count(*) > 0 FROM written WHERE id < 0')" = t ]; do sleep 0.1; done`)
	for range 10 {
		c.script("n1", "crm -y resource move db-clone")
		c.await("a replica may take over", time.Minute, ready)
	}
	report := c.script(hosts.Client, "cd /tmp; pkill -ALRM -x pgbench || true; until grep -Eqx 'passed|failed' report; do sleep 0.1; done; cat report")
	if c.t.Log(report); !strings.HasSuffix(report, "passed") || !strings.Contains(report, "failed transactions: 0 ") {
		c.t.Error("pgbench has failed transactions")
	}
	longest, err := time.ParseDuration(c.script(hosts.Client, "cut -d ' ' -f 3 /tmp/pgbench_log.* | sort -n | tail -1") + "us")
	c.must(err)
	return longest
}

func (c *cluster) script(host, text string) string {
	c.t.Helper()
	return mustExec(c.t, c.lab, host, "sh", "-ec", text)
}

func (c *cluster) scriptOnAll(text string) (out string) {
	c.t.Helper()
	for _, node := range c.nodes {
		out += c.script(node, text)
	}
	return out
}
