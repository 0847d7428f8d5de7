package hosts_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

const underSentinel = `printf 'bind * -::*\nrequirepass secret\nmasterauth secret\n' >>/etc/redis/redis.conf
[ $(hostname) != n1 ] || echo replica-announced no >>/etc/redis/redis.conf
[ $(hostname) = n2 ] || echo replicaof 10.77.0.12 6379 >>/etc/redis/redis.conf
printf 'daemonize no\nrequirepass secret\nsentinel monitor shop 10.77.0.12 6379 2\nsentinel auth-pass shop secret\n' >/etc/redis/sentinel.conf
systemctl enable --now redis-server redis-sentinel`

// ioredisClient keeps one client for the whole test, and prints each member that a replica has confirmed.
const ioredisClient = `const Redis = require("ioredis");
const client = new Redis({ name: "shop", password: "secret", sentinelPassword: "secret", failoverDetector: true, commandTimeout: 1000, connectTimeout: 1000,
  sentinelCommandTimeout: 1000, sentinels: [1, 2, 3].map((n) => ({ host: "10.77.0.1" + n, port: 26379 })) }).on("error", () => {});
(async () => {
  for (let id = 0; ; id++) {
    const replies = await client.pipeline().sadd("ioredis", id).wait(1, 400).exec().catch(() => null);
    if (replies?.[0][1] > 0 && replies[1][1] > 0) console.log(id);
    await new Promise((done) => setTimeout(done, 50));
  }
})();`

// sentinelRows is one go-redis client for the whole test.
type sentinelRows struct{ *redis.Client }

func (c sentinelRows) add(ctx context.Context, id int) error {
	var replicas *redis.Cmd
	_, err := c.Pipelined(ctx, func(p redis.Pipeliner) error {
		p.SAdd(ctx, "written", id)
		replicas = p.Do(ctx, "WAIT", 1, 400)
		return nil
	})
	if n, _ := replicas.Int(); err == nil && n == 0 {
		return errors.New("no replica has the row")
	}
	return err
}

func (c sentinelRows) all(ctx context.Context) ([]string, error) {
	return c.SMembers(ctx, "written").Result()
}

func (sentinelRows) close(context.Context) {}

