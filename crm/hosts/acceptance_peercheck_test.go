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
	const input = "table inet filter { chain in { type filter hook input priority 0; "
	// Each new connection to n2's daemon loses two packets, which delays it by at least 2 s.
	mustExec(t, c.lab, "n2", "nft", input+"tcp dport 7413 tcp flags syn numgen inc mod 3 != 2 drop; }; }")
	mustExec(t, c.lab, "n1", "nft", input+"iif != lo tcp dport 80 drop; }; }")
	c.await("the peer's result is reported", time.Minute, func(s *api.Status) bool {
		return s.Health != api.OK && strings.Contains(strings.Join(s.Reasons, "\n"), "from n2")
	})
}
