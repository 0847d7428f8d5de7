package hosts_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
)

const routedBack = `
group "front" {
  prefers = { n1 = 1000 }
  resource "virtual_server" "lb" {
    listen = "tcp:80"
    return = "route"
    server "a" { address = "10.77.0.13:8080" }
  }
  resource "vip" "address" { ip = "10.77.0.100/24" }
}`

// The table that keeps clients from being reset ends with the daemon, which therefore has to stay
// until the next director has taken over.
func TestAStoppedDirectorWaitsForTheNext(t *testing.T) {
	alongside(t)
	c := newCluster(t, 3)
	for _, host := range c.lab.Hosts() {
		c.must(hosts.Inside(c.lab.Init(host), func() error { return os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0) }))
	}
	c.configure("", routedBack)
	c.await("n1 directs", time.Minute, func(s *api.Status) bool { return c.settled(s) && holder(s, "address") == "n1" })
	mustExec(t, c.lab, "n1", "systemctl", "stop", "holdfast")
	if log := mustExec(t, c.lab, "n1", "sh", "-c", "journalctl --sync; journalctl -u holdfast"); !strings.Contains(log, "waiting for the next load balancer node") {
		t.Errorf("the daemon has not waited:\n%s", log)
	}
	s := c.await("another node directs", time.Minute, func(s *api.Status) bool { return holder(s, "address") != "" && holder(s, "address") != "n1" })
	if tables := mustExec(t, c.lab, "n1", "nft", "list", "tables"); len(s.FenceLog) > 0 || strings.Contains(tables, "holdfast") {
		t.Errorf("fencings: %+v; tables of n1: %s", s.FenceLog, tables)
	}
}
