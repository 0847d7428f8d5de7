package hosts_test

import (
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// TestPlannedMove drains the node that holds an address: a client hardly notices.
func TestPlannedMove(t *testing.T) {
	c := newCluster(t, 3, hosts.File{Path: "/srv/www/index.html", Data: []byte("here\n")})
	// Each host has a web server of its own, so that only the address moves.
	c.seen.Stop()
	c.seen = c.lab.Observe(onAddress)
	t.Cleanup(c.seen.Stop)
	c.configure("", `resource "vip" "address" { ip = "10.77.0.100/24" }`)
	for _, name := range c.lab.Hosts() {
		mustExec(t, c.lab, name, "systemctl", "start", "nginx")
	}
	var away []time.Duration
	for range repetitions(5) {
		if _, err := c.asked.AwaitAnswer(t.Context(), time.Now()); err != nil {
			t.Fatal(err)
		}
		c.await("all is quiet", 20*time.Second, c.settled)
		from := c.awaitHolder(onAddress)
		began := time.Now()
		mustExec(t, c.lab, from, "crm", "-y", "node", "standby", from)
		if _, err := c.asked.AwaitAnswer(t.Context(), time.Now()); err != nil {
			t.Fatal(err)
		}
		c.awaitHolder(onAddress, from)
		away = append(away, c.outage(began.Add(-100*time.Millisecond)))
		t.Logf("%s drained: the address was away for %s", from, ms(away[len(away)-1]))
		mustExec(t, c.lab, from, "crm", "-y", "node", "online", from)
	}
	middle, worst := median(away), slices.Max(away)
	t.Logf("a planned move, %d times: the address was away for %s (median) and %s (worst)", len(away), ms(middle), ms(worst))
	testenv.Within(t, "the longest outage of the address", worst, 100*time.Millisecond)
	c.neverTwo()
}
