package hosts_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
)

// TestWrapperUnit: the units are tied as Debian's for PostgreSQL are, and the server ends only by SIGKILL.
// It has a worker that systemd leaves running. A process on the same hosts shows what it inherits, in a log that lasts.
func TestWrapperUnit(t *testing.T) {
	alongside(t)
	c := newCluster(t, 2,
		hosts.File{Path: "/etc/systemd/system/db.service", Data: []byte(
			"[Unit]\nWants=db@main.service\n[Service]\nType=oneshot\nExecStart=/bin/true\nRemainAfterExit=on\n")},
		hosts.File{Path: "/etc/systemd/system/db@.service", Data: []byte(
			"[Unit]\nPartOf=db.service\nBefore=db.service\n[Service]\nExecStart=/bin/sh -c 'setsid -f sleep 12345; exec sleep infinity'\nKillMode=process\nKillSignal=SIGCONT\nTimeoutStopSec=2s\n")})
	c.configure("", "resource \"systemd\" \"db\" {\nunit = \"db\"\nprefers = [n1]\nop \"monitor\" { interval = \"1s\" }\n}", `resource "process" "limits" {
  command = "sh -c 'echo $(ulimit -c) $(ulimit -n) $(umask) $(nice) $(cat /proc/self/oom_score_adj); exec sleep infinity'"
  user    = "nobody"
  prefers = [n1]
}`)
	workers := func(node string) int {
		return len(strings.Fields(mustExec(t, c.lab, node, "sh", "-c", "pgrep -xf 'sleep 12345' || true")))
	}
	on := func(node string) func(*api.Status) bool {
		return func(s *api.Status) bool { return c.settled(s) && holder(s, "db") == node }
	}
	serves := func(node string) bool {
		return strings.TrimSpace(mustExec(t, c.lab, node, "systemctl", "show", "--value", "-p", "MainPID", "db@main")) != "0"
	}
	c.await("it runs", time.Minute, on("n1"))

	mustExec(t, c.lab, "n1", "systemctl", "kill", "-s", "KILL", "db@main")
	c.await("the dead server is noticed and restarted", time.Minute, func(s *api.Status) bool {
		return on("n1")(s) && serves("n1") && slices.ContainsFunc(s.Failures, func(f api.Failure) bool { return strings.Contains(f.Reason, "db@main.service is failed") })
	})

	if n := workers("n1"); n > 1 {
		t.Errorf("%d workers after the restart", n)
	}

	mustExec(t, c.lab, "n1", "crm", "node", "standby", "n1", "-y")
	c.await("it has moved", time.Minute, on("n2"))
	if serves("n1") || workers("n1") > 0 || !serves("n2") {
		t.Error("the server does not run on n2 alone")
	}
	// The nice value is 0, although a test host's systemd may have another. Open files are as in the daemon's unit.
	want := mustExec(t, c.lab, "n1", "systemd-run", "-q", "--pipe", "--property=LimitNOFILE=65536", "sh", "-c", "echo `ulimit -c; ulimit -n; umask; echo 0; cat /proc/self/oom_score_adj`")
	if got := mustExec(t, c.lab, "n1", "cat", "/var/log/holdfast/processes/limits.log"); got != want {
		t.Errorf("a process has %q, and a unit %q", got, want)
	}
}
