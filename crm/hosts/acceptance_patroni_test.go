package hosts_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// patroniStores are the ways in which Patroni reaches the store: its own section, and the cluster's block.
var patroniStores = []struct{ name, section, block string }{
	{"etcd3", "etcd3: {host: '127.0.0.1:2379'}", `coordination { listen = ["127.0.0.1:2379"] }`},
	{"zookeeper", "zookeeper: {hosts: ['127.0.0.1:2181']}", zkBlock},
}

// patroniConf takes the host's name, the section of the store and PostgreSQL's version.
const patroniConf = `scope: shop
name: %[1]s
%[2]s
restapi: {listen: '0.0.0.0:8008', connect_address: '%[1]s:8008'}
bootstrap:
  dcs:
    ttl: 22
    loop_wait: 2
    retry_timeout: 10
    synchronous_mode: true
    postgresql: {use_pg_rewind: true}
postgresql:
  listen: '*:5432'
  connect_address: %[1]s:5432
  data_dir: /var/lib/postgresql/patroni
  bin_dir: /usr/lib/postgresql/%[3]s/bin
  pgpass: /var/lib/postgresql/patroni.pgpass
  authentication:
    superuser: {username: postgres}
    replication: {username: replicator}
  parameters: {unix_socket_directories: /tmp, shared_buffers: 16MB}
  pg_hba: [local all all trust, host all all samenet trust, host replication all samenet trust]
`

// onlyLong leaves a test out of an ordinary run.
func onlyLong(t *testing.T) {
	t.Helper()
	if !full() && os.Getenv("HOLDFAST_ROUNDS") == "" {
		t.Skip("left out: needs HOLDFAST_ACCEPTANCE=full or HOLDFAST_ROUNDS")
	}
}

// TestPatroni kills the host of Patroni's leader under a writing client, on two nodes, and in the end that of
// its replica. There are never two primaries, no confirmed row is lost, and nobody has to help.
func TestPatroni(t *testing.T) {
	onlyLong(t)
	for _, store := range patroniStores {
		t.Run(store.name, func(t *testing.T) { patroniFails(patroniCluster(t, store.section, store.block)) })
	}
}

// patroniCluster leaves a fenced host off. A test host boots within Patroni's ttl, and its Patroni would lead on.
func patroniCluster(t *testing.T, section, block string) *cluster {
	t.Helper()
	found, _ := filepath.Glob(hostsRoot() + "/etc/postgresql/*/main")
	if _, err := os.Stat(hostsRoot() + "/usr/bin/patroni"); err != nil || len(found) == 0 {
		testenv.Missing(t, "needs Patroni and PostgreSQL (packages patroni and postgresql)")
	}
	version := filepath.Base(filepath.Dir(found[len(found)-1]))
	c := newClusterOn(t, hosts.Config{Count: 2, Links: 1, WithClient: true})
	c.seen.Stop()
	c.asked.Stop()
	c.configure("", `options { fencing-action = "off" }`, block)
	t.Cleanup(func() {
		for _, name := range c.lab.Hosts() {
			if t.Failed() && c.lab.On(name) {
				t.Logf("%s:\n%s", name, mustExec(t, c.lab, name, "journalctl", "--no-pager", "-o", "short-precise", "-u", "patroni", "-n", "150"))
			}
		}
	})
	for _, name := range c.lab.Hosts() {
		c.must(c.lab.Install(name, hosts.File{Path: "/etc/patroni/config.yml", Data: fmt.Appendf(nil, patroniConf, name, section, version)}))
		mustExec(t, c.lab, name, "systemctl", "enable", "--now", "patroni")
	}
	return c
}

