package hosts_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/testenv"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// releases are those that clusters are upgraded from, with their log formats.
var releases = map[string]uint64{"284fcca": firstFormat, "3235d6a7": 8, "7001a8f5": storeFormat, "3ff819b6": ticketFormat}

const (
	firstFormat  = 7
	storeFormat  = 9  // adds the store, jobs, files and secrets
	ticketFormat = 10 // adds tickets, sites, store users, and the agents mysql and redis
)

// The steps of docs/upgrading.md for one node.
const (
	intoPlace    = "/usr/local/bin/crm.next && mv /usr/local/bin/crm.next /usr/local/bin/crm"
	upgradeSteps = "install -m 755 /opt/crm-new " + intoPlace + " && systemctl kill --kill-who=main --signal=KILL holdfast"
	goBackSteps  = "install -m 755 /opt/crm-old " + intoPlace + " && systemctl restart holdfast && rm -rf /run/holdfast/started"
)

// workers run on every node, so that each daemon that is replaced has a process to adopt.
const workers = `clone "workers" {
  resource "process" "worker" {
    command = "/bin/sleep 86400"
    op "monitor" { interval = "5s" }
  }
}`

// TestUpgrade takes a cluster from each release to this program, node by node, while a
// client uses the service. The mixed cluster has to work under a leader of either version.
func TestUpgrade(t *testing.T) {
	alongside(t)
	for release, format := range releases {
		t.Run(release, func(t *testing.T) { testUpgrade(t, release, format) })
	}
}

func testUpgrade(t *testing.T, release string, releaseFormat uint64) {
	alongside(t)
	old := releasedProgram(t, release)
	current, err := program()
	if err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	c := newCluster(t, 3,
		hosts.File{Path: "/usr/local/bin/crm", Mode: 0o755, From: old},
		hosts.File{Path: "/opt/crm-old", Mode: 0o755, From: old},
		hosts.File{Path: "/opt/crm-new", Mode: 0o755, From: current},
	)
	blocks, checkData := []string{group(), workers}, c.refusesStore
	c.configure("", blocks...)
	c.awaitOn(began, 30*time.Second)
	if releaseFormat >= storeFormat {
		blocks = append(blocks, dataBlocks)
		checkData = c.writeReleasedData(blocks).check
	}
	if releaseFormat >= ticketFormat {
		blocks = append(blocks, ticketBlocks)
		checkStore, checkRecords := checkData, c.writeReleasedRecords(blocks)
		checkData = func(host string) { checkStore(host); checkRecords(host) }
	}

	t.Log("the leader is upgraded, and goes back")
	leader := c.await("all vote", 40*time.Second, c.whole).Cluster.Leader
	upgradeAndGoBack := func() {
		c.replaceDaemon(leader, upgradeSteps, releaseFormat)
		c.replaceDaemon(leader, goBackSteps, releaseFormat)
	}
	if releaseFormat >= storeFormat {
		c.keepsRunAndSession(leader, upgradeAndGoBack)
		checkData(leader)
	} else {
		upgradeAndGoBack()
	}

	last := c.await("all vote", 40*time.Second, c.whole).Cluster.Leader
	others := slices.DeleteFunc(c.lab.Hosts(), func(name string) bool { return name == last })
	first, second := others[0], others[1]

	t.Log("an old leader")
	c.moveAndCompare(first)
	c.replaceDaemon(first, upgradeSteps, releaseFormat)
	c.wantLeader(last)
	checkData(first)
	c.addAndRemove(last, first, blocks)
	c.failOver(first)
	c.moveAndCompare(second)
	c.replaceDaemon(second, upgradeSteps, releaseFormat)

	t.Log("a new leader")
	c.moveAndCompare(last)
	c.failOver(last)
	c.wantLeader(first, second)
	checkData(first)
	c.addAndRemove(first, last, blocks)
	c.moveAndCompare(last)
	c.moveAndCompare(first)

	t.Log("one node goes back")
	c.replaceDaemon(first, goBackSteps, releaseFormat)
	c.moveAndCompare(last)

	t.Log("all are upgraded")
	c.replaceDaemon(first, upgradeSteps, releaseFormat)
	c.replaceDaemon(last, upgradeSteps, core.Format)
	c.addAndRemove(last, first, blocks)
	c.moveAndCompare(second)
	if audit := c.equalStates().Audit; (audit[0].Action != "") != (releaseFormat >= storeFormat) || audit[len(audit)-1].Action == "" {
		t.Errorf("only the records of the new format have typed fields; these are %+v", audit)
	}
	if releaseFormat >= storeFormat {
		checkData(last)
	} else {
		c.configureOn(first, "", group(), workers, storeBlock)
	}
	mustExec(t, c.lab, first, "crm", "kv", "put", "colour", "blue")
	if got := mustExec(t, c.lab, last, "crm", "kv", "get", "colour"); got != "blue" {
		t.Errorf("the store has %q", got)
	}
	c.neverTwo()
	t.Logf("took %v without the builds", time.Since(began).Round(time.Second))
}

