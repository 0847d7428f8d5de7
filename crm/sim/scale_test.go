package sim

import (
	"bytes"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/policy"
)

// largeCluster is a simulated cluster with many resources.
type largeCluster struct {
	*world
	tb        testing.TB
	resources []string
	logBytes  int          // for configuring, probing, starting and monitoring them
	unprobed  *state.State // when they had just been configured
	lost      *state.State // when a node had just been declared lost
}

func newLargeCluster(tb testing.TB, timing core.Config, nodes, resources int) *largeCluster {
	c := &largeCluster{world: newWorld(Options{Seed: 3, Nodes: nodes, Faults: []Fault{}}), tb: tb}
	c.timing, c.gather = timing, time.Second
	c.found()
	for n := 2; n <= nodes; n++ {
		c.await("a leader", func() bool { return c.leader() != nil })
		l := c.leader()
		c.invite(l, peer(n, 0), false, func(m core.Member) { c.newHost(m.Peer, l.daemon.node.Roster()).start() })
		c.await("an admission", func() bool { return len(c.hosts) == n })
	}
	c.await("all joins", func() bool { return len(c.truth.state.Nodes) == nodes })
	c.gather = 200 * time.Millisecond
	c.applyFile()
	c.settle(Settle)
	tb.Logf("%d nodes have formed after %v", nodes, c.elapsed())
	c.add(resources)
	tb.Logf("%d resources run after %v and %d entries", resources, c.elapsed(), c.stats.Entries)
	return c
}

// await lets time pass until a condition holds, and drops the cached states that all members have passed.
func (c *largeCluster) await(what string, holds func() bool) {
	c.tb.Helper()
	for end := c.now.Add(2 * time.Minute); c.violation != nil || !holds(); c.run(5 * time.Millisecond) {
		if c.violation != nil || c.now.After(end) {
			c.tb.Fatalf("waiting for %s: %v", what, c.violation)
		}
		if c.unprobed != nil {
			oldest := c.truth.state.Index
			for _, h := range c.hosts {
				if h.daemon != nil {
					oldest = min(oldest, h.daemon.state.Index)
				}
			}
			maps.DeleteFunc(c.machine.done, func(index uint64, _ applied) bool { return index < oldest })
		}
	}
}

// add configures more resources and waits until the controller has nothing left to do.
func (c *largeCluster) add(resources int) {
	before := c.truth.state
	for i := range resources {
		c.resources = append(c.resources, fmt.Sprintf("service-%d", i))
	}
	c.truth.single = nil // I1 would visit every host after every probe
	c.edit(func(config *policy.Config) {
		for _, name := range c.resources {
			r := primitive(name)
			r.Params = params(name, "path", "/srv/"+name)
			config.Resources = append(config.Resources, r)
		}
	})
	c.await("the configuration", func() bool { return c.truth.state.Config.Version > before.Config.Version })
	c.unprobed = c.truth.state
	c.await("the resources", func() bool {
		d := c.leader().daemon.decision
		return d.Index > c.unprobed.Index && len(d.Plan.Actions) == 0
	})
	c.gather = 0
	c.run(time.Second)
	for index := before.Index + 1; index <= c.truth.state.Index; index++ {
		c.logBytes += len(c.truth.log[index].Data)
	}
	for _, name := range c.resources {
		if n := c.copies(name); n != 1 {
			c.tb.Fatalf("%s runs on %d nodes", name, n)
		}
	}
}

func (c *largeCluster) copies(resource string) (n int) {
	for _, h := range c.hosts {
		if h.up && h.agent.State(resource) == fake.Started {
			n++
		}
	}
	return n
}

// loseNode cuts the power of a follower that runs resources, and returns the virtual time until its resources run elsewhere.
func (c *largeCluster) loseNode() time.Duration {
	away := slices.IndexFunc(c.resources, func(name string) bool { return c.truth.last[name] != c.leader() })
	h, began := c.truth.last[c.resources[away]], c.now
	c.truth.single = slices.DeleteFunc(slices.Clone(c.resources), func(name string) bool { return h.agent.State(name) != fake.Started })
	h.broken = true
	h.stop("its power fails")
	c.await("the loss", func() bool { return c.truth.state.Nodes[h.name].Phase == state.PhaseLost })
	c.lost = c.truth.state
	c.await("the recovery", func() bool {
		return !slices.ContainsFunc(c.truth.single, func(name string) bool { return c.copies(name) == 0 })
	})
	return c.now.Sub(began)
}

