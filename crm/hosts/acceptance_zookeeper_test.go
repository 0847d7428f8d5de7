package hosts_test

import (
	"io"
	"log"
	"net"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

const (
	zkLocal = "127.0.0.1:2181"
	zkBlock = `coordination {
  zookeeper {
    local = "127.0.0.1:2181"
    port  = 2181
  }
}`
	// smallJVM starts quickly and leaves the processors to the cluster.
	smallJVM = "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Xmx128m"
	zkCli    = "/usr/share/zookeeper/bin/zkCli.sh"
	zkJar    = "/usr/share/java/zookeeper.jar"
)

// needFiles leaves a test out if the hosts lack one of the files, each of which comes with its package.
func needFiles(t *testing.T, files map[string]string) {
	t.Helper()
	for path, from := range files {
		if _, err := os.Stat(hostsRoot() + path); err != nil {
			testenv.Missing(t, "needs %s (package %s)", path, from)
		}
	}
}

// zkCluster is hosts that may fail, and a machine beside them.
func zkCluster(t *testing.T, count int, parts []string, files ...hosts.File) *cluster {
	t.Helper()
	c := newClusterOn(t, hosts.Config{Count: count, Links: 1, WithClient: true, Files: files})
	c.seen.Stop()
	c.asked.Stop()
	c.configure("", parts...)
	c.await("all vote", 40*time.Second, c.mayFail)
	return c
}

// zkPorts are the addresses at which other machines reach these hosts.
func (c *cluster) zkPorts(names ...string) (list []string) {
	for _, name := range names {
		list = append(list, c.lab.Address(name, 0).String()+":2181")
	}
	return list
}

// inOrder makes go-zookeeper try its servers as they are listed.
type inOrder struct {
	servers []string
	tried   int
}

func (*inOrder) Init([]string) error { return nil } // these are shuffled
func (*inOrder) Connected()          {}
func (o *inOrder) Len() int          { return len(o.servers) }

func (o *inOrder) Next() (server string, again bool) {
	o.tried++
	return o.servers[(o.tried-1)%len(o.servers)], o.tried > 1 && (o.tried-1)%len(o.servers) == 0
}

// zkClient connects as a program on that machine does, with a session of 40 s.
func (c *cluster) zkClient(machine string, servers ...string) *zk.Conn {
	c.t.Helper()
	init := c.lab.Init(machine) // the program does not outlive this boot
	dial := func(network, address string, timeout time.Duration) (conn net.Conn, err error) {
		inside := hosts.Inside(init, func() error {
			conn, err = net.DialTimeout(network, address, timeout)
			return err
		})
		return conn, inside
	}
	conn, _, err := zk.Connect(servers, 40*time.Second, zk.WithDialer(dial), zk.WithHostProvider(&inOrder{servers: servers}), zk.WithLogger(log.New(io.Discard, "", 0)))
	c.must(err)
	c.t.Cleanup(conn.Close)
	c.await("a session on "+machine, time.Minute, func(*api.Status) bool { return conn.State() == zk.StateHasSession })
	return conn
}

// take tries to get the simplest lock, an ephemeral znode, and says whether the session has it.
func take(conn *zk.Conn, path string) bool {
	_, _ = conn.Create(path, nil, zk.FlagEphemeral, zk.WorldACL(zk.PermAll)) // its owner tells
	_, stat, err := conn.Get(path)
	return err == nil && stat.EphemeralOwner == conn.SessionID()
}

// TestZooKeeperLocks kills a host to which two holders of locks are connected: in turn the cluster's leader
// and another one. The lock of the host's own program passes on long before its timeout. The program on another
// machine keeps its session and its lock.
func TestZooKeeperLocks(t *testing.T) {
	alongside(t)
	onHosts(t, 2, func(t *testing.T, count int) {
		c := zkCluster(t, count, []string{zkBlock})
		var waits []time.Duration
		for round := range rounds() {
			victim := c.await("all vote", 2*time.Minute, func(s *api.Status) bool { return !c.endQuarantine(s) && c.mayFail(s) }).Cluster.Leader
			if round%2 == 1 {
				victim = c.others(victim)[0]
			}
			waits = append(waits, c.holdersLose(victim))
			t.Logf("%s killed (the cluster's leader: %v): the waiter has the lock after %s", victim, round%2 == 0, ms(waits[round]))
		}
		t.Logf("the lock passes on after %s, at worst %s (%d times)", ms(median(waits)), ms(slices.Max(waits)), len(waits))
		testenv.Within(t, "the lock passes on", median(waits), 8*time.Second)
	})
}

// holdersLose kills their host, and returns how long the waiter has waited since. Fencing boots the host.
func (c *cluster) holdersLose(victim string) time.Duration {
	near, waiter := c.zkClient(victim, zkLocal), c.zkClient(c.others(victim)[0], zkLocal)
	far := c.zkClient(hosts.Client, c.zkPorts(append([]string{victim}, c.others(victim)...)...)...)
	defer near.Close()
	defer waiter.Close()
	defer far.Close()
	if !take(near, "/near") || !take(far, "/far") || far.Server() != c.zkPorts(victim)[0] {
		c.t.Fatalf("the locks are not held through %s", victim)
	}
	_, _, gone, err := waiter.GetW("/near")
	c.must(err)
	session, killed := far.SessionID(), time.Now()
	c.kill(victim)
	select {
	case e := <-gone:
		if e.Type != zk.EventNodeDeleted {
			c.t.Fatalf("the waiter is told %+v", e)
		}
	case <-time.After(time.Minute):
		c.t.Fatal("the waiter is told nothing")
	}
	c.await("the waiter has the lock", time.Minute, func(*api.Status) bool { return take(waiter, "/near") })
	waited := time.Since(killed)
	if take(waiter, "/far") {
		c.t.Fatal("the lock of the other machine has passed on")
	}
	c.await("the other machine goes on", time.Minute, func(*api.Status) bool { return take(far, "/far") })
	if far.SessionID() != session {
		c.t.Error("the other machine has lost its session")
	}
	return waited
}
