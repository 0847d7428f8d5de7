package hosts_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
)

const peersFile = `file "/etc/peers" { content = join(" ", [for n in nodes : n.address]) }`

// prints runs a shell command, and checks its output, which ends with "exit CODE".
func (c *cluster) prints(host, command string, want ...string) string {
	c.t.Helper()
	out := mustExec(c.t, c.lab, host, "sh", "-c", "exec 2>&1; "+command+"; echo exit $?")
	c.t.Logf("%s# %s\n%s", host, command, out)
	for _, text := range want {
		if !strings.Contains(out, text) {
			c.t.Fatalf("the output lacks %q", text)
		}
	}
	return out
}

// editAddress adds or deletes an address of the first interface.
func (c *cluster) editAddress(host, verb, ip string) {
	c.t.Helper()
	mustExec(c.t, c.lab, host, "ip", "address", verb, ip+"/24", "dev", "eth0")
}

// awaitLinks waits until the answering node has so many links to each peer, all of them up, and checks that nobody was fenced.
func (c *cluster) awaitLinks(count int) {
	c.t.Helper()
	s := c.await(fmt.Sprint(count, " links are up"), time.Minute, func(s *api.Status) bool {
		return c.whole(s) && !slices.ContainsFunc(s.Cluster.Members, func(m api.Member) bool {
			return len(m.Addresses) != count || len(m.SpareAddresses) > 0 || slices.ContainsFunc(m.Links, func(l api.Link) bool { return !l.Up })
		})
	})
	if len(s.FenceLog) > 0 {
		c.t.Fatalf("a node was fenced: %+v", s.FenceLog)
	}
}

// Links and addresses change under a client that misses no request. Mistyped addresses change nothing.
func TestAddressesChangeInPlace(t *testing.T) {
	c := newClusterOver(t, hosts.Config{Count: 3, Links: 2}, 1)
	c.configure("\nnetwork \"main\" {}\nnetwork \"back\" {}\n", group(), peersFile, `node "n1" { address = "10.77.0.11" }`)
	active := c.awaitOn(time.Now(), time.Minute)
	c.awaitLinks(1)
	c.prints("n1", "crm status", "links are missing on n1, n2, n3", "--add-link")
	c.prints("n1", "crm doctor", "network-missing", "exit 1")
	client := c.lab.ProbeHTTP(webServer)
	defer client.Stop()

	c.editAddress("n2", "add", "10.77.9.12")
	c.prints("n1", "crm -F -y cluster address n2=10.77.9.12", "address-unreachable", "over TCP", "exit 107")
	c.prints("n1", "crm -F -y cluster address n2=10.77.0.92", "own-address-missing", "exit 107")
	c.prints("n1", "crm -F -y cluster address n2=10.77.0.13", "address-taken", "exit 107")
	c.prints("n1", "crm -F -y cluster address "+active+"=10.77.0.100", "address-taken", "exit 107")
	const addLink = "crm -y cluster address --add-link n1=10.77.1.11 n2=10.77.1.12 n3=10.77.1.13"
	c.prints("n3", "ip rule add from 10.77.1.13 ipproto udp blackhole", "exit 0")
	c.prints("n1", addLink, "address-unreachable", "over UDP", "exit 107")
	c.prints("n3", "ip rule del from 10.77.1.13 ipproto udp blackhole", "exit 0")
	c.awaitLinks(1)

	renumber := func(from, to int, otherLinks string) {
		for i, name := range c.lab.Hosts() {
			next := fmt.Sprint("10.77.0.", to+i)
			c.editAddress(name, "add", next)
			c.prints("n1", "crm -y cluster address "+name+"="+next+strings.ReplaceAll(otherLinks, "N", name[1:]), "exit 0")
			c.editAddress(name, "del", fmt.Sprint("10.77.0.", from+i))
		}
	}
	c.editAddress("n1", "add", "10.77.0.41")
	c.prints("n1", "crm cluster address -n n1=10.77.0.41", "address-still-named", "address-in-template", "exit 0")
	renumber(11, 21, "") // without a second link to fall back on
	c.awaitLinks(1)
	c.prints("n2", addLink, "exit 0")
	c.awaitLinks(2)
	c.prints("n2", "crm status | grep 'links are missing'", "exit 1")
	renumber(21, 31, ",10.77.1.1N")
	c.awaitLinks(2)
	c.prints("n3", "crm -y cluster address --remove-link 0", "exit 0")
	c.awaitLinks(1)
	c.await("the template has the new addresses", time.Minute, func(*api.Status) bool {
		return mustExec(t, c.lab, "n2", "cat", "/etc/peers") == "10.77.1.11 10.77.1.12 10.77.1.13"
	})
	c.prints("n1", "crm history events", "set the addresses n2=10.77.0.22:7413")

	if missed := client.Unanswered(); missed > 0 || len(client.Answers()) == 0 || c.awaitOn(time.Now(), time.Minute) != active {
		t.Errorf("%d requests were missed, or the service has left %s", missed, active)
	}
	t.Logf("%d requests were answered", len(client.Answers()))
	c.neverTwo()
}

