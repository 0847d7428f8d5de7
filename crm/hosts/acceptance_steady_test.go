package hosts_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
)

// TestNoFalseFencing keeps a cluster with the shortest failure timeout under every strain that leaves its
// machines running. No node may be lost, and the service has to stay where it is.
func TestNoFalseFencing(t *testing.T) {
	onlyInAFullRun(t)
	during := 30 * time.Minute
	if minutes, err := strconv.Atoi(os.Getenv("HOLDFAST_ROUNDS")); err == nil {
		during = time.Duration(minutes) * time.Minute
	}
	const quick, store = `failure-timeout = "200ms"`, "coordination {\n listen = [%q]\n}"
	c := newCluster(t, 3)
	ctx, stop := context.WithCancel(t.Context())
	apps := &applications{c: c}
	defer apps.work.Wait()
	defer stop()
	var disks []*os.File
	for _, host := range c.lab.Hosts() {
		disks = append(disks, c.moveStateToADisk(host))
	}
	c.configure(quick, group(), fmt.Sprintf(store, storeAddress))
	apps.fill(ctx)
	active := c.awaitOn(time.Now(), time.Minute)
	c.seen.Stop() // while thousands of addresses come and go, the kernel's list of them misses some
	c.seen = c.lab.Observe(onMount)
	t.Cleanup(c.seen.Stop)
	apps.run(ctx)
	for _, disk := range disks {
		apps.repeat(ctx, func(context.Context) error { return stall(disk) })
	}
	for range runtime.NumCPU() {
		apps.repeat(ctx, func(ctx context.Context) error {
			return exec.CommandContext(ctx, "sh", "-c", "while :; do :; done").Run()
		})
	}
	applies := 0
	apps.repeat(ctx, func(ctx context.Context) error {
		host := c.lab.Hosts()[rand.N(3)]
		file := hosts.File{Path: "/root/addresses.hcl", Data: []byte(addresses(2000 * ((applies + 1) % 2)))}
		err := c.lab.Install(host, file)
		if err == nil {
			_, err = c.lab.Exec(ctx, host, "crm", "-y", "-F", "--no-wait", "apply", file.Path)
		}
		if err == nil {
			applies++
			select {
			case <-time.After(time.Minute):
			case <-ctx.Done():
			}
		}
		return err
	})

	began, measured, hiccups := time.Now(), apps.meter(), 0
	for ; time.Since(began) < during; hiccups++ {
		host := c.lab.Hosts()[rand.N(3)]
		if hiccups%2 == 0 {
			c.freeze(host, rand.N(3*time.Second))
		} else {
			c.killDaemon(host)
		}
		c.pass(5 * time.Second)
		for _, m := range c.awaitMembers(host) {
			if m.Boot != 1 || m.State == "lost" {
				t.Fatalf("after %v and %d pauses and kills: %+v", time.Since(began), hiccups, m)
			}
		}
	}
	_, load := measured()
	stop()
	apps.work.Wait()
	t.Logf("%v with %d pauses and kills, %d applies, and %s", time.Since(began).Round(time.Second), hiccups, applies, load)
	for _, m := range c.awaitMembers("n1") {
		t.Logf("%s: its machine was silent for at most %d ms, its daemon for %d ms", m.Name, m.SilentMS, m.DaemonSilentMS)
	}
	for _, host := range c.lab.Hosts() {
		if lines := mustExec(t, c.lab, host, "sh", "-c", "journalctl -u holdfast | grep -e 'node lost' -e 'fencing begins' -e 'no quorum: applying' -e 'order stop address' || true"); lines != "" {
			t.Errorf("%s:\n%s", host, lines)
		}
	}
	if spans := c.spans(active, onMount); len(spans) != 1 || !spans[0].Open || applies == 0 {
		t.Errorf("the service's disk on %s: %v; %d applies", active, spans, applies)
	}
	c.neverTwo()
}

// awaitMembers returns the members once a host's daemon has quorum. A whole status takes too long under this strain.
func (c *cluster) awaitMembers(host string) []api.Member {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), 3*time.Minute)
	defer cancel()
	client := c.client(host)
	defer client.Close()
	for ; ; c.pass(200 * time.Millisecond) {
		seen, err := client.Cluster(ctx)
		if err == nil && seen.Quorum && !slices.ContainsFunc(seen.Members, func(m api.Member) bool { return m.Boot == 0 }) {
			return seen.Members
		}
		if ctx.Err() != nil {
			c.t.Fatalf("%s has no quorum: %+v, %v", host, seen, err)
		}
	}
}

// addresses is the configuration of so many service addresses.
func addresses(count int) string {
	var b strings.Builder
	b.WriteString("# service addresses\n")
	for i := range count {
		fmt.Fprintf(&b, "resource \"vip\" \"v%d\" {\n ip = \"10.88.%d.%d/16\"\n interface = \"eth0\"\n}\n", i, i/250, i%250+1)
	}
	return b.String()
}

// moveStateToADisk gives a daemon a file system of its own for its log, and returns its root.
func (c *cluster) moveStateToADisk(host string) *os.File {
	c.t.Helper()
	_, err := c.lab.NewDisk("state-"+host, 2048)
	c.must(err)
	mustExec(c.t, c.lab, host, "sh", "-ec", `systemctl stop holdfast; mount "$1" /mnt; cp -a /var/lib/holdfast/. /mnt; umount /mnt
mount "$1" /var/lib/holdfast; systemctl start holdfast`, "sh", "/dev/state-"+host)
	c.await("all vote", time.Minute, c.whole)
	root, err := os.Open(c.lab.Path(host, "/var/lib/holdfast"))
	c.must(err)
	c.t.Cleanup(func() { root.Close() })
	return root
}

// The requests that freeze and thaw a file system, from linux/fs.h.
const fiFreeze, fiThaw = 0xc0045877, 0xc0045878

// stall holds up all writes to a file system for up to half a second, and then lets them pass for a while.
func stall(root *os.File) error {
	if err := unix.IoctlSetInt(int(root.Fd()), fiFreeze, 0); err != nil {
		return err
	}
	<-time.After(rand.N(500 * time.Millisecond))
	err := unix.IoctlSetInt(int(root.Fd()), fiThaw, 0)
	<-time.After(rand.N(time.Second))
	return err
}
