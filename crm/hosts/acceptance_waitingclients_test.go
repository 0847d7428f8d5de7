package hosts_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// waitInRedis opens 100 connections without keepalives that subscribe or wait for a job. The result returns when all have ended.
func (c *cluster) waitInRedis() (allEnd func()) {
	var clients []net.Conn
	for n := range 100 {
		conn, err := fromClient(c.lab)(c.t.Context(), "tcp", "10.77.0.100:6379")
		c.must(err)
		c.t.Cleanup(func() { conn.Close() })
		c.must(conn.(*net.TCPConn).SetKeepAlive(false))
		c.must(conn.SetDeadline(time.Now().Add(testenv.Hang)))
		fmt.Fprintf(conn, "AUTH secret\r\n%s\r\n", []string{"SUBSCRIBE news", "BLPOP jobs 0"}[n%2])
		_, err = bufio.NewReader(conn).ReadString('\n')
		c.must(err)
		clients = append(clients, conn)
	}
	return func() {
		for _, conn := range clients {
			if _, err := io.Copy(io.Discard, conn); err != nil && err.(net.Error).Timeout() {
				c.t.Fatal("a client is still waiting:", err)
			}
		}
	}
}

func TestRedisLeavesNoClientWaiting(t *testing.T) {
	alongside(t)
	c, _ := redisCluster(t, 3, "")
	c.seen.Stop() // both look for the web service
	c.asked.Stop()
	c.await("a primary with replicas", time.Minute, c.streams)
	allEnd, began := c.waitInRedis(), time.Now()
	mustExec(t, c.lab, "n1", "crm", "-y", "--no-wait", "resource", "move", "redis-clone")
	allEnd()
	testenv.Within(t, "all clients notice a move", time.Since(began), 300*time.Millisecond)

	c.await("a primary with replicas", time.Minute, c.streams)
	allEnd = c.waitInRedis()
	c.pass(2 * time.Second) // the clients are idle, and have been reported to the other nodes
	began = time.Now()
	c.must(c.lab.Kill(c.promoted("redis")))
	allEnd()
	testenv.Within(t, "all clients notice a power cut", time.Since(began), 2*time.Second)
}

func TestRedisRecoversFromErrorReplies(t *testing.T) {
	alongside(t)
	c, _ := redisCluster(t, 3, "")
	c.await("a primary with replicas", time.Minute, c.streams)
	first := c.promoted("redis")
	if out := c.redis(first, `eval "while true do end" 0`); !strings.Contains(out, "killed") || c.promoted("redis") != first {
		t.Fatalf("a script that only reads has ended with %q", out)
	}
	c.await("the replicas have reconnected", time.Minute, func(s *api.Status) bool { return c.streams(s) && c.redis(first, "wait 2 1000") == "2" })
	c.redis(first, `eval "redis.call('set','a',1) while true do end" 0 || true`)
	c.await("a replica has taken over", time.Minute, func(s *api.Status) bool { return c.streams(s) && c.promoted("redis") != first })

	// The node's earlier failure causes no restart when the role leaves it again.
	process := mustExec(t, c.lab, first, "pgrep", "-ox", "redis-server")
	for _, to := range []string{first, c.others(first)[0]} {
		mustExec(t, c.lab, "n1", "crm", "-y", "resource", "move", "redis-clone", to)
		c.await("a primary with replicas", time.Minute, c.streams)
	}
	if now := mustExec(t, c.lab, first, "pgrep", "-ox", "redis-server"); now != process {
		t.Errorf("a move has restarted the server on %s", first)
	}

	// A memory limit would follow the role.
	primary := c.promoted("redis")
	c.redis(primary, "config set maxmemory 1")
	c.await("the health is critical", time.Minute, func(s *api.Status) bool { return s.Health == api.Failed })
	if c.promoted("redis") != primary {
		t.Error("the primary has moved")
	}
	mustExec(t, c.lab, "n1", "crm", "-y", "resource", "move", "redis-clone")
}

