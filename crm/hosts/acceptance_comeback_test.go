package hosts_test

import (
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/policy"
)

// Link 0 is the cluster's own network here, and link 1 that of the services.
const serviceLink = 1

// lookupUnit starts only if a name can be resolved, as much that connects to a
// database at its start.
const lookupUnit = `[Service]
ExecStartPre=/usr/bin/getent ahostsv4 db.example
ExecStart=/bin/sleep infinity
`

// mountByName resolves the server's name as mount.nfs does, and then mounts a file
// system in memory under the name that was asked for.
const mountByName = `#!/bin/sh
server=${1%%:*}
getent ahostsv4 "$server" >/dev/null || { echo "mount.nfs: Failed to resolve server $server: Name or service not known" >&2; exit 32; }
exec mount -i -t tmpfs "$1" "$2"
`

// leaderAgent can be promoted.
const leaderAgent = `#!/bin/sh
state=/run/leader
case "$1" in
meta-data) cat <<END
<?xml version="1.0"?>
<resource-agent name="leader" version="1.0"><version>1.0</version><longdesc lang="en">Leads</longdesc><shortdesc lang="en">Leads</shortdesc><parameters/>
<actions><action name="start" timeout="20s"/><action name="stop" timeout="20s"/><action name="promote" timeout="20s"/><action name="demote" timeout="20s"/><action name="monitor" timeout="20s" interval="10s"/><action name="meta-data" timeout="5s"/><action name="validate-all" timeout="5s"/></actions></resource-agent>
END
exit 0 ;;
start) crm_master -l reboot -v 10; echo follows >$state ;;
stop) rm -f $state ;;
promote) echo leads >$state ;;
demote) echo follows >$state ;;
monitor) case "$(cat $state 2>/dev/null)" in leads) exit 8 ;; follows) exit 0 ;; *) exit 7 ;; esac ;;
esac
`

const comebackConfig = `
defaults "resource" { migration-threshold = 3 }
group "service" {
  resource "filesystem" "data" {
    device    = "/dev/shared"
    directory = "/srv/www"
    fstype    = "ext4"
    op "monitor" { interval = "20s" }
  }
  resource "vip" "address" {
    ip        = "10.77.1.100/24"
    interface = "eth1"
    op "monitor" { interval = "10s" }
  }
  resource "systemd" "web" {
    unit = "nginx.service"
    op "monitor" { interval = "60s" }
  }
}
resource "filesystem" "files" {
  device    = "files.example:/export"
  directory = "/srv/files"
  fstype    = "nfs"
  op "monitor" { interval = "20s" }
}
resource "systemd" "lookup" {
  unit = "lookup.service"
  op "monitor" { interval = "60s" }
}
resource "ocf:test:leader" "db" {
  op "monitor" { interval = "10s" }
  op "monitor" {
    interval = "9s"
    role     = "Promoted"
  }
  promotable {}
}
`

// comeback is a cluster whose preconditions go away and come back.
type comeback struct {
	*cluster
	names    *nameServer
	subjects []hosts.Subject
	device   uint64
}

func newComeback(t *testing.T) *comeback {
	c := &comeback{subjects: []hosts.Subject{
		{Address: netip.MustParseAddr("10.77.1.100")}, {Mount: "/srv/www"}, {Unit: "nginx.service"}, {Mount: "/srv/files"}, {Unit: "lookup.service"},
	}}
	c.cluster = newClusterOver(t, hosts.Config{Count: 3, Links: 2, WithClient: true, Files: []hosts.File{
		{Path: "/etc/systemd/system/lookup.service", Data: []byte(lookupUnit)},
		{Path: "/usr/sbin/mount.nfs", Mode: 0o755, Data: []byte(mountByName)},
		{Path: "/usr/lib/ocf/resource.d/test/leader", Mode: 0o755, Data: []byte(leaderAgent)},
		{Path: "/srv/files/.keep"},
	}}, 1)
	c.names = serveNames(t, c.lab, serviceLink)
	for _, name := range c.lab.Hosts() {
		if err := c.lab.Install(name, hosts.File{Path: "/etc/resolv.conf", Data: fmt.Appendf(nil, "nameserver %s\noptions timeout:1 attempts:2\n", c.names.at)}); err != nil {
			t.Fatal(err)
		}
	}
	c.seen.Stop()
	c.asked.Stop()
	c.seen = c.lab.Observe(c.subjects...)
	t.Cleanup(c.seen.Stop)
	c.asked = c.lab.ProbeHTTP(netip.MustParseAddrPort("10.77.1.100:80"))
	t.Cleanup(c.asked.Stop)
	c.configure("", comebackConfig)
	c.awaitWell("at first", time.Now())
	return c
}

// well says whether all runs, and nothing is held against any node.
func (c *comeback) well(s *api.Status) bool {
	for _, n := range s.Nodes {
		if len(n.FailCounts) > 0 {
			return false
		}
	}
	leaders := 0
	for _, p := range s.Placement {
		if p.Role == policy.RolePromoted {
			leaders++
		}
	}
	for _, subject := range c.subjects {
		if len(c.seen.Holders(subject)) != 1 {
			return false
		}
	}
	return c.settled(s) && len(s.Blocked) == 0 && len(s.Failures) == 0 && leaders == 1
}

