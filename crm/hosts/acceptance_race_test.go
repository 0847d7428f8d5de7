package hosts_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/fencing/hostagent"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// TestOneOfTwoSurvives cuts the network between two nodes, or lets the active node hang, while the fence device
// needs seconds to switch a host. Each round has a new cluster, which has not measured the device yet.
// The rounds mostly wait, so they run side by side in a full run too.
func TestOneOfTwoSurvives(t *testing.T) {
	alongside(t)
	count := rounds()
	if full() {
		count = min(count, 10)
	}
	for _, device := range []struct {
		name, declares string
		takes          time.Duration
	}{
		{"declared-30s", fenceTime(30 * time.Second), 30 * time.Second},
		{"undeclared-10s", "", 10 * time.Second},
		{"declared-5s", fenceTime(5 * time.Second), 5 * time.Second},
	} {
		for _, event := range []string{"hang", "cut"} {
			for round := range count {
				t.Run(fmt.Sprintf("%s/%s/%d", device.name, event, round+1), func(t *testing.T) {
					t.Parallel()
					active := []string{"n2", "n1"}[round%2] // a tie would go to n1
					c := newPair(t, active, device.declares, hostagent.Fault{Switching: hostagent.Span(device.takes)})
					began, survivor := time.Now(), active
					if event == "hang" {
						survivor = c.another(active)
						c.hang(active)
					} else {
						c.split([]string{"n1"}, []string{"n2"})
					}
					c.survive(began, survivor)
					c.reunite(survivor)
				})
			}
		}
	}
}

// Queries are as slow as the switching here, as after 'crm lab fencing slow'.
func TestOneOfTwoSurvivesSlowQueries(t *testing.T) {
	alongside(t)
	c := newPair(t, "n2", "", hostagent.Fault{Slow: hostagent.Span(10 * time.Second)})
	c.survive(c.split([]string{"n1"}, []string{"n2"}), "n2")
}

// The first attempt fails, because the device still reports "on" after it has switched the host off.
func TestOneOfTwoSurvivesAStaleStatus(t *testing.T) {
	alongside(t)
	const takes, stale = 3 * time.Second, 3 * time.Second
	c := newPair(t, "n2", fenceTime(takes), hostagent.Fault{Switching: hostagent.Span(takes), Stale: hostagent.Span(stale)})
	mustExec(t, c.lab, "n2", "crm", "fence", "test", "n1") // the device reads "on"
	c.survive(c.split([]string{"n1"}, []string{"n2"}), "n2")
}

// The contact returns after the device has accepted the request for n2.
func TestNothingMovesToANodeThatMayLosePower(t *testing.T) {
	alongside(t)
	c := newPair(t, "n1", fenceTime(time.Minute), hostagent.Fault{Switching: hostagent.Span(50 * time.Second)})
	c.split([]string{"n1"}, []string{"n2"})
	testenv.Await(t, "the device has the request", func() bool { return c.faulty.Asked("n2") > 0 })
	c.heal()
	c.await("the status warns", 30*time.Second, func(s *api.Status) bool {
		return s.Cluster.Quorum && strings.Contains(strings.Join(s.Reasons, "\n"), "request to power off n2")
	})
	if out, err := c.lab.Exec(t.Context(), "n1", "crm", "-y", "node", "standby", "n1"); err == nil || !strings.Contains(fmt.Sprint(out, err), "power-off-pending") {
		t.Errorf("the standby was not refused: %v: %s", err, out)
	}
}

// The delay protects n1, but n1 has lost its own network and could serve nobody.
func TestADeviceDelayDoesNotReverseTheRace(t *testing.T) {
	alongside(t)
	c := newPair(t, "n1", `pcmk_delay_base = "n1:5s"`+"\n"+fenceTime(500*time.Millisecond), hostagent.Fault{})
	began := time.Now()
	mustExec(t, c.lab, "n1", "ip", "link", "set", "eth0", "down")
	c.survive(began, "n2")
}

// The service runs on n4, but n1 and n3 do the fencing for their halves.
func TestTheHalfWithTheServiceSurvives(t *testing.T) {
	alongside(t)
	c := newCluster(t, 4)
	c.configure("", groupOn("n4", "meta { priority = 100 }"))
	c.expectOn("n4")
	c.await("all vote", time.Minute, c.whole)
	c.awaitSeenSince("n4", time.Now())
	began := c.split([]string{"n1", "n2"}, []string{"n3", "n4"})
	c.survive(began, "n4", "n3")
	c.uninterrupted("n4", began)
}

