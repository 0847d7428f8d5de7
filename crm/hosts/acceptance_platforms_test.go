package hosts_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/fencing/hostagent"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

func TestTheHealthPortAnswersForAGroup(t *testing.T) {
	alongside(t)
	c := newClusterOn(t, hosts.Config{Count: 2, Links: 1, WithClient: true})
	c.configure("health-port = 8008", groupOn("n1"))
	c.expectOn("n1")
	client := http.Client{Transport: &http.Transport{DialContext: fromClient(c.lab), DisableKeepAlives: true}}
	expect := func(node, resource string, code int) {
		url := fmt.Sprintf("http://%s:8008/%s/health", c.lab.Address(node, 0), resource)
		testenv.Await(t, fmt.Sprint(url, " answers ", code), func() bool {
			res, err := client.Get(url)
			return err == nil && res.Body.Close() == nil && res.StatusCode == code
		})
	}
	expect("n1", "service", http.StatusOK)
	expect("n2", "service", http.StatusServiceUnavailable)
	mustExec(t, c.lab, "n1", "crm", "-y", "resource", "stop", "web")
	expect("n1", "address", http.StatusOK)
	expect("n1", "service", http.StatusServiceUnavailable)

	c.configure("health-port = 8008", groupOn("n1"), `group "unmonitored" {
  prefers  = { n1 = 50 }
  requires = "nothing"
  resource "vip" "second" { ip = "10.77.0.101" }
}`)
	expect("n1", "unmonitored", http.StatusOK)

	c.faulty.SetFault("n1", hostagent.Fault{Refuse: true}) // n2 stays without quorum
	c.kill("n1")
	expect("n2", "unmonitored", http.StatusOK)
	expect("n2", "service", http.StatusServiceUnavailable)
}

// The client stands for a network that answers ARP for a reserved address.
func TestANetworkThatAnswersARP(t *testing.T) {
	alongside(t)
	c := newClusterOn(t, hosts.Config{Count: 2, Links: 1, WithClient: true})
	c.configure("")
	mustExec(t, c.lab, hosts.Client, "ip", "address", "add", "10.77.0.100/32", "dev", "eth0")
	apply := func(more string) (string, error) {
		c.must(c.lab.Install("n1", hosts.File{Path: "/ip.hcl", Data: []byte("resource \"vip\" \"cloud_ip\" {\nip = \"10.77.0.100\"\n" + more + "\n}\n")}))
		return c.lab.Exec(t.Context(), "n1", "crm", "-y", "apply", "/ip.hcl")
	}
	if out, err := apply(""); err == nil || !strings.Contains(out, "check-duplicate = false if the network answers") || strings.Contains(out, "-F") {
		t.Errorf("the refusal should name the parameter, and not -F:\n%s", out)
	}
	_, err := apply("check-duplicate = false")
	c.must(err)
	mustExec(t, c.lab, "n1", "sh", "-c", "crm status | grep 'cloud_ip.*Started'")
}

// The slow check delays the unit's installation until after the probes are ordered.
func TestAProbeWaitsForAManagedUnit(t *testing.T) {
	alongside(t)
	c := newCluster(t, 2)
	c.configure("")
	c.must(c.lab.Install("n1", hosts.File{Path: "/unit.hcl", Data: []byte(`file "/etc/systemd/system/late.service" {
  restart = [late]
  check   = "sleep 2"
  content = "[Service]\nExecStart=sleep 600\n"
}
resource "systemd" "late" { unit = "late.service" }
`)}))
	if out := mustExec(t, c.lab, "n1", "crm", "-y", "apply", "/unit.hcl"); !strings.Contains(out, "start late") {
		t.Errorf("the unit has not started:\n%s", out)
	}
}
