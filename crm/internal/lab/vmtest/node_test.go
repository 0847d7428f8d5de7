package vmtest

import (
	"fmt"
	"strings"
	"testing"
)

// TestNode checks the daemon's assumptions about the page cache and the watchdog driver.
func TestNode(t *testing.T) {
	l := newLab(t)
	l.must("up --vm --nodes 1")
	l.step("a power cut does not undo a backup", func(l testLab) {
		// The long commit interval keeps the journal from hiding a missing sync.
		written := l.shell("n1", "mount -o remount,commit=600 /; echo old >/root/backup; sync; crm -F cluster backup /root/backup >/dev/null 2>&1; cksum </root/backup")
		l.must("kill n1")
		l.must("boot n1")
		l.expect(0, "^"+written+"$", "exec n1 sh -c", "cksum </root/backup")
	})
	l.step("the watchdog outlives the daemon after systemd has used it", func(l testLab) {
		const state = "cat /sys/class/watchdog/watchdog0/state"
		const setTimeout = "busctl set-property org.freedesktop.systemd1 /org/freedesktop/systemd1 org.freedesktop.systemd1.Manager RuntimeWatchdogUSec t "
		becomes := func(want string) {
			l.await("the watchdog is "+want, func() bool { return l.shell("n1", state) == want })
		}
		l.shell("n1", "systemctl start holdfast; "+setTimeout+"60000000")
		becomes("active")
		l.shell("n1", setTimeout+"0")
		becomes("inactive")
		l.must("apply -y", l.file("cluster.hcl", fmt.Sprintf("cluster %q {\n  watchdog { timeout = \"60s\" }\n}\n", l.name)))
		becomes("active")
		// Only the first close after systemd's use could stop the watchdog. Without its program the daemon cannot restart and arm it again.
		l.expect(0, `\Aactive\z`, "exec n1 sh -ec", `pid=$(systemctl show -p MainPID --value holdfast)
			chmod -x /usr/local/bin/crm; kill -KILL $pid; tail --pid $pid -f /dev/null; `+state+`; chmod +x /usr/local/bin/crm`)
		l.await("the daemon is back", func() bool { _, code := l.try("exec n1 crm kv put /daemon back"); return code == 0 })
		// A restarted daemon replays a configuration without the watchdog, between two with it.
		for _, block := range []string{"", `watchdog { timeout = "60s" }`} {
			l.must("apply -y", l.file("cluster.hcl", fmt.Sprintf("cluster %q {\n%s\n}\n", l.name, block)))
		}
		becomes("active")
		l.shell("n1", "systemctl restart holdfast")
		const journal = "journalctl -o cat _PID=$(systemctl show -p MainPID --value holdfast)"
		l.await("the new daemon has joined", func() bool { return strings.Contains(l.shell("n1", journal), "this node is a member") })
		// A daemon that starts slowly also logs that it feeds the watchdog until its log is open.
		if log := l.shell("n1", journal); strings.Count(log, "protection is active on this node: disks") != 1 || strings.Contains(log, "no longer active") {
			l.Errorf("the watchdog should be taken over once, and never released:\n%s", log)
		}
	})
}
