package hosts_test

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// enableNginx starts a web server on every node, outside the cluster. It serves the node's name.
func (c *cluster) enableNginx() {
	for _, node := range c.nodes {
		mustExec(c.t, c.lab, node, "sh", "-ec", "hostname >/srv/www/index.html; systemctl enable --now nginx")
	}
}

// awaitServer waits until a probe is answered by a node other than the given one, and returns that node.
func (c *cluster) awaitServer(p *hosts.Probe, other string) (node string) {
	c.t.Helper()
	since := time.Now()
	testenv.Await(c.t, "the client is served", func() bool {
		for _, a := range p.Answers() {
			if a.Asked.After(since) && a.Text != other {
				node = a.Text
			}
		}
		return node != ""
	})
	return node
}

func TestTheAddressTemplateAdoptsARunningService(t *testing.T) {
	alongside(t)
	c := newCluster(t, 3)
	c.enableNginx()
	invocations := func() (ids string) {
		for _, node := range c.nodes {
			ids += mustExec(t, c.lab, node, "systemctl", "show", "-p", "InvocationID,ActiveState", "nginx")
		}
		return ids
	}
	before := invocations()
	c.follow("floating-addresses.md", "Addresses without fencing or quorum", "10.0.0.", "10.77.0.",
		"2 nodes online, 3 resource", "3 nodes online, 4 resource", "apply web.hcl", "apply web.hcl >applied 2>&1")
	if out := c.script("n1", "cat /applied"); strings.Contains(out, "Warning") {
		t.Errorf("the apply warns:\n%s", out)
	}
	active := c.awaitServer(c.asked, "")
	c.await("all vote", time.Minute, func(s *api.Status) bool { return c.whole(s) && holder(s, "service_ip") == active })
	c.drill("crm -y drill", "^move service_ip to n3 +passed", "exit 0")
	c.drill("crm -y drill --fence", "no fence device can fence n2", "exit 1$")
	if after := invocations(); after != before {
		t.Errorf("nginx was restarted or stopped:\n%s\n%s", before, after)
	}
	c.kill(active)
	c.awaitServer(c.asked, active)
}