func TestMySQLRestartsBeforeALaggingReplicaTakesOver(t *testing.T) {
	alongside(t)
	c, _ := mysqlCluster(t, 3, testenv.MySQL)
	c.await("a primary with replicas", 3*time.Minute, c.streams)
	primary := c.promoted("db")
	c.mysql(primary, "SET binlog_format=STATEMENT; INSERT INTO shop.written VALUES (SLEEP(IF(@@read_only,600,0)))")
	c.await("the replicas lag", time.Minute, func(s *api.Status) bool { return len(replicas(s)) == 0 })
	mustExec(t, c.lab, primary, "pkill", "-9", "-x", "mysqld")
	s := c.await("the primary is back", time.Minute, func(s *api.Status) bool {
		return len(s.Failures) > 0 && c.settled(s) && slices.Equal(instances(s, func(i apitypes.Instance) bool { return i.State == "running" }), []string{primary})
	})
	if i := slices.IndexFunc(s.Failures, func(f api.Failure) bool { return strings.HasPrefix(f.Operation, "promote") }); i >= 0 {
		t.Errorf("a promotion has failed first: %+v", s.Failures[i])
	}
}

func TestRedisRollsOutSettings(t *testing.T) {
	alongside(t)
	c, db := redisCluster(t, 3, "")
	c.await("a primary with replicas", time.Minute, c.streams)
	writer := writeRows(c.lab, db.connect)
	c.configureFrom("../../examples/redis/redis.hcl", "repl-timeout 5", "repl-timeout 5\n    maxmemory 1gb")
	c.await("all servers have the setting", 3*time.Minute, func(s *api.Status) bool {
		if stopped := instances(s, func(i apitypes.Instance) bool { return i.State == "stopped" }); len(stopped) > 1 {
			t.Fatalf("the servers on %v are stopped together", stopped)
		}
		return c.streams(s) && !slices.ContainsFunc(c.nodes, func(node string) bool {
			out, _ := c.lab.Exec(t.Context(), node, "redis-cli", "-a", "secret", "config", "get", "maxmemory") // it may be restarting
			return !strings.Contains(out, "1073741824")
		})
	})
	if writer.lost(t) > 0 {
		t.Error("confirmed writes are lost")
	}
}

// The limit lacks its unit. Replicas ignore it, so only a promoted server refuses writes.
func TestRedisRollsBackAMemoryLimit(t *testing.T) {
	alongside(t)
	c, _ := redisCluster(t, 3, "")
	c.await("a primary with replicas", time.Minute, c.streams)
	mustExec(t, c.lab, "n1", "sh", "-ec", `crm configure show | sed 's/^ *repl-timeout 5/&\n    maxmemory 512/' >/test.hcl; grep -q 'maxmemory 512' /test.hcl
		crm -y --no-wait apply /test.hcl`)
	answers := func(host, command, want string) bool {
		out, _ := c.lab.Exec(t.Context(), host, "sh", "-c", "REDISCLI_AUTH=secret redis-cli "+command) // the server may be restarting
		return strings.HasPrefix(out, want)
	}
	const write = "-h 10.77.0.100 set key value"
	c.await("the primary refuses writes", 2*time.Minute, func(*api.Status) bool { return answers(hosts.Client, write, "OOM") })
	c.await("the primary returns to the restored node", 100*time.Second, func(s *api.Status) bool {
		return strings.Contains(strings.Join(s.Warnings, "\n"), "a rollout stopped") && answers(hosts.Client, write, "OK")
	})
	mustExec(t, c.lab, "n1", "crm", "-y", "--no-wait", "rollback")
	c.await("no node has the limit", 3*time.Minute, func(s *api.Status) bool {
		return c.streams(s) && answers(hosts.Client, write, "OK") &&
			!slices.ContainsFunc(c.nodes, func(node string) bool { return !answers(node, "config get maxmemory", "maxmemory\n0") })
	})
}

