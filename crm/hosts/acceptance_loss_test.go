package hosts_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/hosts"
)

// TestLossyLinks: a fifth of all packets is lost on both links, for long, and nobody is
// taken for lost.
func TestLossyLinks(t *testing.T) {
	alongside(t)
	c := newClusterOn(t, hosts.Config{Count: 3, Links: 2})
	c.configure("", group())
	active := c.awaitOn(time.Now(), 30*time.Second)
	c.await("all vote", 60*time.Second, c.whole)
	lasts := 10 * time.Second
	if full() {
		lasts = 10 * time.Minute
	}
	var lossy []hosts.Cut
	for _, h := range c.lab.Hosts() {
		lossy = append(lossy, hosts.Cut{From: h, Link: hosts.AllLinks, Loss: 20})
	}
	began := time.Now()
	c.cut(lasts, lossy...)
	t.Logf("a fifth of all packets was lost on two links for %v; the longest pause in the service's answers was %s", time.Since(began).Round(time.Second), ms(c.outage(began)))
	for _, h := range c.lab.Hosts() {
		log := mustExec(t, c.lab, h, "journalctl", "--no-pager", "-o", "cat", "-u", "holdfast", fmt.Sprintf("--since=@%d", began.Unix()))
		t.Logf("%s: nodes lost %d, suspected %d; leaders %d, links down %d", h, strings.Count(log, "node lost"), strings.Count(log, "node suspect"),
			strings.Count(log, "leader: "), strings.Count(log, "link-down: "))
		if strings.Contains(log, "node lost") {
			t.Errorf("%s took a node for lost:\n%s", h, log)
		}
	}
	s := c.await("all is well", 20*time.Second, c.whole)
	if len(s.FenceLog) > 0 {
		t.Errorf("somebody was fenced: %+v", s.FenceLog)
	}
	if now := c.awaitOn(time.Now(), 5*time.Second); now != active {
		t.Errorf("the service moved from %s to %s", active, now)
	}
	c.neverTwo()
}