// awaitWell waits until all is as it should be and stays so, and says how long after a
// moment the last service was there.
func (c *comeback) awaitWell(what string, back time.Time) time.Duration {
	c.t.Helper()
	var since time.Time
	s := c.await("all runs by itself "+what, 40*time.Second, func(s *api.Status) bool {
		if !c.well(s) {
			since = time.Time{}
			return false
		}
		if since.IsZero() {
			since = time.Now()
		}
		return time.Since(since) > time.Second
	})
	for _, f := range s.FenceLog {
		c.t.Errorf("%s was fenced %s: %s", f.Target, what, f.Reason)
	}
	took := time.Duration(0)
	for _, span := range c.seen.Spans() {
		if span.Open {
			took = max(took, span.First.Sub(back))
		}
	}
	if _, err := c.asked.AwaitAnswer(c.t.Context(), time.Now()); err != nil {
		c.t.Fatal(err)
	}
	for _, gap := range c.asked.Outages(back.Add(-time.Minute), 100*time.Millisecond) {
		took = max(took, gap.To.Sub(back))
	}
	return took
}

// each does something on some hosts.
func (c *comeback) each(names []string, do func(name string, link int) error) {
	c.t.Helper()
	for _, name := range names {
		if err := do(name, serviceLink); err != nil {
			c.t.Fatal(err)
		}
	}
}

// crm runs a command of the cluster.
func (c *comeback) crm(args ...string) {
	c.t.Helper()
	mustExec(c.t, c.lab, "n1", append([]string{"crm", "-y"}, args...)...)
}

// holder is where the address is.
func (c *comeback) holder() string { return c.awaitHolder(c.subjects[0]) }

// shared removes the disk's name from all hosts, or gives it back.
func (c *comeback) shared(there bool) {
	c.t.Helper()
	for _, name := range c.lab.Hosts() {
		node := c.lab.Path(name, "/dev/shared")
		var st unix.Stat_t
		err := unix.Stat(node, &st)
		if there {
			err = unix.Mknod(node, unix.S_IFBLK|0o660, int(c.device))
		} else if err == nil {
			c.device = st.Rdev
			err = os.Remove(node)
		}
		if err != nil {
			c.t.Fatal(err)
		}
	}
}

// TestComesBackByItself takes away what services need, and gives it back: they are
// there again without a person.
func TestComesBackByItself(t *testing.T) {
	alongside(t)
	c, whole := newComeback(t), t
	minute := 12 * time.Second
	if full() {
		minute = time.Minute
	}
	for _, lack := range []struct {
		name string
		away func(round int) // returns when the precondition is back
	}{
		{"the switch restarts", func(int) {
			c.each(c.lab.Hosts(), func(name string, link int) error { return c.lab.SetPort(name, link, false) })
			c.pass(8 * time.Second)
			c.each(c.lab.Hosts(), func(name string, link int) error { return c.lab.SetPort(name, link, true) })
		}},
		{"the interface is made anew on one node", func(int) { c.renew(c.holder()) }},
		{"the interface is made anew on all nodes", func(int) { c.renew(c.lab.Hosts()...) }},
		{"the name server is away", func(round int) {
			c.crm("resource", "stop", "lookup", "files")
			c.names.leave(round%2 == 0)
			c.crm("--no-wait", "resource", "start", "lookup", "files")
			c.pass(minute)
			c.names.comeBack()
		}},
		{"the disk is away", func(int) {
			c.crm("resource", "stop", "service")
			c.shared(false)
			c.crm("--no-wait", "resource", "start", "service")
			c.pass(5 * time.Second)
			c.shared(true)
		}},
	} {
		t.Run(strings.ReplaceAll(lack.name, " ", "-"), func(t *testing.T) {
			c.t = t
			defer func() { c.t = whole }()
			defer c.explain()
			var took []time.Duration
			for round := range repetitions(2) {
				lack.away(round)
				back := time.Now()
				took = append(took, c.awaitWell("after "+lack.name, back))
				t.Logf("%s: all is there after %s", lack.name, ms(took[round]))
			}
			middle, worst := median(took), slices.Max(took)
			t.Logf("%s, %d times: all is there after %s (median) and %s (worst)", lack.name, len(took), ms(middle), ms(worst))
			if worst > limit(2*time.Second) {
				t.Errorf("all was there only after %v", worst)
			}
			c.neverTwo()
		})
	}
}

// crashing is a service that dies again and again.
const crashing = `
resource "process" "crashing" {
  command = "/bin/sleep 0.3"
  op "monitor" { interval = "10s" }
}
`

// TestCrashLoop: a service that dies again and again gets pauses, and everybody can see that.
func TestCrashLoop(t *testing.T) {
	alongside(t)
	c := newCluster(t, 2)
	c.configure("", crashing)
	for _, name := range c.lab.Hosts() {
		c.await("the pauses are known", 60*time.Second, func(*api.Status) bool {
			return strings.Contains(mustExec(t, c.lab, name, "crm", "status"), "crashing has failed ")
		})
	}
}

// renew deletes hosts' interfaces to the services' network, and makes them anew.
func (c *comeback) renew(names ...string) {
	c.t.Helper()
	c.each(names, c.lab.RemoveInterface)
	c.pass(time.Second)
	c.each(names, c.lab.MakeInterface)
}
