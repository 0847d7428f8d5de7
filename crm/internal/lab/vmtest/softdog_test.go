package vmtest

import (
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/lab"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/vm"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// Emulated machines need more than the default timeout to stop a database.
const softdogDevice = `fence "watchdog" "self" {
  targets       = [n1, n2, n3]
  timeout       = 20
  software      = true
  allow_virtual = true
}
`

// Synchronous replication would hide a second primary, so the lab's writer runs beside the primary on a shared disk.
const writerBesidePrimary = `group "stack" {
  with  = [pg.Promoted]
  after = [pg.promote]
  resource "filesystem" "data" {
    device    = "/dev/shared"
    directory = "/srv/data"
    fstype    = "ext4"
    op "start" { timeout = "100s" }
  }
}
`

const (
	hideWatchdog = `mkdir -p /srv/data /etc/systemd/system/holdfast.service.d
		printf '[Service]\nExecStartPre=-/sbin/rmmod i6300esb\nRestart=no\n' >/etc/systemd/system/holdfast.service.d/softdog.conf
		systemctl daemon-reload; rmmod i6300esb; test ! -e /dev/watchdog`
	signalDaemon = "systemctl kill --kill-whom=main holdfast -s "
	watchdogFile = "cat /sys/class/watchdog/watchdog0/"
)

var trio = []string{"n1", "n2", "n3"}

// softdogLab has three guests without a hardware watchdog or power switch, and a client that writes to PostgreSQL.
type softdogLab struct {
	testLab
	db    database
	whole *testing.T // for failures after which the next step can still run
}

// TestSoftdog runs each fault against the primary, as often as HOLDFAST_ROUNDS says.
func TestSoftdog(t *testing.T) {
	l := softdogLab{newLab(t), databaseLabs["PostgreSQL and MariaDB"][0], t}
	l.setUp()
	step := func(name string, f func(softdogLab)) { l.step(name, func(sub testLab) { f(softdogLab{sub, l.db, t}) }) }
	step("late election", softdogLab.outlastsElection)
	rounds, _ := strconv.Atoi(os.Getenv("HOLDFAST_ROUNDS"))
	for range max(rounds, 1) {
		step("network cut", func(l softdogLab) { l.failOver(0, "cut NODE", "heal") })
		step("frozen daemon", func(l softdogLab) { l.failOver(1, "exec NODE "+signalDaemon+"STOP") })
		step("killed daemon", func(l softdogLab) { l.failOver(1, "exec NODE "+signalDaemon+"KILL") })
		step("power cut", func(l softdogLab) { l.failOver(1, "kill NODE", "boot NODE") })
		step("panic", func(l softdogLab) { l.failOver(1, "panic NODE", "kill NODE", "boot NODE") })
	}
	step("idle node", softdogLab.sparesIdleNode)
	step("pause", softdogLab.pause) // last, because it may corrupt the shared disk
}

func (l softdogLab) setUp() {
	l.must("up --vm --memory 1024 --package postgresql,mariadb-server,redis-server")
	for _, node := range trio {
		l.shell(node, hideWatchdog+"\n"+l.db.prepare+"\nsync")
	}
	l.must("copy", l.file("fence.hcl", softdogDevice), "n1:/root/lab-power.hcl")
	l.must("copy", l.file("stack.hcl", withWriter(writerBesidePrimary, "data")), "n1:/root/stack.hcl")
	l.shell("n1", `crm -y apply lab-power.hcl
		crm new postgres-replica pg.hcl --name pg --var address=10.77.0.100/24 --var read_address=10.77.0.110/24; crm -y --no-wait apply pg.hcl`)
	l.awaitCluster()
	if out, code := l.try("exec n1 crm -y apply stack.hcl"); code == 0 || !strings.Contains(out, "a paused machine") {
		l.Fatalf("a shared disk should require -F: exit code %d:\n%s", code, out)
	}
	l.shell("n1", "crm -y -F --no-wait apply stack.hcl")
	for _, node := range trio {
		l.expect(0, "^Software Watchdog$", "exec "+node+" "+watchdogFile+"identity")
	}
	l.shell(l.awaitWriter(0), l.db.schema)
	l.must("exec client sh -c", `export ip=10.77.0.100 id; touch pg
		for id in $(seq 100000); do timeout 5 sh -c "$0" && echo $id >>pg; sleep 0.5; done >/dev/null 2>&1 &`, l.db.insert)
	l.awaitCommit()
}

// awaitCluster waits until all nodes vote, both replicas stream, and one can take over.
func (l softdogLab) awaitCluster() {
	l.await("the cluster is complete", func() bool {
		s := l.status("n1")
		voters := lists.Filter(s.Cluster.Members, func(m api.Member) bool { return m.Voter && m.State == "up" })
		streaming := 0
		for _, db := range s.Databases {
			for _, instance := range db.Instances {
				if instance.State == "streaming" {
					streaming++
				}
			}
		}
		return len(voters) == 3 && streaming == 2 && len(s.Replication) == 1 && len(s.Replication[0].Replicas) > 0 && len(s.Pending)+len(s.Fencing) == 0
	})
}

func (l softdogLab) confirmed() []string { return strings.Fields(l.shell("client", "cat pg")) }

func (l softdogLab) awaitCommit() {
	before := len(l.confirmed())
	l.await("the database confirms a row", func() bool { return len(l.confirmed()) > before })
}

func (l softdogLab) checkCommits() {
	all := l.confirmed()
	found := strings.Fields(l.shell("client", "ip=10.77.0.100; "+l.db.list))
	if lost := lists.Filter(all, func(id string) bool { return !slices.Contains(found, id) }); len(lost) > 0 {
		l.Fatalf("the database has lost the rows %v", lost)
	}
	l.Logf("the database has all %d confirmed rows", len(all))
}

// expectResets returns a check that the victim has booted so many more times, and no other node has.
func (l softdogLab) expectResets(victim string, resets int) (check func()) {
	boots := func() []int { return lists.Map(trio, func(node string) int { return l.machine(node).Boots }) }
	want := boots()
	want[slices.Index(trio, victim)] += resets
	return func() {
		if got := boots(); !slices.Equal(got, want) {
			l.whole.Errorf("%s: the nodes have booted %v times, want %v", l.Name(), got, want)
		}
	}
}

// interrupt applies a fault to the primary, and waits until another one confirms rows.
func (l softdogLab) interrupt(victim, fault string) (successor string) {
	writers, began := len(l.records().Writers), time.Now()
	l.must(strings.ReplaceAll(fault, "NODE", victim))
	l.await("another writer starts", func() bool { return len(l.records().Writers) > writers })
	l.awaitCommit()
	l.Logf("OUTAGE of %s: %v", victim, time.Since(began).Round(time.Second))
	return l.awaitWriter(writers)
}

func (l softdogLab) failOver(resets int, fault string, repairs ...string) {
	victim := l.primary(l.db)
	defer l.expectResets(victim, resets)()
	successor := l.interrupt(victim, fault)
	if resets == 0 {
		l.expect(1, "", "exec "+victim+" pgrep -x postgres")
	}
	for _, repair := range repairs {
		l.must(strings.ReplaceAll(repair, "NODE", victim))
	}
	l.shell(successor, "crm -y --no-wait node online "+victim) // the third fencing within an hour puts a node into standby
	l.awaitCluster()
	l.checkCommits()
	l.must("records")
}

// outlastsElection freezes the leader's daemon. The others keep their quorum, but wait for that leader for longer than
// their watchdogs would, so they must stop their services without it.
func (l softdogLab) outlastsElection() {
	leader := l.status("n1").Cluster.Leader
	defer l.expectResets(leader, 1)()
	setTimeout := func(from, to string) {
		l.shell("n1", "sed -i 's/"+from+"/"+to+"/' lab-cluster.hcl; crm -y -F apply lab-cluster.hcl")
	}
	setTimeout(lab.EmulatedTimeout, "30s")
	boots := l.machine(leader).Boots
	l.shell(leader, signalDaemon+"STOP")
	l.await("the leader is reset", func() bool { return l.machine(leader).Boots > boots })
	l.awaitCluster()
	l.awaitCommit()
	l.checkCommits()
	l.must("records")
	setTimeout("30s", lab.EmulatedTimeout)
}

// sparesIdleNode kills the daemon of a node in standby, and starts it again after its fencing.
func (l softdogLab) sparesIdleNode() {
	primary := l.primary(l.db)
	idle := trio[(slices.Index(trio, primary)+1)%len(trio)]
	defer l.expectResets(idle, 0)()
	l.shell(primary, "crm -y --no-wait node standby "+idle)
	l.await("the watchdog is suspended", func() bool { return l.shell(idle, watchdogFile+"state") == "inactive" })
	l.shell(idle, signalDaemon+"KILL")
	l.await("the fencing begins", func() bool { return len(l.status(primary).Fencing) > 0 })
	l.await("the fencing ends", func() bool { s := l.status(primary); return s.Cluster.Quorum && len(s.Fencing) == 0 })
	l.shell(idle, "systemctl start holdfast")
	l.shell(primary, "crm -y --no-wait node online "+idle)
	l.awaitCluster()
	l.expect(0, "^active$", "exec "+idle+" "+watchdogFile+"state")
}

// pause shows the documented risk. The guest must end its second copy by itself, and the database must lose nothing.
func (l softdogLab) pause() {
	victim := l.primary(l.db)
	boots := l.machine(victim).Boots
	successor := l.interrupt(victim, "pause NODE")
	l.must("resume", victim)
	l.await("the guest has reset itself or stopped its services", func() bool {
		m := l.machine(victim)
		if m.Boots > boots || m.State != vm.Running {
			return true
		}
		state, _ := l.try("exec " + victim + " " + watchdogFile + "state")
		return state == "inactive"
	})
	l.shell(successor, "crm -y --no-wait node online "+victim)
	l.awaitCluster()
	l.awaitCommit()
	l.checkCommits()
	if now := l.primary(l.db); now != successor {
		l.Errorf("the primary has moved from %s to %s", successor, now)
	}
	report, _ := l.try("records")
	l.Logf("%s was reset %d times\n%s", victim, l.machine(victim).Boots-boots, report)
}
