package hosts_test

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
)

func onlyInAFullRun(t *testing.T) {
	if !full() {
		t.Skip("left out: compares times, which needs an idle machine (HOLDFAST_ACCEPTANCE=full)")
	}
}

// comparedRounds is the number of failovers on each side of a comparison.
func comparedRounds() int {
	if os.Getenv("HOLDFAST_ROUNDS") != "" {
		return rounds()
	}
	return 3
}

// TestApplicationsDelayNoFailover kills the DC while it runs the service: first without applications,
// then with clients that write to a full store at full speed.
func TestApplicationsDelayNoFailover(t *testing.T) {
	onlyInAFullRun(t)
	count := comparedRounds()
	c := newCluster(t, 3)
	c.configure("", group())
	var quiet, busy []time.Duration
	for range count {
		quiet = append(quiet, c.crashDC(c.serviceOnDC()))
	}

	ctx, stop := context.WithCancel(t.Context())
	apps := &applications{c: c}
	defer apps.work.Wait()
	defer stop()
	const block = "coordination {\n listen = [%q]\n}"
	c.await("all are back", time.Minute, c.settled)
	c.configure("", group(), fmt.Sprintf(block, storeAddress))
	apps.fill(ctx)
	apps.run(ctx)
	for range count {
		dc := c.serviceOnDC()
		c.await("every host has all its watches", time.Minute, func(*api.Status) bool { return apps.watching.Load() == 3*storeWatches })
		measured := apps.meter()
		<-time.After(3 * time.Second)
		writes, text := measured()
		if t.Logf("the clients get %s", text); writes < 0.8*storeWrites {
			t.Errorf("this machine does not bring the clients to %d writes per second", storeWrites)
		}
		busy = append(busy, c.crashDC(dc))
	}
	left, err := pb.NewLeaseClient(apps.dial(c.awaitOn(time.Now(), 10*time.Second))).LeaseLeases(ctx, &pb.LeaseLeasesRequest{})
	if err != nil || len(left.Leases) != storeSessions {
		t.Errorf("%d sessions are left (%v)", len(left.GetLeases()), err)
	}
	c.compareOutages(quiet, busy)
}

func (c *cluster) compareOutages(quiet, busy []time.Duration) {
	t, ratio := c.t, float64(median(busy))/float64(median(quiet))
	t.Logf("the median outage of %d is %s without clients and %s with them: %.2f times", len(busy), ms(median(quiet)), ms(median(busy)), ratio)
	if ratio > 1.1 {
		t.Error("that is above 1.1")
	}
	c.neverTwo()
}

// serviceOnDC returns the DC when all vote and it runs the service.
func (c *cluster) serviceOnDC() string {
	c.t.Helper()
	c.await("all are back", time.Minute, c.settled)
	for _, host := range c.lab.Hosts() {
		c.welcome(host)
	}
	c.await("all vote", time.Minute, c.whole)
	return c.onDC(c.awaitOn(time.Now(), 30*time.Second), true)
}

// crashDC returns for how long the service gave no answer.
func (c *cluster) crashDC(dc string) time.Duration {
	c.t.Helper()
	killed := time.Now()
	c.kill(dc)
	next := c.awaitOn(killed, time.Minute, dc)
	record, outage := c.fencedFirst(dc, killed), c.outage(killed.Add(-100*time.Millisecond))
	c.t.Logf("%s killed; fenced after %s; %s answers after %s", dc, ms(record.Ended.Sub(killed)), next, ms(outage))
	return outage
}

// BenchmarkIdleCPU runs a cluster without applications beside one of the last release without
// the store. The two also differ in what else they watch.
func BenchmarkIdleCPU(b *testing.B) {
	const sample = 30 * time.Second
	old := newCluster(b, 3, hosts.File{Path: "/usr/local/bin/crm", Mode: 0o755, From: releasedProgram(b, "3235d6a7")})
	current := newCluster(b, 3)
	for _, c := range []*cluster{old, current} {
		c.configure("", group())
	}
	for _, c := range []*cluster{old, current} {
		c.awaitOn(time.Now(), 30*time.Second)
		c.await("all vote", time.Minute, c.whole)
		c.seen.Stop()
		c.asked.Stop()
	}
	<-time.After(5 * time.Second) // for what follows a start
	before, now := -old.daemonTime(), -current.daemonTime()
	for b.Loop() {
		<-time.After(sample)
	}
	before, now = before+old.daemonTime(), now+current.daemonTime()
	b.ReportMetric(100*now.Seconds()/b.Elapsed().Seconds(), "%CPU")
	b.ReportMetric(float64(now)/float64(before), "times-3235d6a7")
}

// daemonTime is the processor time that the threads of all daemons have taken.
func (c *cluster) daemonTime() (sum time.Duration) {
	c.t.Helper()
	for _, host := range c.lab.Hosts() {
		for line := range strings.Lines(mustExec(c.t, c.lab, host, "sh", "-c", "cat /proc/$(systemctl show -p MainPID --value holdfast)/task/*/schedstat")) {
			nanoseconds, err := strconv.ParseInt(strings.Fields(line)[0], 10, 64)
			c.must(err)
			sum += time.Duration(nanoseconds)
		}
	}
	return sum
}
