package hosts_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
)

// lockedJob keeps a pipe open, and so does its child: a daemon without an environment that ignores SIGTERM.
const lockedJob = `#!/bin/sh
mkfifo /run/job.pipe
exec 9<>/run/job.pipe
(trap '' TERM; env -i setsid sleep 3600 &)
exec sleep 3600
`

// TestLockNeverHasTwoHolders hands a lock from host to host, each time by another fault of its holder.
func TestLockNeverHasTwoHolders(t *testing.T) {
	alongside(t)
	c := newCluster(t, 3, hosts.File{Path: "/usr/local/bin/job", Mode: 0o755, Data: []byte(lockedJob)})
	c.configure("")
	c.seen.Stop()
	c.asked.Stop()
	inside := hosts.Subject{Pipe: "/run/job.pipe"}
	c.seen = c.lab.Observe(inside)
	t.Cleanup(c.seen.Stop)

	signal := func(host, unit, name string) {
		mustExec(t, c.lab, host, "systemctl", "kill", "--kill-whom=main", "--signal="+name, unit)
	}
	faults := []struct {
		name, ttl string
		do, undo  func(host, unit string)
	}{
		{"client stopped", "8s", func(h, unit string) { signal(h, unit, "STOP") }, func(h, unit string) { signal(h, unit, "CONT") }},
		{"host cut off", "1m", func(h, _ string) { c.must(c.lab.Cut(h)) }, func(h, _ string) { c.must(c.lab.Heal(h)) }},
		{"host killed", "1m", func(h, _ string) { c.kill(h) }, nil},
		{"daemon frozen", "1m", func(h, _ string) { signal(h, "holdfast", "STOP") }, nil},
		{
			"daemon stopped", "1m", func(h, _ string) { mustExec(t, c.lab, h, "systemctl", "stop", "holdfast") },
			func(h, _ string) { mustExec(t, c.lab, h, "systemctl", "start", "holdfast") },
		},
		{"client and daemon killed", "1m", func(h, unit string) { c.killDaemon(h); signal(h, unit, "KILL") }, nil},
		{"client killed", "1m", func(h, unit string) { signal(h, unit, "KILL") }, nil},
	}
	count := 3
	if full() {
		count = 20
	}
	// queue starts a round's client, of which systemd ends nothing, and waits until it stands in line.
	queue := func(round int) (host, unit string) {
		host, unit = c.lab.Hosts()[round%3], fmt.Sprint("job", round)
		mustExec(t, c.lab, host, "systemd-run", "--unit", unit, "-p", "KillMode=process", "crm", "lock", "--ttl", faults[round%len(faults)].ttl, "job", "--", "job")
		client := c.client(host)
		defer client.Close()
		c.await(host+" stands in line", 20*time.Second, func(*api.Status) bool {
			locks, _ := client.Locks(t.Context())
			return len(locks) == 1 && locks[0].Queue[len(locks[0].Queue)-1].Node == host
		})
		return host, unit
	}
	holds := func(host string) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		_, err := c.seen.Await(ctx, func([]hosts.Span) bool { return slices.Equal(c.seen.Holders(inside), []string{host}) })
		c.must(err)
	}

	c.await("all vote", 40*time.Second, c.whole)
	host, unit := queue(0)
	holds(host)
	for round := range count {
		f := faults[round%len(faults)]
		if round == 1 { // as in an upgrade
			mustExec(t, c.lab, host, "systemctl", "restart", "holdfast")
			c.await(host+" is back", 40*time.Second, c.settled)
		}
		next, nextUnit := queue(round + 1)
		if on := c.seen.Holders(inside); !slices.Equal(on, []string{host}) {
			t.Fatalf("before the fault the command runs on %v, not on %s", on, host)
		}
		began := time.Now()
		f.do(host, unit)
		holds(next)
		t.Logf("%s: the lock went from %s to %s after %s", f.name, host, next, ms(time.Since(began)))
		if f.undo != nil {
			f.undo(host, unit)
		}
		if round+1 < count {
			c.await(host+" is back", time.Minute, c.whole)
		}
		host, unit = next, nextUnit
	}
	if spans := c.seen.Spans(); len(spans) != count+1 {
		t.Errorf("%d commands were seen, not %d", len(spans), count+1)
	}
	c.neverTwo()
}
