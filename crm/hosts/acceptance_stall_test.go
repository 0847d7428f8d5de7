package hosts_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
)

// blockStreams drops a host's TCP packets of the cluster, and kills its service. Its heartbeats pass.
func (c *cluster) blockStreams(host string) {
	mustExec(c.t, c.lab, host, "nft", "add table inet f; add chain inet f i { type filter hook input priority 0; }; "+
		"add rule inet f i tcp dport 7413 drop; add rule inet f i tcp sport 7413 drop")
	mustExec(c.t, c.lab, host, "systemctl", "kill", "--signal=KILL", "nginx")
}

// awaitOwnFinding waits until a host's own status has a finding about a node.
func (c *cluster) awaitOwnFinding(host string, code finding.Code, node string) (found api.Finding) {
	c.t.Helper()
	client := c.client(host)
	defer client.Close()
	c.await(host+" finds "+string(code), limit(10*time.Second), func(*api.Status) bool {
		ctx, cancel := context.WithTimeout(c.t.Context(), limit(time.Second))
		defer cancel()
		s, err := client.Status(ctx)
		return err == nil && slices.ContainsFunc(s.Findings, func(f api.Finding) bool {
			found = f
			return f.Code == code && f.Node == node
		})
	})
	return found
}

// A node is heard, and cannot report that its service has died: first a follower, then the DC.
// Then all are shut down one after the other, and the last one, which ran the service, boots late.
func TestStallsAndAColdStart(t *testing.T) {
	alongside(t)
	c := newCluster(t, 3)
	c.configure("", group())
	c.awaitOn(time.Now(), 30*time.Second)
	c.neverOKWhileDown(c.asked)
	for _, leads := range []bool{false, true} {
		victim := c.await("all vote", time.Minute, c.whole).Cluster.Leader
		if !leads {
			victim = c.another(victim)
		}
		c.moveTo(victim)
		blocked := time.Now()
		c.blockStreams(victim)
		for _, host := range c.lab.Hosts() {
			if host != victim {
				c.awaitOwnFinding(host, "log-stalled", victim)
			}
		}
		told := time.Since(blocked)
		next := c.awaitOn(time.Now(), limit(20*time.Second), victim)
		c.fencedFirst(victim, blocked)
		t.Logf("%s (DC: %t) has no streams: its peers tell after %s, %s answers after %s", victim, leads, ms(told), next, ms(time.Since(blocked)))
		c.await(victim+" is back", time.Minute, c.settled)
		c.welcome(victim)
	}
	if s := c.await("all vote", time.Minute, c.whole); len(s.FenceLog) != 2 {
		t.Errorf("not only the two were fenced: %+v", s.FenceLog)
	}
	c.startsColdWithout("n3")
	c.neverTwo()
}

func (c *cluster) startsColdWithout(last string) {
	c.moveTo(last)
	for _, host := range c.lab.Hosts() {
		_, _ = c.lab.Exec(c.t.Context(), host, "systemctl", "poweroff") // its answer may end with the host
		c.awaitOff(host, time.Minute)
	}
	began := time.Now()
	c.boot("n1")
	c.boot("n2")
	c.await(last+" is lost", time.Minute, func(s *api.Status) bool { return s.Cluster.Quorum && nodeOf(s, last).Unclean })
	c.awaitOwnFinding("n1", health.ColdStart, last)
	waits := c.awaitOwnFinding("n2", health.ColdStart, last)
	c.t.Log(waits.Text)
	mustExec(c.t, c.lab, "n1", "sh", "-c", waits.Fix+" -y")
	c.awaitOn(began, time.Minute)
	if f := c.fencedFirst(last, began); f.Requested == "" {
		c.t.Errorf("%s was fenced before anybody asked for that: %s", last, f.Reason)
	}
}

// The active node would win the race of the fencings, although the firewall is its own.
func TestOfTwoTheOneThatBlocksItsStreamsLoses(t *testing.T) {
	if !full() {
		t.Skip("left out: HOLDFAST_ACCEPTANCE=full runs it")
	}
	c := newCluster(t, 2)
	c.configure("", group())
	active := c.awaitOn(time.Now(), 30*time.Second)
	c.await("both may take over", 40*time.Second, c.readyToTakeOver)
	c.neverOKWhileDown(c.asked)
	blocked := time.Now()
	c.blockStreams(active)
	next := c.awaitOn(time.Now(), 40*time.Second, active)
	c.fencedFirst(active, blocked)
	t.Logf("%s answers after %s", next, ms(time.Since(blocked)))
	c.neverTwo()
}
