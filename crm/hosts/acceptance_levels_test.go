package hosts_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/fencing/hostagent"
)

const spareSocket = "/var/lib/hosts/spare.sock"

// levels are two devices, the second of which is there for the first one's bad
// days.
const levels = `
fence "fence_hosts" "spare" {
  targets = [n1, n2, n3]
  socket  = "` + spareSocket + `"
  op "monitor" { interval = "20s" }
}
fence_topology "all" {
  target-pattern = "^n"
  level "1" { devices = [power] }
  level "2" { devices = [spare] }
}
options { fencing-timeout = "3s" }
`

// TestTwoLevels: the first fence device misbehaves, the second one does the work,
// and nothing starts before that. One that lies is found out by the heartbeats of
// the host that it claims to have switched off.
func TestTwoLevels(t *testing.T) {
	alongside(t)
	c := newCluster(t, 3)
	if err := c.lab.ServeFencing(spareSocket, c.lab.Power()); err != nil {
		t.Fatal(err)
	}
	c.configure(`failure-timeout = "1s"`, levels, group())
	active := c.awaitOn(time.Now(), 30*time.Second)
	for _, x := range []struct {
		name          string
		setFenceFault hostagent.Fault
		alive         bool // the host is well, and fenced on request
		usual         int  // repetitions
	}{
		{"hangs", hostagent.Fault{Hang: true}, false, 1},
		{"lies", hostagent.Fault{Lie: true}, true, 1},
		{"refuses", hostagent.Fault{Refuse: true}, false, 0},
		{"fails slowly", hostagent.Fault{Slow: hostagent.Span(time.Second), Refuse: true}, false, 0},
	} {
		runs := x.usual
		if full() {
			runs = 20
		}
		var took []time.Duration
		for range runs {
			c.await("all vote", 60*time.Second, c.whole)
			c.faulty.SetFault(active, x.setFenceFault)
			began := time.Now()
			if x.alive {
				mustExec(t, c.lab, active, "crm", "-y", "--no-wait", "node", "fence", active)
			} else if err := c.lab.Kill(active); err != nil {
				t.Fatal(err)
			}
			next := c.awaitOn(began, 40*time.Second, active)
			record := c.fencedFirst(active, began)
			if used := record.Receipt.Devices; !slices.Equal(used, []string{"spare"}) {
				t.Errorf("the first device %s, and %s was confirmed by %s", x.name, active, strings.Join(used, ", "))
			}
			took = append(took, record.Ended.Sub(record.Begun))
			c.faulty.SetFault(active, hostagent.Fault{})
			c.await(active+" is back", 60*time.Second, c.settled)
			c.welcome(active)
			active = next
		}
		if runs > 0 {
			m := median(took)
			t.Logf("the first device %s: %d times fenced by the second one, median %s, worst %s", x.name, runs, ms(m), ms(took[len(took)-1]))
		}
	}
	c.neverTwo()
}

// welcome lets a host run resources again that the cluster keeps empty, because
// this test has killed it too often.
func (c *cluster) welcome(name string) {
	c.t.Helper()
	s := c.await("a status", 10*time.Second, func(*api.Status) bool { return true })
	for _, n := range s.Nodes {
		if n.Name == name && n.Standby {
			mustExec(c.t, c.lab, name, "crm", "-y", "node", "online", name)
		}
	}
}
