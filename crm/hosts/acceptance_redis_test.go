package hosts_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// createRedis leaves a snapshot with one member, as a server with Debian's configuration would.
const createRedis = `cd /var/lib/redis
runuser -u redis -- redis-server --daemonize yes --port 0 --unixsocket setup.sock
until redis-cli -s setup.sock sadd written before 2>/dev/null; do sleep 0.1; done
redis-cli -s setup.sock shutdown save`

// redisCluster applies the template to new hosts, of which n2 has data. server replaces Debian's program unless it is "".
func redisCluster(t *testing.T, count int, server string) (*cluster, *database) {
	c, db := redisHosts(t, count, server)
	c.configureFrom("../../examples/redis/redis.hcl")
	return c, db
}

func redisHosts(t *testing.T, count int, server string) (*cluster, *database) {
	if _, err := exec.LookPath("redis-server"); err != nil {
		testenv.Missing(t, "needs redis-server (package redis-server)")
	}
	files := []hosts.File{{Path: "/var/lib/holdfast/secrets/redis", Data: []byte("secret"), Mode: 0o600}}
	c := newClusterOn(t, hosts.Config{Count: count, Links: 1, WithClient: true})
	if server != "" {
		files = append(files, hosts.File{Path: "/usr/bin/redis-server", Link: server}, hosts.File{Path: "/etc/redis/redis.conf"})
	}
	c.onAll(func(name string) error { return c.lab.Install(name, files...) })
	t.Log(mustExec(t, c.lab, "n2", "redis-server", "--version"))
	mustExec(t, c.lab, "n2", "bash", "-ec", createRedis)
	return c, &database{
		resource: "redis", process: "redis-server", port: "6379", data: "/var/lib/redis", create: createRedis, connect: connectRedis(count, 1), ready: c.streams,
		mishaps: []mishap{{hostKilled, 6 * time.Second}, {cutOff, 8 * time.Second}, {processKilled, time.Second}, {processFrozen, 13 * time.Second}, {standby, time.Second}},
	}
}

func (c *cluster) redis(host, command string) string {
	c.t.Helper()
	return mustExec(c.t, c.lab, host, "sh", "-c", "REDISCLI_AUTH=$(cat /var/lib/holdfast/secrets/redis) redis-cli "+command)
}

func TestRedis(t *testing.T) {
	alongside(t)
	onHosts(t, 3, func(t *testing.T, count int) {
		c, db := redisHosts(t, count, "")
		c.configure("")
		c.script("n1", "printf secret | crm secret set redis")
		c.follow("redis.md", "Redis and Valkey", "10.77.0.102", "10.77.0.100")
		c.primaryFails(db)
		c.awaitLags()
		if c.redis("n1", "sismember written before") != "1" {
			t.Error("the earlier data of n2 is lost")
		}
	})
}

func TestRedisAfterManualChanges(t *testing.T) {
	alongside(t)
	c, _ := redisCluster(t, 3, "")
	c.await("a primary with replicas", time.Minute, c.streams)
	if c.redis("n1", "replicaof no one"); c.redis("n1", "set second primary") == "OK" {
		t.Error("a replica accepts writes")
	}

	// Only n1 may be promoted, and only n3 has the last write.
	c.redis("n3", "config set replica-priority 0")
	c.await("n3 cannot take over", time.Minute, func(s *api.Status) bool { return slices.Equal(successors(s), []string{"n1"}) })
	c.redis("n1", "config set masterauth old")
	c.redis("n1", "client kill type master")
	c.redis("n2", "set last write")
	mustExec(t, c.lab, "n2", "crm", "-y", "-F", "resource", "move", "redis-clone")
	if primary := c.promoted("redis"); primary != "n1" || c.redis(primary, "get last") != "write" {
		t.Errorf("%s is the primary, and has %q", primary, c.redis(primary, "keys '*'"))
	}
	c.survivesNewSecret("redis", "redis")
}

// redisRows is a client's connection. Its rows are the members of one set.
type redisRows struct {
	net.Conn
	in    *bufio.Reader
	hosts int
	acks  int // how many replicas must have a row, if that many are connected
}

func connectRedis(hosts, acks int) func(context.Context, dialer) (rows, error) {
	return func(ctx context.Context, dial dialer) (rows, error) {
		conn, err := dial(ctx, "tcp", "10.77.0.100:6379")
		if err != nil {
			return nil, err
		}
		c := redisRows{conn, bufio.NewReader(conn), hosts, acks}
		if _, err := c.ask(ctx, "AUTH secret"); err != nil {
			_ = conn.Close() // nothing was written
			return nil, err
		}
		return c, nil
	}
}

// add counts a row as confirmed when enough replicas say that they have it. Of
// two hosts one may be left, which has none.
func (c redisRows) add(ctx context.Context, id int) error {
	if _, err := c.ask(ctx, fmt.Sprintf("SADD written %d", id)); err != nil {
		return err
	}
	info, err := c.ask(ctx, "INFO replication")
	if err != nil {
		return err
	}
	replicas := min(c.acks, strings.Count(info[0], "state=online"))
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
