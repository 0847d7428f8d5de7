package hosts_test

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
)

func TestASlowPeerStillFindsABlockedPort(t *testing.T) {
	const check = `/24"
  check "tcp" {
    address   = "10.77.0.100"
    port      = 80
    interval  = "2s"
    from-peer = true
  }`
	c := newDrillCluster(t, 2, strings.Replace(groupOn("n1"), `/24"`, check, 1))
	c.await("the check passes", time.Minute, func(*api.Status) bool {
		return strings.Contains(mustExec(t, c.lab, "n1", "journalctl", "-u", "holdfast"), "from n2: connected")
	})
	const input = "chain in { type filter hook input priority 0; "
	for _, node := range c.nodes { // each new connection between the daemons loses its first packet, which costs a second
		mustExec(t, c.lab, node, "nft", "table inet slow { set seen { type inet_service; flags dynamic; timeout 2s; }; "+input+
			"tcp sport @seen accept; tcp dport 7413 tcp flags syn add @seen { tcp sport } drop; }; }")
	}
	mustExec(t, c.lab, "n1", "nft", "table inet filter { "+input+"iif != lo tcp dport 80 drop; }; }")
	c.await("the check fails", time.Minute, func(s *api.Status) bool { return s.Health == api.Failed && len(s.Failures) > 0 })
}
