package api

import (
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/policy"
)

func TestNothingIsHandedToAFailingInstance(t *testing.T) {
	f, c := withResults(t, `
options { fencing-enabled = false }
resource "process" "db" {
  command = "/bin/db"
  clone {}
}
resource "process" "ip" {
  command = "/bin/ip"
  with    = [db]
  prefers = { n1 = 150, n2 = 100 }
}`)
	for _, x := range []struct {
		fails   string
		refused bool
	}{{"n3", false}, {"n2", true}, {"n1", false}} {
		f.degrade(x.fails, policy.CheckNotPassed+"500")
		_, standby := c.Node(t.Context(), "n1", "standby", NodeRequest{}, true)
		_, ban := c.Resource(t.Context(), "ip", "ban", ResourceRequest{Node: "n1"}, true)
		for _, err := range []error{standby, ban} {
			if (err != nil && strings.Contains(err.Error(), "ip may not work on n2: db fails there")) != x.refused {
				t.Errorf("once %s fails too: %v", x.fails, err)
			}
		}
	}
}
