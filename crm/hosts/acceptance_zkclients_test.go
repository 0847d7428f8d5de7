package hosts_test

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
)

const (
	cClient     = "/usr/lib/zookeeper/bin/cli_mt"
	curatorPath = zkJar + ":/usr/share/java/curator-client.jar:/usr/share/java/curator-framework.jar:" +
		"/usr/share/java/curator-recipes.jar:/usr/share/java/guava.jar"
)

// talker is a program on a machine, with all that it has printed.
type talker struct {
	machine string
	in      io.Writer
	killed  time.Time

	mu    sync.Mutex
	lines []string
}

func (c *cluster) talkTo(machine string, argv ...string) *talker {
	c.t.Helper()
	cmd, err := c.lab.Command(c.t.Context(), machine, argv...)
	c.must(err)
	in, err := cmd.StdinPipe()
	c.must(err)
	out, err := cmd.StdoutPipe()
	c.must(err)
	cmd.Stderr = cmd.Stdout
	c.must(cmd.Start())
	p := &talker{machine: machine, in: in}
	var reader sync.WaitGroup
	reader.Go(func() {
		for lines := bufio.NewScanner(out); lines.Scan(); {
			p.mu.Lock()
			p.lines = append(p.lines, lines.Text())
			p.mu.Unlock()
		}
		_ = cmd.Wait() // it ends with its machine, or with the test
	})
	c.t.Cleanup(func() {
		reader.Wait()
		if c.t.Failed() {
			c.t.Logf("%s: %s:\n%s", machine, argv, strings.Join(p.lines[max(len(p.lines)-40, 0):], "\n"))
		}
	})
	return p
}

// said returns the lines that have all these parts.
func (p *talker) said(parts ...string) []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(p.lines), func(line string) bool {
		return slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(line, part) })
	})
}

// until waits for something that the cluster's status does not show.
func (c *cluster) until(what string, holds func() bool) {
	c.t.Helper()
	c.await(what, 2*time.Minute, func(*api.Status) bool { return holds() })
}

// TestZooKeeperClients kills the host whose Curator holds both a mutex and an office. Another machine runs a
// Curator too, and zkCli and the C client: these keep their sessions and their watches.
func TestZooKeeperClients(t *testing.T) {
	onlyLong(t)
	needFiles(t, map[string]string{
		zkCli: "zookeeper", cClient: "zookeeper-bin", "/usr/bin/javac": "default-jdk-headless",
		"/usr/share/java/curator-recipes.jar": "libcurator-recipes-java",
	})
	source, err := os.ReadFile("testdata/Contender.java")
	if err != nil {
		t.Fatal(err)
	}
	onHosts(t, 2, func(t *testing.T, count int) {
		clientsGoOn(zkCluster(t, count, []string{zkBlock, `options { fencing-action = "off" }`}, hosts.File{Path: "/Contender.java", Data: source}))
	})
}

