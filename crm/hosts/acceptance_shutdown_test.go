package hosts_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
)

// TestShutdown is about machines that somebody shuts down without moving the services
// away first. systemd ends the message bus at the same moment as our daemon, which has
// yet to stop a unit by then. The services go on elsewhere, and nobody is fenced. That
// also holds just after an upgrade, when the new daemon has not joined yet.
func TestShutdown(t *testing.T) {
	alongside(t)
	c := newCluster(t, 3)
	c.configure("", group())
	for range repetitions(1) {
		for _, verb := range []string{"reboot", "poweroff", "restart holdfast; systemctl reboot"} {
			c.shutDown(verb)
		}
	}
	c.neverTwo()
}

// shutDown ends the host with the service in good order, and has it back afterwards.
func (c *cluster) shutDown(verb string) {
	c.t.Helper()
	before := c.await("all vote before a "+verb, time.Minute, c.whole)
	active := c.awaitOn(time.Now(), 30*time.Second)
	began := time.Now()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	_, _ = c.lab.Exec(ctx, active, "sh", "-c", "systemctl "+verb) // its answer may end with the host
	next := c.awaitOn(began, time.Minute, active)
	if verb == "poweroff" {
		c.await(active+" is off", time.Minute, func(*api.Status) bool { return !c.lab.On(active) })
		c.boot(active)
	}
	s := c.await(active+" is back", time.Minute, func(s *api.Status) bool {
		return nodeOf(s, active).Boot != nodeOf(before, active).Boot && c.settled(s)
	})
	for _, f := range s.FenceLog {
		if f.Begun.After(began) {
			c.t.Errorf("%s of %s, and %s was fenced: %s", verb, active, f.Target, f.Reason)
		}
	}
	c.t.Logf("%s of %s: %s answers after %s", verb, active, next, ms(c.outage(began)))
}

// A node fails during a stop of the cluster. If it booted, it could start the services again.
func TestANodeFencedDuringAClusterStopStaysOff(t *testing.T) {
	alongside(t)
	t.Run("2", func(t *testing.T) { failDuringClusterStop(t, 2) })
	t.Run("3", func(t *testing.T) { failDuringClusterStop(t, 3) })
}

func failDuringClusterStop(t *testing.T, count int) {
	c := newCluster(t, count, hosts.File{Path: "/etc/systemd/system/slow.service", Data: []byte("[Service]\nExecStart=/bin/sleep infinity\nExecStop=/bin/sleep 60\n")})
	c.configure("", `resource "systemd" "slow" {
  unit    = "slow.service"
  prefers = { n1 = 50 }
}`)
	unitIs := func(state string) func(*api.Status) bool {
		return func(*api.Status) bool {
			return mustExec(t, c.lab, "n1", "systemctl", "show", "-P", "ActiveState", "slow") == state
		}
	}
	c.await("the unit runs", time.Minute, unitIs("active"))
	c.await("all vote", time.Minute, func(s *api.Status) bool { return c.whole(s) && (count > 2 || c.readyToTakeOver(s)) })
	mustExec(t, c.lab, "n2", "systemd-run", "crm", "-y", "cluster", "stop", "--all")
	c.await("the unit stops", time.Minute, unitIs("deactivating"))
	if err := c.lab.Kill("n1"); err != nil {
		t.Fatal(err)
	}
	survivors := c.lab.Hosts()[1:]
	for _, name := range survivors {
		c.awaitDaemonExit(name)
	}
	if c.lab.On("n1") {
		t.Fatal("n1 was switched on during the stop")
	}
	for _, name := range survivors {
		if log := mustExec(t, c.lab, name, "journalctl", "-u", "holdfast"); strings.Contains(log, "quorum is calculated without it") {
			t.Errorf("%s has suspended a vote, so not every majority can start the cluster", name)
		}
		mustExec(t, c.lab, name, "systemctl", "start", "holdfast")
	}
	c.await("the cluster switches n1 on", time.Minute, func(s *api.Status) bool { return c.lab.On("n1") && nodeOf(s, "n1").Online })
}

func (c *cluster) awaitDaemonExit(name string) {
	c.t.Helper()
	mustExec(c.t, c.lab, name, "sh", "-c", `pid=$(systemctl show -P MainPID holdfast); [ $pid = 0 ] || tail -s 0.1 --pid $pid -f /dev/null`)
}
