package hosts_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// prepareRedis is what the example asks for on each node.
const prepareRedis = `set -e
cat >>/etc/redis/redis.conf <<END
bind * -::*
requirepass secret
masterauth secret
appendonly yes
appendfsync always
min-replicas-to-write 1
min-replicas-max-lag 3
repl-diskless-sync-delay 0
repl-ping-replica-period 1
repl-timeout 10
END
echo 255.255.255.255 no-such-master >>/etc/hosts`

// earlierData is what one node has from before it was in a cluster.
const earlierData = `set -e
export REDISCLI_AUTH=secret
su redis -s /bin/sh -c 'redis-server /etc/redis/redis.conf --daemonize yes --min-replicas-to-write 0'
until redis-cli ping 2>/dev/null | grep -q PONG; do sleep 0.1; done
redis-cli sadd written before
redis-cli shutdown`

// TestRedisOCF: whatever happens to a primary, a replica takes over, nobody has to help, and what
// all replicas had confirmed stays.
func TestRedisOCF(t *testing.T) {
	alongside(t)
	if _, err := exec.LookPath("redis-server"); err != nil {
		testenv.Missing(t, "needs redis-server (package redis-server)")
	}
	if _, err := os.Stat("/usr/lib/ocf/resource.d/heartbeat/redis"); err != nil {
		testenv.Missing(t, "needs ocf:heartbeat:redis (package resource-agents)")
	}
	text, err := os.ReadFile("testdata/redis-ocf.hcl")
	if err != nil {
		t.Fatal(err)
	}
	onHosts(t, 3, func(t *testing.T, count int) { redisFails(t, count, string(text)) })
}

func redisFails(t *testing.T, count int, text string) {
	c := newClusterOn(t, hosts.Config{Count: count, Links: 1, WithClient: true})
	for _, name := range c.lab.Hosts() {
		mustExec(t, c.lab, name, "bash", "-c", prepareRedis)
		if count == 2 { // the one that is left has no replica
			mustExec(t, c.lab, name, "sed", "-i", "/^min-replicas/d", "/etc/redis/redis.conf")
		}
	}
	const first = "n2"
	mustExec(t, c.lab, first, "bash", "-c", earlierData)
	mustExec(t, c.lab, first, "/run/holdfast/bin/crm_attribute", "--type", "crm_config", "--name", "redis_REPL_INFO", "-s", "redis_replication", "-v", first)
	c.configure("", strings.Replace(text, "192.0.2.104/24", "10.77.0.100/24", 1))
	// The agent says itself which node it promoted, and its start lasts until the copy is
	// whole.
	ready := func(s *api.Status) bool {
		return c.mayFail(s) && holder(s, "redis") != ""
	}
	c.await("a primary with replicas", 90*time.Second, ready)
	for _, name := range c.lab.Hosts() {
		if there := mustExec(t, c.lab, name, "redis-cli", "--no-auth-warning", "-a", "secret", "smembers", "written"); there != "before" {
			t.Errorf("%s has %q: the data of %s does not count", name, there, first)
		}
	}
	c.primaryFails(&database{resource: "redis", process: "redis-server", connect: connectRedis(count, count), ready: ready, mishaps: []mishap{
		{hostKilled, 20 * time.Second}, {cutOff, 20 * time.Second}, {processKilled, 25 * time.Second}, {standby, 20 * time.Second},
	}})
}