const storeBlock = `coordination { listen = ["127.0.0.1:2379"] }`

// refusesStore asks an upgraded host while another one knows no store.
func (c *cluster) refusesStore(host string) {
	c.t.Helper()
	_, write := c.lab.Exec(c.t.Context(), host, "crm", "kv", "put", "colour", "red")
	for what, err := range map[string]error{"the block": c.commit(host, "", group(), workers, storeBlock), "a write": write} {
		if err == nil || !strings.Contains(err.Error(), "upgrade the others") {
			c.t.Errorf("%s gets %v", what, err)
		}
	}
}

// releasedProgram returns the binary of a release from the cache that packaging/build-releases fills.
func releasedProgram(t testing.TB, release string) string {
	if testing.Short() {
		t.Skip("left out: boots hosts (-short)")
	}
	cache, err := os.UserCacheDir()
	path := filepath.Join(cache, "holdfast/releases", release, "crm")
	if err == nil {
		_, err = os.Stat(path)
	}
	if err != nil {
		testenv.Missing(t, "needs release %s (run packaging/build-releases): %v", release, err)
	}
	return path
}

// replaceDaemon runs the steps on a host, and expects the log to have a format afterwards.
func (c *cluster) replaceDaemon(host, steps string, format uint64) {
	c.t.Helper()
	c.await("all vote", 40*time.Second, c.whole)
	was := c.equalStates().Nodes[host].Incarnation
	c.untouched("replacing the daemon of "+host, func() {
		mustExec(c.t, c.lab, host, "sh", "-c", steps)
		c.await("the next daemon has joined, and the log has the expected format", 30*time.Second, func(s *api.Status) bool {
			joined := slices.ContainsFunc(s.Nodes, func(n api.Node) bool { return n.Name == host && n.Incarnation > was })
			return joined && c.whole(s) && c.logFormat() == format
		})
	})
}

// logFormat asks every host, because the first release does not report the format.
func (c *cluster) logFormat() uint64 {
	format := uint64(firstFormat)
	for _, host := range c.lab.Hosts() {
		client := c.client(host)
		if answer, err := client.Cluster(c.t.Context()); err == nil {
			format = max(format, answer.Format)
		}
		client.Close()
	}
	return format
}

// addAndRemove adds a resource through one host and removes it through another.
func (c *cluster) addAndRemove(adds, removes string, blocks []string) {
	c.t.Helper()
	holders := func() (count int) {
		c.equalStates()
		for _, host := range c.lab.Hosts() {
			count += strings.Count(mustExec(c.t, c.lab, host, "ip", "-o", "address"), "10.77.0.101/")
		}
		return count
	}
	c.untouched("adding and removing a resource", func() {
		c.configureOn(adds, "", strings.Join(blocks, "\n"), `resource "vip" "extra" { ip = "10.77.0.101/24" }`)
		added := holders()
		c.configureOn(removes, "", blocks...)
		if left := holders(); added != 1 || left != 0 {
			c.t.Fatalf("%d hosts had the added address, and %d after its removal", added, left)
		}
	})
}