// One of two nodes loses its address while it is stopped. Then a witness joins and moves.
func TestAddressesOfAnAbsentNodeAndAWitness(t *testing.T) {
	alongside(t)
	c := newCluster(t, 2)
	c.configure("", group())
	c.awaitLinks(1)
	c.prints("n2", "systemctl stop holdfast", "exit 0")
	c.await("n2 is silent", time.Minute, func(s *api.Status) bool { return nodeOf(s, "n2").Membership != "up" })
	c.editAddress("n2", "del", "10.77.0.12")
	c.editAddress("n2", "add", "10.77.0.22")
	c.editAddress("n1", "add", "10.77.0.21")
	c.prints("n1", "crm cluster address n2=10.77.0.22", "address-untested", "exit 107")
	c.prints("n1", "crm -F cluster address n1=10.77.0.21 n2=10.77.0.22", "exit 0")
	c.editAddress("n1", "del", "10.77.0.11")
	c.prints("n2", "crm cluster renumber n2=10.77.0.22 && systemctl start holdfast", "exit 0")
	c.awaitLinks(1)

	c.prints("n2", "crm cluster token | crm witness join - --force --name w --address 10.77.0.22", "exit 0")
	c.await("the witness votes", time.Minute, func(s *api.Status) bool { return s.Cluster.Voters == 3 })
	c.editAddress("n2", "add", "10.77.0.32")
	c.prints("n1", "crm cluster address w=10.77.0.32", "exit 0")
	c.prints("n2", "crm witness list", "10.77.0.32:7414")
	c.neverTwo()
}

// All machines get other addresses while the cluster is stopped.
func TestAddressesOfAStoppedCluster(t *testing.T) {
	alongside(t)
	t.Run("2", func(t *testing.T) { renumberStopped(t, 2) })
	t.Run("3", func(t *testing.T) { renumberStopped(t, 3) })
}

func renumberStopped(t *testing.T, count int) {
	c := newCluster(t, count)
	c.configure("", group())
	c.awaitOn(time.Now(), time.Minute)
	c.awaitLinks(1)
	c.prints("n1", "crm -y cluster stop --all", "exit 0")
	renumber := "crm cluster renumber"
	for _, name := range c.lab.Hosts() {
		c.awaitDaemonExit(name)
	}
	for _, name := range c.lab.Hosts() {
		c.editAddress(name, "del", "10.77.0.1"+name[1:])
		c.editAddress(name, "add", "10.77.0.2"+name[1:])
		mustExec(t, c.lab, name, "systemctl", "start", "holdfast")
		renumber += " " + name + "=10.77.0.2" + name[1:]
	}
	for _, command := range []string{"crm status", "crm cluster status", "crm doctor"} {
		if out := c.prints("n1", command, "does not have its cluster address 10.77.0.11", "crm cluster renumber"); strings.Contains(out, "from-minority") {
			t.Errorf("%s advises a recovery", command)
		}
	}
	c.prints("n1", renumber, "the daemon is running", "exit 1")
	for _, name := range c.lab.Hosts() {
		mustExec(t, c.lab, name, "systemctl", "stop", "holdfast")
	}
	c.prints("n1", "crm cluster renumber n1=10.77.0.91", "not an address of this machine")
	c.prints("n1", "crm cluster renumber n9=10.77.0.21", "no member")
	c.prints("n1", "crm cluster renumber n1=10.77.0.21 n2=10.77.0.21", "would both have")
	c.prints("n1", "crm cluster renumber n1=10.77.0.21 n2=10.77.0.92", "exit 0") // corrected below
	for _, name := range c.lab.Hosts() {
		c.prints(name, renumber+" && systemctl start holdfast", "exit 0")
	}
	c.awaitOn(time.Now(), time.Minute)
	c.awaitLinks(1)
	c.neverTwo()
}

// Replication follows the nodes to another subnet, and no server restarts.
func TestAddressesOfDatabases(t *testing.T) {
	alongside(t)
	t.Run("postgres", func(t *testing.T) { renumberDatabase(postgresCluster(t, 2, "sync")) })
	t.Run("redis", func(t *testing.T) { renumberDatabase(redisCluster(t, 2, "")) })
	t.Run("mariadb", func(t *testing.T) { renumberDatabase(mariadbCluster(t, 2)) })
}

func renumberDatabase(c *cluster, db *database) {
	c.await("a primary with a replica", 90*time.Second, db.ready)
	servers := func() string {
		return c.promoted(db.resource) + " " + mustExec(c.t, c.lab, "n1", "pgrep", "-ox", db.process) + " " + mustExec(c.t, c.lab, "n2", "pgrep", "-ox", db.process)
	}
	before, writer := servers(), writeRows(c.lab, db.connect)
	c.editAddress("n1", "add", "10.77.5.11")
	c.editAddress("n2", "add", "10.77.5.12")
	c.prints("n1", "crm cluster address n1=10.77.5.11 n2=10.77.5.12", "address-replicates", "exit 107")
	began := time.Now()
	c.prints("n1", "crm -F cluster address n1=10.77.5.11 n2=10.77.5.12", "exit 0")
	c.editAddress("n1", "del", "10.77.0.11")
	c.editAddress("n2", "del", "10.77.0.12")
	removed := time.Now()
	c.await("writes are confirmed without the old addresses", time.Minute, func(s *api.Status) bool { return db.ready(s) && writer.confirmedAfter(removed) > 500 })
	c.awaitLags()
	c.awaitLinks(1)
	pause := writer.outage(began)
	if c.t.Logf("the longest pause between writes was %s", ms(pause)); pause > limit(10*time.Second) {
		c.t.Error("writes waited for a connection between the old addresses")
	}
	if lost, after := writer.lost(c.t), servers(); lost > 0 || after != before {
		c.t.Errorf("%d rows were lost; the primary and the processes were %s, and are %s", lost, before, after)
	}
}

func (w *dbClient) confirmedAfter(since time.Time) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	first, _ := slices.BinarySearchFunc(w.at, since, time.Time.Compare)
	return len(w.at) - first
}
