package hosts_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
)

// newDrillCluster runs the service on n1, where the drills run too.
func newDrillCluster(t *testing.T, count int, group string) *cluster {
	alongside(t)
	c := newCluster(t, count)
	c.configure("", group)
	c.expectOn("n1")
	c.await("all vote", time.Minute, func(s *api.Status) bool { return c.whole(s) && (count > 2 || c.readyToTakeOver(s)) })
	return c
}

// drill runs a shell command on n1, matches its output and exit code, and checks that no rule remains.
func (c *cluster) drill(command string, patterns ...string) {
	c.t.Helper()
	out, err := c.lab.Exec(c.t.Context(), "n1", "sh", "-c", command+"; echo exit $?")
	c.must(err)
	c.t.Logf("n1# %s\n%s", command, out)
	for _, pattern := range patterns {
		if !regexp.MustCompile("(?m)" + pattern).MatchString(out) {
			c.t.Fatalf("the output does not match %q", pattern)
		}
	}
	client := c.client("n1")
	defer client.Close()
	st, err := client.State(c.t.Context())
	if c.must(err); len(st.Settings.Rules)+len(st.Settings.Moves) > 0 {
		c.t.Fatalf("rules remain: %+v", st.Settings)
	}
}

// beforeNginx makes a node run a command whenever nginx starts.
func (c *cluster) beforeNginx(node, command string) {
	c.must(c.lab.Install(node, hosts.File{Path: "/etc/systemd/system/nginx.service.d/test.conf", Data: []byte("[Service]\nExecStartPre=" + command + "\n")}))
	mustExec(c.t, c.lab, node, "systemctl", "daemon-reload")
}

func TestDrillPasses(t *testing.T) {
	for name, count := range map[string]int{"two": 2, "three": 3} {
		t.Run(name, func(t *testing.T) {
			c := newDrillCluster(t, count, groupOn("n1"))
			c.drill("crm drill", "move service to n2", "confirm in advance with -y", "exit 64")
			c.drill("crm drill nothing", `there is no resource "nothing"`, "exit 105")
			c.drill("crm drill --fence --dry-run", "^  fence n2", "do not fence n1", "exit 0")
			if count == 2 {
				c.follow("drills.md", "Drills", "crm drill --fence", "crm drill --fence 2>&1 | tee drilled; test $PIPESTATUS = 0")
			} else {
				_, err := c.lab.Exec(t.Context(), "n1", "bash", "-c", "set -o pipefail; crm -y drill --fence 2>&1 | tee /drilled")
				c.must(err)
			}
			c.drill("cat /drilled", `^move service to n2 +passed +10.77.0.100 +\d`, `^fence n2 +passed +10.77.0.100 +\d`, "Did not fence n1")
			c.expectOn("n1")
			c.neverTwo()
		})
	}
}

func TestDrillOfADatabase(t *testing.T) {
	alongside(t)
	postgres := served{
		file: "postgres-replica/postgres.hcl", address: "192.0.2.102", vip: "db_ip", edits: []string{"/15/", "/" + postgresVersion(t) + "/"},
		files: []hosts.File{{Path: "/prepare", Data: []byte(prepare)}}, connect: connectPostgres,
		prepare: script(fmt.Sprintf(`bash -c "$(cat /prepare)" %s %q`, postgresVersion(t), createRole(t))),
	}
	c := postgres.apply(t)
	primary := postgres.awaitOK(c)
	c.drill("crm -y drill --fence", `^move db-clone to n3 +passed +10.77.0.100`, `^fence n3 +passed +10.77.0.100`, "exit 0")
	if now := postgres.awaitOK(c); now != primary {
		t.Errorf("the primary is on %s instead of %s", now, primary)
	}
}

func TestDrillMeasuresWhatAClientSees(t *testing.T) {
	const check = `/24"
  check "http" {
    address   = "10.77.0.100"
    from-peer = true
  }`
	c := newDrillCluster(t, 3, strings.Replace(groupOn("n1", "avoids = [n3]"), `/24"`, check, 1))
	c.beforeNginx("n2", "sleep 3")
	began := time.Now()
	c.drill("crm -y -o json drill web >/report", "do not move service to n3", "exit 0")
	var report struct {
		Steps []struct {
			Outages []struct {
				From string
				MS   int64 `json:"outage-ms"`
			}
		}
	}
	c.must(json.Unmarshal([]byte(mustExec(t, c.lab, "n1", "cat", "/report")), &report))
	got, seen := report.Steps[len(c.nodes)].Outages[0], c.outage(began)
	t.Logf("the drill measured %d ms, and the client %s", got.MS, ms(seen))
	if got.From != "n3" || (time.Duration(got.MS)*time.Millisecond-seen).Abs() > limit(300*time.Millisecond) {
		t.Errorf("wrong measurement: %+v", got)
	}
}

func TestDrillFindsABrokenNode(t *testing.T) {
	c := newDrillCluster(t, 3, groupOn("n1"))
	mustExec(t, c.lab, "n2", "nft", "table inet filter { chain in { type filter hook input priority 0; ip daddr 10.77.0.100 drop; }; }")
	c.drill("crm -y drill --timeout 15s", "failed to move service to n2: .* does not reach address", "exit 1$")
	c.expectOn("n1")
	c.drill("crm -y drill --no-probe", "exit 0")
	mustExec(t, c.lab, "n2", "nft", "delete table inet filter")

	mustExec(t, c.lab, "n2", "sh", "-c", "echo mistake >>/etc/nginx/nginx.conf")
	c.drill("crm -y drill", "the start of web failed on n2", "^move service to n3 +not-run", "exit 1$")
	c.awaitOn(time.Now(), time.Minute, "n2")
	c.await("the cluster is idle", time.Minute, c.settled)
	c.drill("crm -y drill", "cannot fail over to n2: the start of web failed", "exit 1$")
	c.neverTwo()
}

func TestDrillFindsSwappedDevices(t *testing.T) {
	c := newDrillCluster(t, 3, groupOn("n1"))
	// Validation notices this swap, unlike one of cables, so the apply needs -F.
	c.device += "\npcmk_host_map = \"n1:n1;n2:n3;n3:n2\""
	c.must(c.lab.Install("n1", hosts.File{Path: "/test.hcl", Data: []byte(c.document("", groupOn("n1")))}))
	mustExec(t, c.lab, "n1", "crm", "-y", "-F", "apply", "/test.hcl")
	c.drill("crm -y drill --fence", "failed to fence n2: .*n3", "^fence n3 +not-run", "exit 1$")
	c.neverTwo()
}

// The service prefers n1 more than it sticks, so the drill needs a rule to take it away.
func TestDrillIsInterrupted(t *testing.T) {
	c := newDrillCluster(t, 2, strings.Replace(groupOn("n1"), "= 50", "= 5000", 1))
	c.drill("crm -y drill", "^move service to n2 and back +passed", "exit 0")
	c.beforeNginx("n2", `sh -c 'until rm /run/proceed; do sleep 0.1; done'`)
	for _, signal := range []string{"INT", "TERM", "HUP"} {
		c.drill("crm -y drill & until crm status | grep -q 'web.*Starting n2'; do sleep 0.1; done; kill -"+signal+" $!; wait $!", "and back +interrupted", "exit 1$")
		mustExec(t, c.lab, "n2", "touch", "/run/proceed")
		c.await("the service returns", time.Minute, func(s *api.Status) bool { return c.settled(s) && holder(s, "web") == "n1" })
	}
	c.neverTwo()
}
