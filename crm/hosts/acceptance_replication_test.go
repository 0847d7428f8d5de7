package hosts_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// TestReplicationContract holds the promises that every built-in database agent makes. One client writes throughout.
// After each clause the former primary must return without help, and at the end no confirmed row may be missing.
func TestReplicationContract(t *testing.T) {
	alongside(t)
	for name, setUp := range map[string]func(*testing.T) (*cluster, *database){
		"postgres": func(t *testing.T) (*cluster, *database) { return postgresCluster(t, 3, "sync") },
		"mariadb":  func(t *testing.T) (*cluster, *database) { return mariadbCluster(t, 3) },
		"mysql":    func(t *testing.T) (*cluster, *database) { return mysqlCluster(t, 3, testenv.MySQL) },
		"redis":    func(t *testing.T) (*cluster, *database) { return redisCluster(t, 3, "") },
	} {
		t.Run(name, func(t *testing.T) {
			alongside(t)
			var r replication
			r.cluster, r.db = setUp(t)
			r.seen.Stop() // both look for the web service
			r.asked.Stop()
			r.writer = writeRows(r.lab, r.db.connect)
			defer r.writer.stop()
			for _, clause := range replicationClauses {
				r.settle()
				t.Log(time.Now().Format(time.TimeOnly), clause.name)
				clause.check(&r)
			}
			if r.settle(); r.writer.lost(t) > 0 {
				t.Error("confirmed rows are lost")
			}
			r.unknownWithoutQuorum()
		})
	}
}

var replicationClauses = []struct {
	name  string
	check func(*replication)
}{
	{"a planned switch", func(r *replication) { r.crm("resource move " + r.db.resource + "-clone") }},
	{"the first replica by name is behind", func(r *replication) { r.crashAheadOf(r.replicas[0]) }},
	{"the last replica by name is behind", func(r *replication) { r.crashAheadOf(r.replicas[1]) }},
	{"a disconnected replica cannot take over", func(r *replication) {
		defer r.disconnect(r.replicas[0])()
		r.await("the status shows it", 90*time.Second, func(s *api.Status) bool {
			return slices.Equal(successors(s), r.replicas[1:]) && slices.Equal(replicas(s), r.replicas[1:])
		})
	}},
	{"an empty primary overwrites no replica", func(r *replication) { r.withOtherData(r.primary, "") }},
	{"a stale primary overwrites no replica", func(r *replication) {
		r.whileStopped(func() {
			for _, name := range r.lab.Hosts() {
				r.inData(name, "cp -a . ../stale")
			}
		})
		r.settle()
		r.withOtherData(r.primary, "cp -a ../stale/. .")
	}},
	{"a foreign database is neither promoted nor overwritten", func(r *replication) { r.withOtherData(r.replicas[0], r.db.create) }},
}

type replication struct {
	*cluster
	db       *database
	writer   *dbClient
	primary  string
	replicas []string
}

func (r *replication) crm(command string) {
	r.t.Helper()
	mustExec(r.t, r.lab, r.primary, strings.Fields("crm -y -F "+command)...)
}

func (r *replication) inData(host, script string) string {
	r.t.Helper()
	return mustExec(r.t, r.lab, host, "bash", "-ec", "shopt -s dotglob; cd "+r.db.data+"\n"+script)
}

func (r *replication) awaitRows() {
	r.t.Helper()
	count := func() int {
		r.writer.mu.Lock()
		defer r.writer.mu.Unlock()
		return len(r.writer.ids)
	}
	before := count()
	r.await("rows are confirmed", 90*time.Second, func(*api.Status) bool { return count() > before+20 })
}

func (r *replication) settle() {
	r.t.Helper()
	r.awaitRows()
	s := r.await("a primary with two replicas", 90*time.Second, func(s *api.Status) bool { return r.streams(s) && r.db.ready(s) })
	r.primary, r.replicas = holder(s, r.db.resource), replicas(s)
}

// disconnect drops the packets from the primary's server to a replica.
func (r *replication) disconnect(replica string) (undo func()) {
	mustExec(r.t, r.lab, replica, "nft", fmt.Sprintf("table ip block { chain in { type filter hook input priority 0; ip saddr %s tcp sport %s drop; }; }", r.lab.Address(r.primary, 0), r.db.port))
	return func() { mustExec(r.t, r.lab, replica, "nft", "delete table ip block") }
}

