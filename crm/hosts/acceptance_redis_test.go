package hosts_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"strconv"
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

// TestRedis: whatever happens to a primary, a replica takes over, nobody has to help, and what
// all replicas had confirmed stays.
func TestRedis(t *testing.T) {
	alongside(t)
	if _, err := exec.LookPath("redis-server"); err != nil {
		testenv.Missing(t, "needs redis-server (package redis-server)")
	}
	if _, err := os.Stat("/usr/lib/ocf/resource.d/heartbeat/redis"); err != nil {
		testenv.Missing(t, "needs ocf:heartbeat:redis (package resource-agents)")
	}
	text, err := os.ReadFile("../../examples/redis/redis.hcl")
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
	c.primaryFails(&database{resource: "redis", process: "redis-server", connect: connectRedis(count), ready: ready, mishaps: []mishap{
		{hostKilled, 20 * time.Second}, {cutOff, 20 * time.Second}, {processKilled, 25 * time.Second}, {standby, 20 * time.Second},
	}})
}

// redisRows is a client's connection. Its rows are the members of one set.
type redisRows struct {
	net.Conn
	in    *bufio.Reader
	hosts int
}

func connectRedis(hosts int) func(context.Context, dialer) (rows, error) {
	return func(ctx context.Context, dial dialer) (rows, error) {
		conn, err := dial(ctx, "tcp", "10.77.0.100:6379")
		if err != nil {
			return nil, err
		}
		c := redisRows{conn, bufio.NewReader(conn), hosts}
		if _, err := c.ask(ctx, "AUTH secret"); err != nil {
			_ = conn.Close() // nothing was written
			return nil, err
		}
		return c, nil
	}
}

// add counts a row as confirmed when all replicas that the primary has say that they have it. Of
// two hosts one may be left, which has none.
func (c redisRows) add(ctx context.Context, id int) error {
	if _, err := c.ask(ctx, fmt.Sprintf("SADD written %d", id)); err != nil {
		return err
	}
	info, err := c.ask(ctx, "INFO replication")
	if err != nil {
		return err
	}
	replicas := strings.Count(info[0], "state=online")
	got, err := c.ask(ctx, fmt.Sprintf("WAIT %d 400", replicas))
	if err != nil {
		return err
	}
	if n, err := strconv.Atoi(got[0]); err != nil || n < replicas || n == 0 && c.hosts > 2 {
		return fmt.Errorf("%s of %d replicas have it", got[0], replicas)
	}
	return nil
}

func (c redisRows) all(ctx context.Context) ([]string, error) { return c.ask(ctx, "SMEMBERS written") }

func (c redisRows) close(context.Context) { _ = c.Close() } // the client connects again

// ask sends a command, and reads the answer: one value, or the elements of a list.
func (c redisRows) ask(ctx context.Context, command string) ([]string, error) {
	if until, limited := ctx.Deadline(); limited {
		if err := c.SetDeadline(until); err != nil {
			return nil, err
		}
	}
	if _, err := c.Write([]byte(command + "\r\n")); err != nil {
		return nil, err
	}
	return c.answer()
}

func (c redisRows) answer() ([]string, error) {
	line, err := c.in.ReadString('\n')
	if err != nil {
		return nil, err
	}
	kind, text := line[0], strings.TrimSpace(line[1:])
	n, _ := strconv.Atoi(text) // of a string or a list; other answers have none
	switch kind {
	case '-':
		return nil, errors.New(text)
	case '$':
		value := make([]byte, n+2)
		_, err := io.ReadFull(c.in, value)
		return []string{string(value[:n])}, err
	case '*':
		var list []string
		for range n {
			one, err := c.answer()
			if err != nil {
				return nil, err
			}
			list = append(list, one...)
		}
		return list, nil
	}
	return []string{text}, nil
}
