package hosts_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
)

const cannotStart finding.Code = "cannot-start"

// nightly is a job that fails for as long as a file is missing.
var nightly = []hosts.File{
	{Path: "/etc/systemd/system/nightly.timer", Data: []byte("[Timer]\nOnCalendar=*:*:0/3\nAccuracySec=1\n")},
	{Path: "/etc/systemd/system/nightly.service", Data: []byte("[Unit]\nPartOf=nightly.timer\n[Service]\nType=oneshot\nExecStart=/bin/test -e /run/mended\n")},
}

// awaitFinding waits until every node has so many findings with a code.
func (c *cluster) awaitFinding(code finding.Code, count int) {
	c.t.Helper()
	c.await(fmt.Sprintf("every node has %d findings %s", count, code), time.Minute, func(*api.Status) bool {
		return !slices.ContainsFunc(c.lab.Hosts(), func(host string) bool {
			client := c.client(host)
			defer client.Close()
			s, err := client.Status(c.t.Context())
			return err != nil || len(slices.DeleteFunc(s.Findings, func(f api.Finding) bool { return f.Code != code })) != count
		})
	})
}

func (c *cluster) awaitOK() {
	c.t.Helper()
	c.await("the health is OK", time.Minute, func(s *api.Status) bool { return c.settled(s) && s.Health == api.OK })
}

// masksUnit masks the service's unit. The status tells of it, the cluster avoids such a node, and starts the
// service without a cleanup when the mask has gone.
func (c *cluster) masksUnit(awaitJudged func()) {
	c.t.Helper()
	active := c.awaitOn(time.Now(), 10*time.Second)
	idle := slices.DeleteFunc(c.lab.Hosts(), func(h string) bool { return h == active })
	mustExec(c.t, c.lab, idle[0], "systemctl", "mask", "nginx.service")
	c.awaitFinding(cannotStart, 1)
	mustExec(c.t, c.lab, active, "crm", "-y", "node", "standby", active)
	if now := c.awaitOn(time.Now(), 30*time.Second, active); now != idle[1] {
		c.t.Errorf("the service went to %s", now)
	}
	mustExec(c.t, c.lab, active, "crm", "-y", "node", "online", active)

	began := time.Now()
	for _, host := range []string{active, idle[1]} {
		mustExec(c.t, c.lab, host, "systemctl", "mask", "nginx.service")
	}
	c.awaitFinding(cannotStart, 3)
	if s := c.await("nothing is under way", time.Minute, c.settled); len(s.Failures) > 0 || c.outage(began) > limit(time.Second) {
		c.t.Errorf("a start was tried, or the service stopped for a mask: %+v, %v", s.Failures, c.outage(began))
	}

	mustExec(c.t, c.lab, idle[1], "systemctl", "kill", "-s", "KILL", "nginx.service")
	awaitJudged()
	began = time.Now()
	for _, host := range c.lab.Hosts() {
		mustExec(c.t, c.lab, host, "systemctl", "unmask", "nginx.service")
	}
	c.awaitOn(began, 30*time.Second) // the retry after a failure on all nodes would take a minute
	c.t.Logf("the service answers %s after the unmasking", ms(time.Since(began)))
	c.awaitFinding(cannotStart, 0)
	mustExec(c.t, c.lab, active, "crm", "resource", "cleanup", "web") // of its death
	c.awaitOK()
}

// failsJob runs a timer whose job fails, and then mends the job.
func (c *cluster) failsJob() {
	c.t.Helper()
	c.configure("", group(), `resource "systemd" "nightly" {
  unit = "nightly.timer"
  op "monitor" { interval = "1s" }
}`)
	c.awaitFinding(health.Degraded, 1)
	if out := mustExec(c.t, c.lab, "n1", "crm", "history"); !strings.Contains(out, "nightly.service, which is triggered by nightly.timer, has failed") {
		c.t.Errorf("the history does not tell of it:\n%s", out)
	}
	for _, host := range c.lab.Hosts() {
		mustExec(c.t, c.lab, host, "touch", "/run/mended")
	}
	c.awaitOK()
}

// TestReadiness: what would spoil a failover stands in the status of every node, and goes when it is mended.
func TestReadiness(t *testing.T) {
	alongside(t)
	c := newCluster(t, 3, nightly...)
	c.configure("", group())
	c.awaitOn(time.Now(), 30*time.Second)
	awaitJudged := c.neverOKWhileDown(c.asked)
	mustExec(t, c.lab, "n1", "crm", "doctor")
	c.awaitOK()
	c.masksUnit(awaitJudged)
	c.failsJob()

	mustExec(t, c.lab, "n1", "crm", "-y", "resource", "stop", "web")
	awaitJudged()
	c.neverTwo()
}