func patroniFails(c *cluster) {
	other := map[string]string{"n1": "n2", "n2": "n1"}
	leader := c.patroniLeader()
	mustExec(c.t, c.lab, leader, "psql", "-h", "/tmp", "-U", "postgres", "-c", "CREATE TABLE written (id int)")
	primaries := c.watchPrimaries()
	w := writeRows(c.lab, func(ctx context.Context, dial dialer) (rows, error) {
		conn, err := connectPatroni(ctx, dial, "host=10.77.0.11,10.77.0.12 target_session_attrs=read-write")
		if err != nil {
			return nil, err
		}
		return pgRows{conn}, nil
	})
	defer w.stop()
	writes := func(*api.Status) bool { return w.outage(time.Now().Add(-200*time.Millisecond)) < 150*time.Millisecond }
	// lose kills a host, and boots it once the other one takes writes alone.
	lose := func(host string) time.Duration {
		c.await("the client writes", time.Minute, writes)
		killed := time.Now()
		c.kill(host)
		c.await("the client writes without "+host, 2*time.Minute, func(s *api.Status) bool { return noticedBy(s, hostKilled, killed) && writes(s) })
		outage, booted := w.outage(killed), time.Now()
		c.boot(host)
		if now := c.patroniLeader(); now != other[host] {
			c.t.Fatalf("%s was killed, and %s leads", host, now)
		}
		c.t.Logf("%s killed: no row for %s; a synchronous replica again %s after its boot", host, ms(outage), ms(time.Since(booted)))
		return outage
	}

	want := []string{leader}
	var outages []time.Duration
	for range rounds() {
		outages, leader = append(outages, lose(leader)), other[leader]
		want = append(want, leader)
	}
	c.t.Logf("the leader's host killed: no row for %s, at worst %s (%d times)", ms(median(outages)), ms(slices.Max(outages)), len(outages))
	started := func() string {
		return mustExec(c.t, c.lab, leader, "psql", "-h", "/tmp", "-U", "postgres", "-Atc", "SELECT pg_postmaster_start_time()")
	}
	before := started()
	c.t.Logf("the replica's host killed: no row for %s", ms(lose(other[leader])))
	if started() != before {
		c.t.Error("the leader has stepped down while the cluster fenced its replica")
	}
	if seen := primaries(); !slices.Equal(seen, want) {
		c.t.Errorf("the primaries were %v, not %v", seen, want)
	}
	if w.lost(c.t) > 0 {
		c.t.Error("confirmed rows are lost")
	}
}

// patroniLeader waits until Patroni and the cluster would both survive the loss of either host.
func (c *cluster) patroniLeader() (leader string) {
	c.t.Helper()
	c.await("Patroni has a leader and a synchronous replica", 3*time.Minute, func(s *api.Status) bool {
		if c.endQuarantine(s) || !c.mayFail(s) {
			return false
		}
		ctx, cancel := context.WithTimeout(c.t.Context(), 20*time.Second)
		defer cancel()
		out, _ := c.lab.Exec(ctx, "n1", "patronictl", "-c", "/etc/patroni/config.yml", "list", "-f", "tsv")
		running := map[string]string{} // by role
		for line := range strings.Lines(out) {
			if f := strings.Split(line, "\t"); len(f) > 4 && (f[4] == "running" || f[4] == "streaming") {
				running[f[3]] = f[1]
			}
		}
		leader = running["Leader"]
		return leader != "" && running["Sync Standby"] != ""
	})
	return leader
}

func connectPatroni(ctx context.Context, dial dialer, where string) (*pgconn.PgConn, error) {
	cfg, err := pgconn.ParseConfig(where + " port=5432 user=postgres dbname=postgres sslmode=disable passfile=/dev/null")
	if err != nil {
		return nil, err
	}
	cfg.DialFunc, cfg.ConnectTimeout = pgconn.DialFunc(dial), 200*time.Millisecond // for each host
	return pgconn.ConnectConfig(ctx, cfg)
}

// watchPrimaries asks each server every 50 ms whether it is a primary. The result ends that, and lists the
// hosts that said so in their order. Two primaries at a time show as hosts that take turns.
func (c *cluster) watchPrimaries() func() []string {
	ctx, cancel := context.WithCancel(c.t.Context())
	var askers sync.WaitGroup
	var mu sync.Mutex
	var seen []string
	for _, name := range c.lab.Hosts() {
		askers.Go(func() {
			var conn *pgconn.PgConn
			for tick := time.Tick(50 * time.Millisecond); ctx.Err() == nil; <-tick {
				short, done := context.WithTimeout(ctx, time.Second)
				if conn == nil || conn.IsClosed() {
					conn, _ = connectPatroni(short, fromClient(c.lab), "host="+c.lab.Address(name, 0).String()) // it may be off
				} else if res, err := conn.Exec(short, "SELECT 1 WHERE NOT pg_is_in_recovery()").ReadAll(); err == nil && len(res[0].Rows) > 0 {
					mu.Lock()
					seen = slices.Compact(append(seen, name))
					mu.Unlock()
				}
				done()
			}
		})
	}
	c.t.Cleanup(askers.Wait)
	return func() []string {
		cancel()
		askers.Wait()
		return seen
	}
}