// The validator accepts the rule, but the server could not start with it.
func TestPostgresRollsBackABadRule(t *testing.T) {
	alongside(t)
	c, db := postgresCluster(t, 2, "sync")
	c.await("a primary with a replica", time.Minute, db.ready)
	mustExec(t, c.lab, "n1", "sh", "-ec", `crm configure show | sed 's#samenet#10.77.0.0/33#' >/test.hcl; grep -q /33 /test.hcl
		crm -y apply /test.hcl 2>&1 | tee /dev/stderr | grep 'previous version restored'`)
	mustExec(t, c.lab, "n1", "crm", "run", "--on", "@all", "! grep /33 /etc/postgresql/*/main/pg_hba.conf")
}

const startPooler = `cd /tmp
echo '"replicator" "secret"' >users
printf '[databases]\n* = host=10.77.0.100\n[pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = 6433\nauth_type = trust\nauth_file = users\ndefault_pool_size = 3\npidfile = pid\nlogfile = log\n' >pool.ini
pgbouncer -u postgres -d pool.ini`

func TestPostgresFreesAPool(t *testing.T) {
	alongside(t)
	needFiles(t, map[string]string{"/usr/sbin/pgbouncer": "pgbouncer"})
	c, db := postgresCluster(t, 2, "sync")
	c.await("a primary with a replica", time.Minute, db.ready)
	mustExec(t, c.lab, hosts.Client, "sh", "-ec", startPooler)
	query := func(server, text string) (string, error) {
		ctx, cancel := context.WithTimeout(t.Context(), testenv.Hang)
		defer cancel()
		out, err := c.lab.Exec(ctx, hosts.Client, "psql", "postgres://replicator:secret@"+server+"/postgres", "-XAtc", text)
		if ctx.Err() != nil {
			t.Errorf("%s hangs", text)
		}
		return strings.TrimSpace(out), err
	}
	var queries sync.WaitGroup
	testenv.Await(t, "the pooler answers", func() bool { _, err := query("127.0.0.1:6433", "SELECT"); return err == nil })
	for range 3 {
		queries.Go(func() { _, _ = query("127.0.0.1:6433", "SELECT pg_sleep(3600)") })
	}
	testenv.Await(t, "the pool is full", func() bool {
		count, _ := query("10.77.0.100", "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'")
		return count == "3"
	})
	mustExec(t, c.lab, "n1", "crm", "-y", "resource", "move", "db-clone")
	queries.Wait()
	_, err := query("127.0.0.1:6433", "INSERT INTO written VALUES (1)")
	c.must(err)
}

func TestPostgresChoosesAReplicaThatMayBePromoted(t *testing.T) {
	alongside(t)
	version := postgresVersion(t)
	c := newClusterOn(t, hosts.Config{Count: 3, Links: 1, WithClient: true})
	postgresSubject(t, version, c)
	c.configure("", postgresUnit(t, version), `location "never_primary" {
  resource = db
  role     = "Promoted"
  node     = n3
  score    = "-INFINITY"
}`)
	c.await("a primary with replicas", time.Minute, c.streams)
	mustExec(t, c.lab, "n1", "crm", "-y", "node", "standby", "n2")
	c.await("n3 is synchronous", time.Minute, func(s *api.Status) bool {
		return len(s.Replication) == 1 && slices.Equal(s.Replication[0].Replicas, []string{"n3"})
	})
	mustExec(t, c.lab, "n1", "crm", "-y", "node", "online", "n2")
	c.await("n2 can take over", time.Minute, func(s *api.Status) bool { return slices.Equal(successors(s), []string{"n2"}) })

	mustExec(t, c.lab, "n1", "crm", "-y", "resource", "ban", "db_ip", "n2")
	s := c.await("the status warns", time.Minute, func(s *api.Status) bool {
		return len(successors(s)) == 0 && slices.Contains(s.WarningCodes, health.NoFailover)
	})
	t.Log(s.Warnings, s.Databases[0].Instances)
}
