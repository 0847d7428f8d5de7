package hosts_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
)

// routerPings places an address as clusters of Pacemaker do.
const routerPings = `
resource "ping" "router" {
  host_list  = "10.77.0.200"
  multiplier = 1000
  dampen     = "3s"
  attempts   = 1
  timeout    = 1
  op "monitor" { interval = "10s" }
  clone {}
}
resource "vip" "other" {
  ip = "10.77.0.101/24"
  op "monitor" { interval = "10s" }
}
location "other_pings" {
  resource = other
  rule {
    when  = defined(node.attr.pingd)
    score = node.attr.pingd
  }
}
`

// tells reports whether the status has a finding with that text.
func tells(s *api.Status, text string) bool {
	return slices.ContainsFunc(s.Findings, func(f api.Finding) bool { return strings.Contains(f.Text, text) })
}

// TestClientsNetworkIsCut: the service leaves a node that is cut off from the clients, and stays where it is while
// the router is away for all. The client stands for the router, and the nodes hear each other on a second link.
func TestClientsNetworkIsCut(t *testing.T) {
	alongside(t)
	const result = "reaches-10.77.0.200"
	c := newClusterOn(t, hosts.Config{Count: 3, Links: 2})
	c.configure("", strings.Replace(group(), "{\n", "{\nreaches = [\"10.77.0.200\"]\nmeta { resource-stickiness = 500000 }\n", 1), routerPings)
	first := c.awaitOn(time.Now(), time.Minute)
	c.neverOKWhileDown(c.asked)
	awaitAll := func(reached, score string) *api.Status {
		t.Helper()
		return c.await("all nodes say "+reached, time.Minute, func(s *api.Status) bool {
			return c.settled(s) && saying(s, result, reached) == 3 && saying(s, "pingd", score) == 3
		})
	}
	cut := func(cuts ...hosts.Cut) {
		t.Helper()
		if err := c.lab.SetCuts(cuts...); err != nil {
			t.Fatal(err)
		}
	}
	awaitAll("yes", "1000")

	began := time.Now()
	cut(hosts.Cut{From: first}, hosts.Cut{To: first})
	next := c.awaitOn(began, time.Minute, first)
	t.Logf("the clients have an answer after %s", ms(time.Since(began)))
	c.await("the status names the node, and the other address is elsewhere", time.Minute, func(s *api.Status) bool {
		return c.settled(s) && tells(s, first+" does not reach 10.77.0.200") && tells(s, "no answer from 10.77.0.200") && holder(s, "other") != first
	})
	if why := mustExec(t, c.lab, next, "crm", "explain", "service"); !strings.Contains(why, first+" does not reach 10.77.0.200") {
		t.Errorf("the explanation is:\n%s", why)
	}
	if out, err := c.lab.Exec(t.Context(), next, "crm", "-y", "resource", "move", "service", first); err == nil || !strings.Contains(out+err.Error(), "does not reach") {
		t.Errorf("a move to that node: %v\n%s", err, out)
	}
	cut()
	awaitAll("yes", "1000")

	starts := func() string {
		return mustExec(t, c.lab, next, "sh", "-c", "crm history | grep -ciE 'start|stop|move'")
	}
	before := starts()
	cut(hosts.Cut{From: hosts.Client})
	if s := awaitAll("no", "0"); !tells(s, "no node reaches 10.77.0.200") {
		t.Errorf("the findings are %+v", s.Findings)
	}
	cut()
	awaitAll("yes", "1000")
	if starts() != before || len(c.spans(next, onAddress)) != 1 {
		t.Errorf("something has moved with the router:\n%s", mustExec(t, c.lab, next, "crm", "history"))
	}
	c.neverTwo()
}

// TestPrimaryIsCutFromTheClients: the promoted role goes with its address.
func TestPrimaryIsCutFromTheClients(t *testing.T) {
	if !full() {
		t.Skip("left out: needs HOLDFAST_ACCEPTANCE=full")
	}
	c, db := postgresCluster(t, 3, "sync")
	c.await("a primary with replicas", 90*time.Second, db.ready)
	mustExec(t, c.lab, "n1", "crm", "-y", "resource", "meta", "db", "set", "reaches", "10.77.0.200")
	c.await("all reach the router", time.Minute, func(s *api.Status) bool { return saying(s, "reaches-10.77.0.200", "yes") == 3 })
	first, began := c.promoted("db"), time.Now()
	if err := c.lab.SetCuts(hosts.Cut{From: hosts.Client, To: first}); err != nil {
		t.Fatal(err)
	}
	c.await("another primary", time.Minute, func(s *api.Status) bool {
		return c.settled(s) && !slices.Contains([]string{"", first}, holder(s, "db"))
	})
	t.Logf("another primary after %s", ms(time.Since(began)))
	c.await("it has its replicas", 90*time.Second, func(s *api.Status) bool { return saying(s, "db-serves", "yes") == 3 && holder(s, "db") != first })
	t.Log(mustExec(t, c.lab, "n1", "sh", "-c", "crm status; crm history | tail -n 20"))
}
