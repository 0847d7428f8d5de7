package hosts_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/crm/api"
)

// TestNoFalseFencing keeps a cluster with the shortest failure timeout under every strain that leaves its
// machines running. No node may be lost, and the service has to stay where it is.
func TestNoFalseFencing(t *testing.T) {
	onlyInAFullRun(t)
	during := 30 * time.Minute
	if minutes, err := strconv.Atoi(os.Getenv("HOLDFAST_ROUNDS")); err == nil {
		during = time.Duration(minutes) * time.Minute
	}
	const quick, store = `failure-timeout = "200ms"`, "coordination {\n listen = [%q]\n %s\n}"
	c := newCluster(t, 3)
	ctx, stop := context.WithCancel(t.Context())
	apps := &applications{c: c}
	defer apps.work.Wait()
	defer stop()
	var disks []*os.File
	for _, host := range c.lab.Hosts() {
		disks = append(disks, c.moveStateToADisk(host))
	}
	c.configure(quick, group(), fmt.Sprintf(store, storeAddress, "writes-per-second = 1000000\n bytes-per-second = \"1GiB\""))
	apps.fill(ctx)
	base := group() + "\n" + fmt.Sprintf(store, storeAddress, "")
	c.configure(quick, base)
	active := c.awaitOn(time.Now(), time.Minute)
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
	apps.repeat(ctx, func(context.Context) error {
		err := c.commit(c.lab.Hosts()[rand.N(3)], quick, base, addresses(2000*((applies+1)%2)))
		if err == nil {
			applies++
			select {
			case <-time.After(45 * time.Second):
			case <-ctx.Done():
			}
		}
		return err
	})

	began, measured, hiccups := time.Now(), apps.meter(), 0
	for ; time.Since(began) < during; hiccups++ {
		host, away := c.lab.Hosts()[rand.N(3)], rand.N(3*time.Second)
		incarnation := nodeOf(c.await("a status", time.Minute, func(*api.Status) bool { return true }), host).Incarnation
		if hiccups%2 == 0 {
			c.freeze(host, away)
			incarnation--
		} else {
			c.killDaemon(host)
		}
		s := c.await("all are members", 3*time.Minute, func(s *api.Status) bool {
			return nodeOf(s, host).Incarnation > incarnation || len(s.FenceLog)+len(s.Fencing) > 0
		})
		if len(s.FenceLog)+len(s.Fencing) > 0 {
			t.Fatalf("after %v and %d pauses and kills: %+v %+v", time.Since(began), hiccups, s.FenceLog, s.Fencing)
		}
		c.pass(5 * time.Second)
	}
	_, load := measured()
	stop()
	apps.work.Wait()
	s := c.await("all vote", 3*time.Minute, func(s *api.Status) bool { return s.Cluster.Voters == 3 })
	t.Logf("%v with %d pauses and kills, %d applies, and %s", time.Since(began).Round(time.Second), hiccups, applies, load)
	for _, m := range s.Cluster.Members {
		t.Logf("%s: its machine was silent for at most %d ms, its daemon for %d ms", m.Name, m.SilentMS, m.DaemonSilentMS)
	}
	if now := c.awaitOn(began, time.Minute); len(s.FenceLog) > 0 || now != active || len(c.spans(active, onUnit)) > 2 || applies == 0 {
		t.Errorf("fenced: %+v; the service ran on %s and runs on %s, in %d spans; %d applies", s.FenceLog, active, now, len(c.spans(active, onUnit)), applies)
	}
	c.neverTwo()
}

// addresses is the configuration of so many service addresses.
func addresses(count int) string {
	var b strings.Builder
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