// snapshotSize also checks that the snapshot restores the state.
func (c *largeCluster) snapshotSize() (compact, plain int) {
	data, _ := c.truth.state.CompactSnapshot()
	restored, err := state.Restore(data)
	if err != nil {
		c.tb.Fatal(err)
	}
	want, _ := c.truth.state.AppendSnapshot(nil)
	if got, _ := restored.AppendSnapshot(nil); !bytes.Equal(got, want) {
		c.tb.Fatal("the snapshot restores a different state")
	}
	return len(data), len(want)
}

// decisionTime is the median CPU time in which a new controller gets from a state to its proposals.
func (c *largeCluster) decisionTime(s *state.State) time.Duration {
	var times []time.Duration
	for range 3 {
		runtime.GC()
		began := c.cpuTime()
		control.New(control.DefaultConfig("n1")).Step(time.UnixMilli(s.Clock), control.Together{control.Changed{State: s}, control.Lead{Term: s.Term}})
		times = append(times, c.cpuTime()-began)
	}
	slices.Sort(times)
	return times[1]
}

func (c *largeCluster) cpuTime() time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		c.tb.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func TestProbesTakeLittleSpace(t *testing.T) {
	defer seeded(1)()
	const nodes, resources = 32, 20
	c := newLargeCluster(t, core.DefaultConfig(), nodes, resources)
	snapshot, plain := c.snapshotSize()
	t.Logf("%d bytes of log, a snapshot of %d bytes instead of %d, recovery in %v", c.logBytes, snapshot, plain, c.loseNode())
	if c.logBytes > 40*nodes*resources || snapshot > 19*nodes*resources { // 19 bytes make 5 MB in the largest cluster
		t.Error("the log or the snapshot is too large")
	}
}

func TestCompressionDoesNotPostponeSnapshots(t *testing.T) {
	defer seeded(1)()
	timing := core.DefaultConfig()
	timing.SnapshotBytes = 40_000
	c := newLargeCluster(t, timing, 1, 30)
	if index := c.hosts[0].disk.stored.Snapshot.GetMetadata().GetIndex(); c.logBytes > 20_000 || index <= c.unprobed.Index {
		t.Errorf("after %d bytes of log from index %d, the last snapshot has index %d", c.logBytes, c.unprobed.Index, index)
	}
}

// BenchmarkLargestCluster compares 256 members and 1,000 resources with three members that have as many resources each.
func BenchmarkLargestCluster(b *testing.B) {
	defer seeded(1)()
	report := func(value, limit float64, unit string) {
		b.Logf("%.2f %s, limit %.2f", value, unit, limit) // a failed benchmark prints no metrics
		if b.ReportMetric(value, unit); value > limit {
			b.Fail()
		}
	}
	for b.Loop() {
		small := newLargeCluster(b, core.DefaultConfig(), 3, 12).loseNode()
		c := newLargeCluster(b, core.DefaultConfig(), core.MemberLimit, 1000)
		snapshot, plain := c.snapshotSize()
		settled, recovery := c.truth.state, c.loseNode()
		b.ReportMetric(float64(c.logBytes)/1e6, "log-MB")
		b.ReportMetric(float64(plain)/1e6, "plain-snapshot-MB")
		b.ReportMetric(small.Seconds(), "recovery-of-3-s")
		report(float64(snapshot)/1e6, 5, "snapshot-MB")
		report(recovery.Seconds(), 1.5*small.Seconds(), "recovery-s")
		report(c.decisionTime(settled).Seconds(), 1, "idle-decision-s")
		report(c.decisionTime(c.lost).Seconds(), 1, "loss-decision-s")
		b.ReportMetric(c.decisionTime(c.unprobed).Seconds(), "first-decision-s") // it plans all 256,000 probes
	}
}
