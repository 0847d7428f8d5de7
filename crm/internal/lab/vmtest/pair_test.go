package vmtest

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
)

// TestPairSurvivesDisksAndClocks runs the stack on two machines whose disks and clocks misbehave.
func TestPairSurvivesDisksAndClocks(t *testing.T) {
	l := newLab(t)
	l.must("up --vm --nodes 2", stackFile(t))
	l.awaitService(0)
	l.step("ext4 aborts its journal", func(l testLab) { storageLab{testLab: l, mount: "data"}.recoversDeadFileSystem("/srv/data") })
	l.step("the shared disk hangs for a while", func(l testLab) {
		writers := len(l.records().Writers)
		l.must("disk hangs", l.awaitWriter(0))
		l.awaitStatus("n2", "/dev/shared does not respond")
		l.must("disk works")
		l.await("the warning is gone", func() bool {
			s := l.status("n2")
			return s.Cluster.Quorum && !strings.Contains(strings.Join(s.Reasons, "\n"), "does not respond")
		})
		if len(l.records().Writers) != writers {
			l.Error("the service was restarted")
		}
	})
	l.step("one clock is a day ahead", func(l testLab) {
		l.must("clock n1 --offset 24h")
		l.shell("n1", "crm -y node standby n2")
		l.awaitStatus("n2", "n1: its clock differs")
		l.must("clock n1 --offset 0")
		l.shell("n2", "crm -y node online n2; crm fence test n1")
		daemon := api.NewClient(l.machine("n2").DaemonSocket)
		defer daemon.Close()
		events, err := daemon.History(l.Context(), api.HistoryQuery{Since: time.Now().Add(time.Minute)})
		if err != nil || len(events) > 0 {
			l.Errorf("events of the future: %v, %v", events, err)
		}
	})
	l.step("the last node starts alone, and leaves its peer off", func(l testLab) {
		writers, boots := len(l.records().Writers), l.machine("n2").Boots
		l.shell("n2", "systemctl stop holdfast")
		l.shell("n1", "systemctl stop holdfast; sync")
		l.must("snapshot n1")
		l.must("kill n1 n2")
		l.must("boot n1")
		if l.awaitWriter(writers); l.machine("n2").Boots != boots {
			l.Error("n2 was switched on")
		}
		l.must("boot n2")
		l.awaitService(writers)
		l.shell("n2", "crm kv put /after the-snapshot")
	})
	l.step("the active node is reverted to that snapshot", func(l testLab) {
		writers := len(l.records().Writers)
		l.revert("n1")
		l.awaitService(writers)
		l.expect(0, "the-snapshot", "exec n1 crm kv get /after")
	})
	l.step("it is reverted again, and its network is a minute late", func(l testLab) {
		l.shell("n1", "systemctl stop holdfast")
		l.await("n2 serves", func() bool { return l.awaitWriter(0) == "n2" }) // n1 may have booted before it was missed
		writers := len(l.records().Writers)
		l.must("cut n1")
		l.must("revert n1")
		l.awaitStatus("n1", "n2 may have continued without this node")
		waiting := time.Now()
		l.await("the minute is over", func() bool { return time.Since(waiting) > time.Minute })
		l.must("heal")
		if active := l.awaitService(0); active != "n2" || len(l.records().Writers) != writers {
			l.Error("the service on n2 was interrupted")
		}
		l.expect(0, "the-snapshot", "exec n1 crm kv get /after")
	})
	l.step("/var is full on both nodes, and the power fails", func(l testLab) {
		writers := len(l.records().Writers)
		for _, node := range []string{"n1", "n2"} {
			l.shell(node, `for size in 1T 1M; do fallocate -l $size /var/full$size || sync; done; cat /dev/zero >/var/full || sync`)
		}
		l.must("kill n1 n2")
		l.must("boot")
		active := l.awaitService(writers)
		l.awaitStatus(active, "is full: failovers use reserved space")
		if out, code := l.try("exec " + active + " crm kv put /more data"); code == 0 || !strings.Contains(out, "the disk is full") {
			l.Errorf("a write to the store: exit code %d, %s", code, out)
		}
		writers = len(l.records().Writers)
		l.must("kill", active)
		l.awaitService(writers)
		l.shell("n1", "rm /var/full*")
		l.shell("n2", "rm /var/full*")
		l.await("the store accepts writes", func() bool { _, code := l.try("exec n1 crm kv put /more data"); return code == 0 })
	})
}

// awaitStatus waits for a finding in a node's status.
func (l testLab) awaitStatus(node, text string) {
	l.Helper()
	l.await(node+" reports: "+text, func() bool { return strings.Contains(strings.Join(l.status(node).Reasons, "\n"), text) })
}

// revert restores the disks of a member. The other nodes miss it, and may fence it before that boot is over.
func (l testLab) revert(node string) {
	l.Helper()
	if out, code := l.try("revert", node); code != 0 && !strings.Contains(out, "it was fenced") {
		l.Fatal(out)
	}
}