// TestRedisIsAdoptedFromSentinel follows docs/sentinel.md under two clients of Sentinel: there, through a switchover
// and a power cut, back, and there again.
func TestRedisIsAdoptedFromSentinel(t *testing.T) {
	alongside(t)
	needFiles(t, map[string]string{"/usr/bin/redis-sentinel": "redis-sentinel"})
	node := testenv.Conda(t, "ioredis")
	c := newClusterOn(t, hosts.Config{Count: 3, Links: 1, WithClient: true})
	c.seen.Stop()
	c.asked.Stop()
	c.configure("")
	c.scriptOnAll(underSentinel)
	client := redis.NewFailoverClient(&redis.FailoverOptions{
		MasterName: "shop", SentinelAddrs: []string{"10.77.0.11:26379", "10.77.0.12:26379", "10.77.0.13:26379"},
		Password: "secret", SentinelPassword: "secret", Dialer: fromClient(c.lab), ContextTimeoutEnabled: true,
	})
	defer client.Close()
	w := writeRows(c.lab, func(context.Context, dialer) (rows, error) { return sentinelRows{client}, nil })
	defer w.stop()
	mustExec(t, c.lab, hosts.Client, "sh", "-c", `NODE_PATH=$0/lib/node_modules $0/bin/node -e "$1" >/tmp/confirmed 2>/tmp/errors & echo $! >/tmp/pid`, node, ioredisClient)
	bothWrite := func(ready func(*api.Status) bool) {
		t.Helper()
		c.await("go-redis writes", time.Minute, func(s *api.Status) bool {
			return ready(s) && w.outage(time.Now().Add(-200*time.Millisecond)) < 150*time.Millisecond
		})
		c.script(hosts.Client, "n=$(wc -l </tmp/confirmed); while [ $(wc -l </tmp/confirmed) = $n ]; do sleep 0.1; done")
	}
	const cli = "REDISCLI_AUTH=secret redis-cli "
	linked := func(*api.Status) bool {
		return strings.Count(c.scriptOnAll(cli+"info replication"), "link_status:up") == 2
	}
	bothWrite(linked)
	servers := func() string { return c.scriptOnAll(cli + "info | grep -E 'run_id|sync_full'") }
	before, since := servers(), time.Now()

	manual := readSection(t, "sentinel.md", "Moving from Sentinel", "mymaster", "shop", "crm secret set", "printf secret | crm secret set").commands()
	generate, appendOnly, mask, takeOver := manual[:2], manual[2:4], manual[4:5], manual[5:]
	c.play(generate)
	refused := func(reason string) {
		t.Helper()
		if out := c.script("n1", "! crm -y apply /redis.hcl 2>&1"); !strings.Contains(out, reason) {
			t.Fatalf("the refusal lacks %q:\n%s", reason, out)
		}
	}
	refused("CONFIG SET appendonly yes")
	c.play(appendOnly)
	// Another rewrite restores the rule that the page deletes, so that its report can be checked below.
	c.scriptOnAll(cli + "config rewrite; until " + cli + "info | grep -q aof_rewrite_in_progress:0; do sleep 0.1; done")
	c.script("n3", cli+"config set min-replicas-to-write 1")
	refused(`replication = "strict"`)
	c.script("n3", cli+"config set min-replicas-to-write 0")
	c.script("n1", "cp /etc/redis/sentinel.conf /; sed -i /^requirepass/d /etc/redis/sentinel.conf")
	refused("sentinel-auth = false")
	c.script("n1", "cp /sentinel.conf /etc/redis/")
	refused("systemctl mask redis-server.service")
	c.play(mask)
	refused("a Sentinel is monitoring it")
	c.play(takeOver)
	bothWrite(c.streams)
	t.Logf("the adoption paused writes for %s", ms(w.outage(since)))
	testenv.Within(t, "the adoption's pause", w.outage(since), time.Second)

	testenv.Await(t, "only the announced replica is listed", func() bool {
		return c.script("n2", cli+"-p 26379 sentinel replicas shop | grep -x '10.77.0.1[13]' || true") == "10.77.0.13"
	})
	has := func(value string) {
		t.Helper()
		testenv.Await(t, "all servers have maxmemory "+value, func() bool { return c.scriptOnAll(cli+"config get maxmemory | tail -1") == strings.Repeat(value, 3) })
	}
	c.script("n1", "sed -i 's/# maxmemory 1gb/maxmemory 1g/' /redis.hcl; crm -y apply /redis.hcl")
	has("1000000000")
	c.script("n1", "sed -i 's/maxmemory 1g/databases 20/' /redis.hcl")
	refused("belongs in the parameter settings")
	c.script("n1", "sed -i 's/databases 20/hz 10/' /redis.hcl; crm -y apply /redis.hcl")
	has("0")
	c.script("n1", "sed -i '/^  password/a old-password = \"secret\"' /redis.hcl; crm -y apply /redis.hcl; printf other | crm secret set redis")
	testenv.Await(t, "the rule that CONFIG REWRITE has saved is reported", func() bool {
		return strings.Contains(c.script("n1", "crm status"), "does not have the new password")
	})
	c.scriptOnAll("sed -i '/^user default /d' /etc/redis/redis.conf")
	testenv.Await(t, "the servers have the new password", func() bool { return c.scriptOnAll(cli+"auth other") == "OKOKOK" })
	c.script("n1", "printf secret | crm secret set redis")
	if now := servers(); now != before || c.promoted("redis") != "n2" {
		t.Fatalf("the servers were %q, and are now %q with the primary on %s", before, now, c.promoted("redis"))
	}

	c.scriptOnAll(cli + "config rewrite; sed -i '/^user default /d' /etc/redis/redis.conf")
	c.script("n1", "crm -y resource move redis-clone n3")
	bothWrite(c.streams)
	c.kill("n3")
	since = time.Now()
	bothWrite(func(s *api.Status) bool { return noticedBy(s, hostKilled, since) && c.streams(s) })

	since = time.Now()
	c.script("n1", "cp /redis.hcl /again")
	back := readSection(t, "sentinel.md", "Returning to Sentinel").commands()
	if c.promoted("redis") == "n2" {
		back = back[1:] // the primary needs no move
	}
	c.play(back)
	bothWrite(linked)
	t.Logf("the way back paused writes for %s", ms(w.outage(since)))

	before = servers()
	c.scriptOnAll("systemctl disable redis-server; systemctl mask redis-server; systemctl disable --now redis-sentinel")
	c.script("n1", "cp /again /redis.hcl; crm -y apply /redis.hcl")
	if bothWrite(c.streams); servers() != before {
		t.Error("the second adoption has restarted or copied a server")
	}
	lost := c.script(hosts.Client, "cd /tmp; kill $(cat pid); "+cli+"-h 10.77.0.12 smembers ioredis | sort >stored; sort confirmed | comm -23 - stored")
	if w.lost(t) > 0 || lost != "" {
		t.Errorf("confirmed rows are lost; those of ioredis: %q", lost)
	}
}