// untouched checks that a change stops, starts and fences nothing of what runs, and that the client misses no answer.
func (c *cluster) untouched(what string, change func()) {
	c.t.Helper()
	running := func() map[string]any {
		s := c.equalStates()
		facts := map[string]any{"fencings": len(s.FenceLog), "observed starts": len(c.seen.Spans())}
		for host, n := range s.Nodes {
			facts[host+" failures"] = len(n.Failures)
			facts[host+" processes"] = mustExec(c.t, c.lab, host, "pgrep", "-x", "nginx|sleep")
			for _, name := range []string{"data", "address", "web"} {
				facts[host+" "+name], _ = n.History[name].LastRecord(name)
			}
		}
		return facts
	}
	missed := c.missed()
	before, began := running(), time.Now()
	change()
	if diff := cmp.Diff(before, running()); diff != "" {
		c.t.Fatalf("%s touched the services:\n%s", what, diff)
	}
	c.awaitOn(began, 10*time.Second)
	if missed = c.missed() - missed; missed > 0 {
		c.t.Errorf("%s: the client missed %d answers", what, missed)
	}
	c.t.Logf("%s: the longest pause between answers was %s", what, ms(c.outage(began)))
}

// missed counts the client's questions without an answer, once those that are open now have ended.
func (c *cluster) missed() int {
	c.t.Helper()
	c.awaitOn(time.Now().Add(hosts.AnswerLimit), 10*time.Second)
	return c.asked.Unanswered()
}

// moveAndCompare moves the service to a host, with that host's own program, and compares the states.
func (c *cluster) moveAndCompare(host string) {
	c.t.Helper()
	if from := c.awaitOn(time.Now(), 20*time.Second); from != host {
		mustExec(c.t, c.lab, host, "crm", "-y", "resource", "move", "service", host)
		if on := c.awaitOn(time.Now(), 20*time.Second, from); on != host {
			c.t.Fatalf("the service was moved to %s and is on %s", host, on)
		}
	}
	c.equalStates()
}

// failOver kills the host that runs the service, and waits until it is a member again.
func (c *cluster) failOver(host string) {
	c.t.Helper()
	killed := time.Now()
	if err := c.lab.Kill(host); err != nil {
		c.t.Fatal(err)
	}
	c.awaitOn(killed, 30*time.Second, host)
	c.fencedFirst(host, killed)
	c.await(host+" is back", 40*time.Second, c.settled)
	c.equalStates()
}

func (c *cluster) wantLeader(among ...string) {
	c.t.Helper()
	if leader := c.await("all is quiet", 20*time.Second, c.settled).Cluster.Leader; !slices.Contains(among, leader) {
		c.t.Fatalf("%s leads, want one of %v", leader, among)
	}
}

// equalStates waits until the cluster is quiet and all nodes have applied the same entries,
// and checks that they have the same state.
func (c *cluster) equalStates() *state.State {
	c.t.Helper()
	var common *state.State
	c.await("all is quiet, and all nodes are at one index", 30*time.Second, func(status *api.Status) bool {
		for i, host := range c.lab.Hosts() {
			client := c.client(host)
			s, err := client.State(c.t.Context())
			client.Close()
			if err != nil || s.Index != status.Index {
				return false
			}
			if i == 0 {
				common = s
			} else if diff := cmp.Diff(common, s); diff != "" {
				c.t.Fatalf("at index %d the state of %s differs from that of n1:\n%s", s.Index, host, diff)
			}
		}
		return c.settled(status)
	})
	return common
}
