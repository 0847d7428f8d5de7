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
func TestWrapperUnit(t *testing.T) {
	alongside(t)
	c := newCluster(t, 2,
		hosts.File{Path: "/etc/systemd/system/db.service", Data: []byte(
			"[Unit]\nWants=db@main.service\n[Service]\nType=oneshot\nExecStart=/bin/true\nRemainAfterExit=on\n")},
		hosts.File{Path: "/etc/systemd/system/db@.service", Data: []byte(
			"[Unit]\nPartOf=db.service\nBefore=db.service\n[Service]\nExecStart=/bin/sleep infinity\nKillSignal=SIGCONT\nTimeoutStopSec=2s\n")})
	c.configure("", "resource \"systemd\" \"db\" {\nunit = \"db\"\nprefers = [n1]\nop \"monitor\" { interval = \"1s\" }\n}")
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

	mustExec(t, c.lab, "n1", "crm", "node", "standby", "n1", "-y")
	c.await("it has moved", time.Minute, on("n2"))
	if serves("n1") || !serves("n2") {
		t.Error("the server does not run on n2 alone")
	}
}
