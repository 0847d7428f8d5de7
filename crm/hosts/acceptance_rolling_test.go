package hosts_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
)

// TestRollingRestart restarts a clone behind a virtual server while a client asks every 10 ms.
//
// The test runs alone, because on a starved machine a request can exceed the probe's limit.
func TestRollingRestart(t *testing.T) {
	c := newClusterOn(t, hosts.Config{Count: 3, Links: 1, WithClient: true, Files: []hosts.File{
		{Path: "/etc/nginx/naming.conf", Data: []byte(namingNginx)},
		{Path: "/usr/local/bin/note-alert", Mode: 0o755, Data: []byte("#!/bin/sh\n")},
	}})
	c.must(hosts.Inside(c.lab.Init("n1"), func() error { return os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0) }))
	c.asked.Stop()
	c.configure("", fmt.Sprintf(balanced, `"tcp:80"`))
	c.await("both servers are good", time.Minute, c.rotation("n2 n3"))
	client := c.lab.ProbeHTTP(webServer)
	defer client.Stop()
	_, err := client.AwaitAnswer(t.Context(), time.Now())
	c.must(err)
	server := func() string { return mustExec(t, c.lab, "n3", "cat", "/run/naming.pid") }
	before, missed := server(), client.Unanswered()
	for range repetitions(1) {
		t.Log(mustExec(t, c.lab, "n1", "crm", "resource", "restart", "app", "--rolling"))
	}
	missed = client.Unanswered() - missed
	t.Logf("%d requests were answered, %d failed", len(client.Answers()), missed)
	if server() == before || missed > 0 {
		t.Errorf("the server's process was %s and is %s; %d requests failed", before, server(), missed)
	}
	client.Stop()

	c.hold(10) // these keep the first drain from ending
	mustExec(t, c.lab, "n1", "sh", "-c", `mkfifo /run/lines; crm resource restart app --rolling --drain 1h >/run/lines &
		while read line; do case $line in waiting*connection*) kill $!;; esac; done </run/lines; ! wait $!`)
	if s := c.await("the drain has ended with the command", time.Minute, c.rotation("n2 n3")); len(s.Manual) > 0 {
		t.Errorf("left behind: %v", s.Manual)
	}
}

// TestClusterStop: machines that were stopped together are not fenced, whichever boots late.
func TestClusterStop(t *testing.T) {
	alongside(t)
	for _, count := range []int{3, 2} {
		t.Run(fmt.Sprint(count), func(t *testing.T) {
			c := newCluster(t, count)
			c.configure("", group(), `options { dc-deadtime = "1s" }`)
			for range repetitions(1) {
				c.await("all vote", time.Minute, c.whole)
				late := c.awaitOn(time.Now(), time.Minute)
				c.stopAll()
				for _, name := range c.lab.Hosts() {
					if name != late {
						c.boot(name)
					}
				}
				if count > 2 { // the service has not waited for its former node
					c.awaitOn(time.Now(), time.Minute, late)
				}
				c.boot(late)
				c.awaitOn(time.Now(), time.Minute)
			}
			c.nobodyFenced()
			c.neverTwo()
		})
	}
}

// stopAll stops the cluster, waits until its daemons have ended, and cuts the power.
func (c *cluster) stopAll() {
	c.t.Helper()
	began := time.Now()
	out := mustExec(c.t, c.lab, "n2", "crm", "-y", "cluster", "stop", "--all")
	c.t.Logf("%s after %s", out, ms(time.Since(began)))
	for _, name := range c.lab.Hosts() {
		c.awaitDaemonExit(name)
	}
	c.t.Logf("all daemons have ended after %s", ms(time.Since(began)))
	c.onAll(c.lab.Kill)
}

func (c *cluster) nobodyFenced() {
	c.t.Helper()
	for _, f := range c.await("all are back", time.Minute, c.settled).FenceLog {
		c.t.Errorf("%s was fenced: %s", f.Target, f.Reason)
	}
}

// TestPostgresRestarts takes a synchronous database through a rolling restart and a stop of the cluster.
func TestPostgresRestarts(t *testing.T) {
	if !full() {
		t.Skip("left out: needs HOLDFAST_ACCEPTANCE=full")
	}
	c, db := postgresCluster(t, 3, "sync")
	c.seen.Stop()
	c.asked.Stop()
	c.await("a primary with replicas", 90*time.Second, db.ready)
	w := writeRows(c.lab, db.connect)
	defer w.stop()
	writes := func(*api.Status) bool { return w.outage(time.Now().Add(-200*time.Millisecond)) < 150*time.Millisecond }
	c.await("the client writes", time.Minute, writes)
	began := time.Now()
	t.Log(mustExec(t, c.lab, "n1", "sh", "-c", "crm -y resource restart db --rolling 2>&1"))
	t.Logf("no row for %s", ms(w.outage(began)))
	c.await("all replicate again", 90*time.Second, db.ready)
	late := c.promoted("db")
	c.stopAll()
	for name := range strings.FieldsSeq(strings.Replace("n1 n2 n3", late, "", 1)) {
		c.boot(name)
	}
	c.await("a replica has taken over", 90*time.Second, writes)
	c.boot(late)
	c.await("the former primary follows", 90*time.Second, db.ready)
	c.nobodyFenced()
	if w.lost(t) > 0 {
		t.Error("confirmed rows are lost")
	}
}