func clientsGoOn(c *cluster) {
	ports := strings.Join(c.zkPorts(c.lab.Hosts()...), ",")
	oddPorts := ports // of an even number, the C client tries only every other one
	if len(c.lab.Hosts())%2 == 0 {
		oddPorts += "," + c.zkPorts("n1")[0]
	}
	curators := map[string]*talker{}
	var all []*talker
	start := func(machine, servers string) {
		curators[machine] = c.talkTo(machine, "sh", "-c", fmt.Sprintf("exec java %s -cp %s /Contender.java %s %s", smallJVM, curatorPath, servers, machine))
		all = append(all, curators[machine])
	}
	start(hosts.Client, ports)
	for _, name := range c.lab.Hosts() {
		start(name, zkLocal)
	}
	shells := []zkShell{
		{c.talkTo(hosts.Client, "env", "CLIENT_JVMFLAGS="+smallJVM, zkCli, "-server", ports), "/java", "create -e", "stat -w"},
		{c.talkTo(hosts.Client, cClient, "-h", oddPorts), "/c", "create +e", "wexists"},
	}
	// turns waits until each Curator has had the mutex once more.
	turns := func() {
		for machine, p := range curators {
			had := len(p.said("mutex out"))
			c.until(machine+" has its turn", func() bool { return len(p.said("mutex out")) > had })
		}
	}
	leader := func() (machine string) {
		c.until("one has the office", func() bool {
			for name, p := range curators {
				if lines := p.said("office "); len(lines) > 0 && strings.HasSuffix(lines[len(lines)-1], " in") {
					machine = name
				}
			}
			return machine != ""
		})
		return machine
	}
	announce := func(conn *zk.Conn, victim string) {
		_, err := conn.Set("/victim", []byte(victim), -1)
		c.must(err)
		for machine, p := range curators {
			c.until("the cache of "+machine+" follows", func() bool {
				lines := p.said("cache ")
				return len(lines) > 0 && strings.HasSuffix(lines[len(lines)-1], " "+victim)
			})
		}
	}

	first := c.zkClient("n1", zkLocal)
	_, err := first.Create("/victim", []byte("nobody"), 0, zk.WorldACL(zk.PermAll))
	c.must(err)
	first.Close()
	for round := range rounds() {
		turns()
		victim := leader()
		conn := c.zkClient(c.others(victim)[0], zkLocal)
		announce(conn, victim)
		c.until(victim+" stays inside", func() bool { return len(curators[victim].said("stays")) > 0 })
		for _, s := range shells {
			s.marks(c, conn, 2*round) // it is connected
			s.types(c, s.watch, "/victim")
			s.marks(c, conn, 2*round+1) // it watches
		}
		killed := time.Now()
		c.kill(victim)
		curators[victim].killed = time.Now()
		delete(curators, victim)
		leader()
		turns()
		c.t.Logf("%s killed: another one has the office, and all have had the mutex, after %s", victim, ms(time.Since(killed)))
		c.until("go-zookeeper is back", func() bool { return take(conn, "/go") })
		announce(conn, "nobody")
		for _, s := range shells {
			c.until(s.path+" has kept its watch", func() bool { return s.events() == round+1 })
		}
		conn.Close()
		c.await(victim+" is fenced", time.Minute, func(s *api.Status) bool { return noticedBy(s, hostKilled, killed) })
		c.boot(victim)
		c.await(victim+" is back", 2*time.Minute, func(s *api.Status) bool { return !c.endQuarantine(s) && c.mayFail(s) })
		start(victim, zkLocal)
	}
	conn := c.zkClient("n1", zkLocal)
	for _, s := range shells {
		s.marks(c, conn, 2*rounds())
	}
	for _, p := range all {
		if lost := p.said("connection LOST"); len(lost) > 0 {
			c.t.Errorf("%s: %s", p.machine, lost)
		}
	}
	c.oneAtATime("mutex", all)
	c.oneAtATime("office", all)
}

// zkShell is a client's own shell, with its words for an ephemeral znode and for a watch.
type zkShell struct {
	*talker
	path, create, watch string
}

func (s zkShell) types(c *cluster, command, path string) {
	c.t.Helper()
	_, err := fmt.Fprintln(s.in, command, path)
	c.must(err)
}

// events counts the changes of /victim that the shell has reported.
func (s zkShell) events() int {
	return len(s.said("NodeDataChanged", "/victim")) + len(s.said("CHANGED_EVENT", "/victim"))
}

// marks makes the shell create an ephemeral znode, which must have the same owner as its first one.
func (s zkShell) marks(c *cluster, conn *zk.Conn, number int) {
	c.t.Helper()
	owner := func(number int) int64 {
		if _, stat, err := conn.Get(fmt.Sprint(s.path, number)); err == nil {
			return stat.EphemeralOwner
		}
		return 0
	}
	c.until(s.path+" creates a znode", func() bool {
		s.types(c, s.create, fmt.Sprint(s.path, number)) // it may be connecting
		return owner(number) != 0
	})
	if owner(number) != owner(0) {
		c.t.Fatalf("%s has lost its session", s.path)
	}
}

// oneAtATime checks by this machine's clock that nobody came in while another one was inside and alive.
func (c *cluster) oneAtATime(what string, all []*talker) {
	type stay struct {
		machine  string
		from, to time.Time
	}
	var stays []stay
	now := time.Now().Add(-time.Second) // later lines may not have arrived
	for _, p := range all {
		end := cmp.Or(p.killed, now)
		for _, line := range p.said(" " + what + " ") {
			at, err := time.Parse(time.RFC3339Nano, strings.Fields(line)[0])
			c.must(err)
			if at.After(now) {
				break
			} else if strings.HasSuffix(line, " in") {
				stays = append(stays, stay{p.machine, at, end})
			} else {
				stays[len(stays)-1].to = at
			}
		}
	}
	slices.SortFunc(stays, func(a, b stay) int { return a.from.Compare(b.from) })
	for i, s := range stays[1:] {
		if s.from.Before(stays[i].to) {
			c.t.Errorf("the %s has two holders: %v and %v", what, stays[i], s)
		}
	}
	c.t.Logf("the %s had %d holders", what, len(stays))
}