// crashAheadOf kills the primary's host when a replica has just missed some confirmed rows.
func (r *replication) crashAheadOf(replica string) {
	defer r.disconnect(replica)()
	r.awaitRows()
	since := time.Now()
	r.befall(r.db, hostKilled, r.primary)
	r.await("the primary is fenced", time.Minute, func(s *api.Status) bool { return noticedBy(s, hostKilled, since) })
	r.awaitRows()
}

func (r *replication) whileStopped(do func()) {
	r.crm("resource stop " + r.db.resource)
	do()
	r.crm("--no-wait resource cleanup " + r.db.resource)
	r.crm("--no-wait resource start " + r.db.resource)
}

// withOtherData restarts all servers, one of them with the data that a script makes, and then restores the old data.
func (r *replication) withOtherData(host, script string) {
	r.whileStopped(func() { r.inData(host, "rm -rf ../own; mkdir ../own; mv * ../own\n"+script) })
	replaced := func(s *api.Status) bool {
		return host == r.primary && slices.Contains(r.replicas, holder(s, r.db.resource))
	}
	s := r.await("a replica takes over, or the status names the data directory", 90*time.Second, func(s *api.Status) bool {
		text, _ := json.Marshal([]any{s.Findings, s.Failures})
		return replaced(s) || r.settled(s) && strings.Contains(string(text), r.db.data)
	})
	if replaced(s) { // the host now gets the new primary's data
		return
	}
	if holder(s, r.db.resource) == host || slices.Contains(successors(s), host) || slices.Contains(replicas(s), host) {
		r.t.Fatalf("the data on %s was accepted or replaced: %+v", host, s.Databases)
	}
	r.whileStopped(func() { r.inData(host, "rm -rf *; mv ../own/* .") })
}

func (r *replication) unknownWithoutQuorum() {
	r.must(errors.Join(r.lab.Kill(r.replicas[0]), r.lab.Kill(r.primary)))
	client := r.client(r.replicas[1])
	defer client.Close()
	testenv.Await(r.t, "the state of the primary is unknown", func() bool {
		s, err := client.Status(r.t.Context())
		return err == nil && len(successors(s)) == 0 &&
			slices.Contains(instances(s, func(i apitypes.Instance) bool { return i.State == apitypes.InstanceUnknown }), r.primary)
	})
}

// survivesNewSecret changes a secret on one node, which is reported, and then on all nodes.
func (c *cluster) survivesNewSecret(resource, secret string) {
	replica := replicas(c.await("a primary with replicas", time.Minute, c.streams))[0]
	rejected := func(s *api.Status) bool { return strings.Contains(fmt.Sprint(s.Findings), "the password was rejected") }
	c.must(c.lab.Install(replica, hosts.File{Path: "/var/lib/holdfast/secrets/" + secret, Data: []byte("other"), Mode: 0o600}))
	c.await("the wrong password is reported", time.Minute, rejected)
	mustExec(c.t, c.lab, replica, "sh", "-c", `printf %s "$1" | crm -y secret set $0`, secret, `a "new' \ one`)
	c.await("the new password works", time.Minute, func(s *api.Status) bool { return !rejected(s) && c.streams(s) })
	primary := c.promoted(resource)
	mustExec(c.t, c.lab, replica, "sh", "-ec", "echo third | crm -y secret set $0; crm -y -F resource move $1-clone", secret, resource)
	c.await("a move directly after a change works", time.Minute, func(s *api.Status) bool { return c.streams(s) && holder(s, resource) != primary })
}

// TestOtherVersions runs one round of failures on the oldest and the newest servers.
func TestOtherVersions(t *testing.T) {
	t.Setenv("HOLDFAST_ROUNDS", "1")
	for _, version := range []string{"mysql-8.0.33", "mysql-9.6.0"} {
		t.Run(version, func(t *testing.T) { (*cluster).primaryFails(mysqlCluster(t, 3, version)) })
	}
	for version, server := range map[string]string{"redis-6.2": "redis-server", "redis": "redis-server", "valkey": "valkey-server"} {
		t.Run(version, func(t *testing.T) {
			(*cluster).primaryFails(redisCluster(t, 3, testenv.Conda(t, version)+"/bin/"+server))
		})
	}
}