// uninterrupted requires that the whole service has run on a host ever since a time.
func (c *cluster) uninterrupted(host string, since time.Time) {
	c.t.Helper()
	c.awaitSeenSince(host, time.Now())
	for _, subject := range wholeSet {
		if spans := c.spans(host, subject); !slices.ContainsFunc(spans, func(s hosts.Span) bool { return s.Open && s.First.Before(since) }) {
			c.t.Errorf("%v was interrupted on %s: %v", subject, host, spans)
		}
	}
}

// groupOn is the service as a group that prefers a node.
func groupOn(node string, lines ...string) string {
	return strings.Replace(group(), "{\n", fmt.Sprintf("{\nprefers = { %s = 50 }\n%s\n", node, strings.Join(lines, "\n")), 1)
}

func (c *cluster) expectOn(node string) {
	c.t.Helper()
	if on := c.awaitOn(time.Now(), 30*time.Second); on != node {
		c.t.Fatalf("the service runs on %s instead of %s", on, node)
	}
}

// newPair starts the service on one of two nodes, and then gives the fence device a fault.
func newPair(t *testing.T, active, device string, fault hostagent.Fault) *cluster {
	t.Helper()
	c := newCluster(t, 2)
	c.device = device
	c.configure("", groupOn(active))
	c.expectOn(active)
	c.await("both may take over", 40*time.Second, c.readyToTakeOver)
	for _, name := range c.nodes {
		c.faulty.SetFault(name, fault)
	}
	return c
}

// split cuts the network between two sides, and returns the time of the cut. Both sides still reach the client.
func (c *cluster) split(one, other []string) time.Time {
	c.t.Helper()
	var cuts []hosts.Cut
	for _, a := range one {
		for _, b := range other {
			cuts = append(cuts, hosts.Cut{From: a, To: b, Link: hosts.AllLinks}, hosts.Cut{From: b, To: a, Link: hosts.AllLinks})
		}
	}
	began := time.Now()
	c.must(c.lab.AddCuts(cuts...))
	return began
}

// hang leaves a host powered on, but it neither answers nor fences.
func (c *cluster) hang(name string) {
	c.t.Helper()
	c.must(c.lab.Cut(name))
	mustExec(c.t, c.lab, name, "systemctl", "kill", "--signal=SIGSTOP", "holdfast")
}

// survive requires that all hosts except the survivors are fenced, and that the first survivor then serves.
// A request for a survivor fails the test when the device receives it, however late it would take effect.
func (c *cluster) survive(since time.Time, survivors ...string) {
	c.t.Helper()
	losers := slices.DeleteFunc(slices.Clone(c.nodes), func(name string) bool { return slices.Contains(survivors, name) })
	client := c.client(survivors[0])
	defer client.Close()
	testenv.Await(c.t, strings.Join(losers, " and ")+" fenced", func() bool {
		c.spared(survivors...)
		s, err := client.Status(c.t.Context())
		return err == nil && s.Cluster.Quorum && !slices.ContainsFunc(losers, func(name string) bool {
			return !slices.ContainsFunc(s.FenceLog, func(f api.FenceRecord) bool { return f.Target == name && f.OK })
		})
	})
	fenced := time.Since(since)
	if on := c.awaitOn(since, 30*time.Second, losers...); on != survivors[0] {
		c.t.Errorf("the service runs on %s instead of %s", on, survivors[0])
	}
	c.t.Logf("%s survived: fencing ended after %s, and the longest outage was %s", survivors[0], ms(fenced), ms(c.outage(since.Add(-100*time.Millisecond))))
	c.spared(survivors...)
	c.neverTwo()
}

// spared requires that the device has received no request to switch the hosts.
func (c *cluster) spared(names ...string) {
	c.t.Helper()
	for _, name := range names {
		if c.faulty.Asked(name) > 0 {
			c.t.Fatalf("the fence device was asked to switch %s, which should have survived", name)
		}
	}
}

// reunite repairs the network once the loser of two has booted. The loser must rejoin without fencing the survivor.
func (c *cluster) reunite(survivor string) {
	c.t.Helper()
	loser := c.another(survivor)
	testenv.Await(c.t, loser+" is switched on", func() bool { return c.lab.On(loser) })
	c.must(c.lab.SetCuts())
	c.await("both may take over again", time.Minute, c.readyToTakeOver)
	c.spared(survivor)
	c.expectOn(survivor)
	c.neverTwo()
}
