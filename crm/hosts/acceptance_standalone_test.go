package hosts_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// plainGroup is an address and nginx. The argument is a line of the group.
func plainGroup(line string) string {
	return `defaults "resource" { resource-stickiness = 100 }
group "web" {
  ` + line + `
  resource "vip" "service_ip" { ip = "10.77.0.100" }
  resource "systemd" "service" { unit = "nginx.service" }
}
`
}

// plainCluster has nginx running on every node, and no fence device. An empty text applies the template address.
func plainCluster(t *testing.T, count int, text string) (c *cluster, active string) {
	alongside(t)
	c = newCluster(t, count, hosts.File{Path: "/own.hcl", Data: []byte(text)})
	c.enableNginx()
	mustExec(t, c.lab, "n1", "sh", "-ec", `[ -s /own.hcl ] || { rm /own.hcl; crm new address /own.hcl --var address=10.77.0.100/24; }; sed -i s/NAME/$0/ /own.hcl; crm -y apply /own.hcl`, c.name)
	c.awaitServer(c.asked, "")
	return c, holder(c.await("all vote", time.Minute, c.whole), "service_ip")
}

// awaitHolders waits until so many running nodes have the address.
func (c *cluster) awaitHolders(count int) (nodes []string) {
	c.t.Helper()
	testenv.Await(c.t, "the expected number of nodes has the address", func() bool {
		nodes = lists.Filter(c.nodes, func(node string) bool {
			return c.lab.On(node) && strings.Contains(mustExec(c.t, c.lab, node, "ip", "-br", "address"), "10.77.0.100/")
		})
		return len(nodes) == count
	})
	return nodes
}

// awaitHealth waits until the one-line status of a node has a level.
func (c *cluster) awaitHealth(node, level string) {
	c.t.Helper()
	var out string
	if !testenv.PollFor(testenv.Hang, func() bool {
		out = mustExec(c.t, c.lab, node, "sh", "-c", "crm status simple 2>&1; true")
		return strings.HasPrefix(out, "CLUSTER "+level)
	}) {
		c.t.Fatalf("%s is not %s: %s", node, level, out)
	}
}

// awaitAdoption waits until the cluster is whole, and checks that a node has kept the address without an outage.
func (c *cluster) awaitAdoption(node string, since time.Time) {
	c.t.Helper()
	c.await("the cluster adopts the address", time.Minute, func(s *api.Status) bool { return c.whole(s) && holder(s, "service_ip") == node })
	c.awaitServer(c.asked, "")
	if held := c.awaitHolders(1); held[0] != node {
		c.t.Errorf("the address has moved from %s to %s", node, held[0])
	}
	for _, o := range c.asked.Outages(since, 250*time.Millisecond) {
		testenv.Within(c.t, "a second outage", o.To.Sub(o.From), 250*time.Millisecond)
	}
}

func TestAPlainPairFailsOver(t *testing.T) {
	c, first := plainCluster(t, 2, "")
	c.awaitHealth(first, "OK")
	c.kill(first)
	second := c.awaitServer(c.asked, first)
	c.awaitHealth(second, "WARNING")

	t.Log("the survivor restarts its daemon, and then its peer returns")
	since := time.Now()
	mustExec(t, c.lab, second, "systemctl", "restart", "holdfast")
	c.boot(first)
	c.awaitAdoption(second, since)
	c.awaitHealth(second, "OK")

	t.Log("a partition heals")
	c.must(c.lab.Cut(second))
	c.awaitHolders(2)
	c.awaitServer(c.asked, second)
	c.must(c.lab.Heal(second))
	since = time.Now()
	c.awaitHolders(1)
	testenv.Within(t, "one holder remains", time.Since(since), time.Second)
	c.awaitAdoption(second, since)

	t.Log("only the cluster's port is blocked, and the holder's service breaks")
	mustExec(t, c.lab, second, "nft", "add table inet t; add chain inet t c { type filter hook input priority 0; }; add rule inet t c ip saddr "+c.lab.Address(first, 0).String()+" drop")
	c.awaitHealth(first, "WARNING")
	c.awaitHealth(second, "WARNING")
	const breakNginx = "echo broken >/etc/nginx/nginx.conf; systemctl stop nginx"
	mustExec(t, c.lab, second, "sh", "-c", breakNginx)
	c.awaitServer(c.asked, second)
	mustExec(t, c.lab, first, "sh", "-c", breakNginx)
	c.awaitHolders(0)
	c.awaitHealth(first, "CRITICAL")
}

func TestTheLastNodeServes(t *testing.T) {
	c, active := plainCluster(t, 3, plainGroup(`requires = "nothing"`))
	for range 2 {
		c.kill(active)
		active = c.awaitServer(c.asked, active)
		c.awaitHealth(active, "WARNING")
	}

	t.Log("another node boots alone, and releases the address when its daemon is stopped")
	c.kill(active)
	alone := c.nodes[(slices.Index(c.nodes, active)+1)%3]
	c.boot(alone)
	c.awaitServer(c.asked, active)
	mustExec(t, c.lab, alone, "systemctl", "stop", "holdfast")
	c.awaitHolders(0)
	mustExec(t, c.lab, alone, "systemctl", "start", "holdfast")
	c.awaitServer(c.asked, "")

	t.Log("the others return with nginx enabled, and then leave cleanly")
	since, others := time.Now(), lists.Filter(c.nodes, func(node string) bool { return node != alone })
	for _, node := range others {
		c.boot(node)
	}
	c.awaitAdoption(alone, since)
	for _, node := range others {
		mustExec(t, c.lab, node, "systemctl", "stop", "holdfast")
	}
	c.awaitHealth(alone, "WARNING")
	c.awaitServer(c.asked, "")
}

func TestANodeThatCrashedRepeatedlyStillTakesOver(t *testing.T) {
	c, active := plainCluster(t, 2, "")
	flapping := c.another(active)
	awaitOutput := func(node, command, text string, times int) {
		testenv.Await(t, command+" prints "+text, func() bool {
			return strings.Count(mustExec(t, c.lab, node, "sh", "-c", command+"; true"), text) >= times
		})
	}
	for round := range 3 {
		c.await("both nodes vote", time.Minute, c.mayFail)
		c.kill(flapping)
		awaitOutput(active, "journalctl -u holdfast", "fencing the other node", round+1)
		c.boot(flapping)
	}
	awaitOutput(flapping, "crm status", "3 times", 1)
	c.kill(active)
	c.awaitServer(c.asked, active)
}

func TestARemovedOnlyVoterDoesNotContinueItsCluster(t *testing.T) {
	c, _ := plainCluster(t, 2, "")
	mustExec(t, c.lab, "n2", "systemctl", "stop", "holdfast")
	c.kill("n1")
	mustExec(t, c.lab, "n2", "systemctl", "start", "holdfast")
	c.awaitHolders(1)
	mustExec(t, c.lab, "n2", "sh", "-ec", "crm -y cluster recover --from-minority --off n1; crm -y cluster remove n1")
	c.boot("n1")
	c.awaitHealth("n1", "WARNING")
	testenv.Await(t, "n1 runs its service without quorum", func() bool {
		return strings.Contains(mustExec(t, c.lab, "n1", "journalctl", "-b", "-u", "holdfast"), "by itself")
	})
	if out := mustExec(t, c.lab, "n1", "sh", "-c", "crm cluster status; true"); !strings.Contains(out, "removed") {
		t.Errorf("n1 does not name the cause:\n%s", out)
	}
	if held := c.awaitHolders(1); held[0] != "n2" {
		t.Errorf("%s has the address", held[0])
	}
}

func TestAMuteNodeDoesNotAttractTheTrafficOfAVirtualMAC(t *testing.T) {
	text := plainGroup("requires = \"nothing\"\nreaches = [\"10.77.0.200\"]")
	c, mute := plainCluster(t, 2, strings.Replace(text, `ip = "10.77.0.100"`, "\nip = \"10.77.0.100\"\ninterface = \"eth0\"\nmac = \"00:00:5e:00:01:33\"\n", 1))
	c.must(c.lab.AddCuts(hosts.Cut{From: mute, Link: hosts.AllLinks}))
	other := c.another(mute)
	c.awaitHealth(other, "WARNING")
	testenv.Await(t, "only the other node has the address", func() bool { return c.awaitHolders(1)[0] == other })
	c.awaitServer(c.asked, mute)
	since := time.Now()
	c.must(c.lab.Heal(mute))
	c.awaitAdoption(other, since)
}

func TestAPausedNodeLosesOnlyItsOwnCopy(t *testing.T) {
	for name, text := range map[string]string{
		"disabled": "options { fencing-enabled = false }\n" + plainGroup(""),
		"quorum":   plainGroup(`requires = "quorum"`),
		"nothing":  plainGroup(`requires = "nothing"`),
	} {
		t.Run(name, func(t *testing.T) {
			c, paused := plainCluster(t, 3, text)
			mustExec(t, c.lab, paused, "systemctl", "kill", "--kill-who=main", "-s", "STOP", "holdfast")
			c.must(c.lab.Cut(paused))
			active := c.awaitServer(c.asked, paused)
			c.awaitHealth(active, "WARNING")
			since, before := time.Now(), c.nginxInvocation(active)
			c.must(c.lab.Heal(paused))
			mustExec(t, c.lab, paused, "systemctl", "kill", "--kill-who=main", "-s", "CONT", "holdfast")
			if c.awaitAdoption(active, since); c.nginxInvocation(active) != before {
				t.Errorf("nginx was restarted on %s", active)
			}
		})
	}
}

func TestANewDaemonRemovesAnAddressThatWasChangedMeanwhile(t *testing.T) {
	c, active := plainCluster(t, 3, plainGroup(`requires = "nothing"`))
	isolated := lists.Filter(c.nodes, func(node string) bool { return node != active && node != "n1" })[0]
	c.must(c.lab.Cut(isolated))
	c.awaitHolders(2)
	mustExec(t, c.lab, isolated, "systemctl", "kill", "--kill-who=main", "-s", "STOP", "holdfast")
	c.awaitHealth("n1", "WARNING")
	mustExec(t, c.lab, "n1", "sh", "-ec", "sed -i s/0.100/0.101/ /own.hcl; crm -y -F apply /own.hcl")
	c.must(c.lab.Heal(isolated))
	mustExec(t, c.lab, isolated, "systemctl", "kill", "--kill-who=main", "-s", "KILL", "holdfast")
	c.awaitHolders(0)
}

func TestTheHealthPortAnswersWhileQuorumIsLostAndRegained(t *testing.T) {
	c, active := plainCluster(t, 2, plainGroup(`requires = "nothing"`)+`cluster "NAME" { health-port = 8008 }`)
	for _, node := range c.nodes { // only a clone's unit may be enabled
		mustExec(t, c.lab, node, "systemctl", "disable", "nginx")
	}
	c.awaitHealth(active, "OK")
	health := "curl --noproxy '*' -sf http://" + c.lab.Address(active, 0).String() + ":8008/web/health"
	mustExec(t, c.lab, active, "systemd-run", "-u", "balancer", "sh", "-c", "until "+health+"; do :; done; while "+health+" >/dev/null; do :; done")
	other := c.another(active)
	c.kill(other)
	c.awaitHealth(active, "WARNING")
	c.boot(other)
	c.awaitHealth(active, "OK")
	mustExec(t, c.lab, active, "systemctl", "is-active", "balancer")
}

func TestAFirstApplyWithoutADeviceStopsNothing(t *testing.T) {
	alongside(t)
	c := newCluster(t, 2, hosts.File{Path: "/own.hcl", Data: []byte(plainGroup(""))})
	for _, node := range c.nodes {
		mustExec(t, c.lab, node, "systemctl", "start", "nginx")
		out := mustExec(t, c.lab, "n1", "sh", "-c", "! crm -y apply /own.hcl 2>&1")
		for _, want := range []string{"nginx.service would stop", "add a fence device", `"watchdog"`, `requires = "nothing"`} {
			if !strings.Contains(out, want) {
				t.Errorf("the refusal lacks %q:\n%s", want, out)
			}
		}
		mustExec(t, c.lab, node, "systemctl", "is-active", "nginx")
	}
}

func TestAStopTimeoutDoesNotBlockAnUnfencedAddress(t *testing.T) {
	hangs := "\nunit = \"nginx.service\"\ncheck \"http\" { interval = \"1s\" }\nop \"stop\" { timeout = \"2s\" }\n"
	c, active := plainCluster(t, 2, strings.Replace(plainGroup(`requires = "nothing"`), `unit = "nginx.service"`, hangs, 1))
	mustExec(t, c.lab, active, "systemctl", "kill", "-s", "STOP", "nginx")
	c.awaitServer(c.asked, "")
}

func TestATrackedAddressSurvivesTheReturnOfQuorum(t *testing.T) {
	c, _ := plainCluster(t, 2, `
group "web" {
  requires = "nothing"
  meta { resource-stickiness = 100 }
  resource "vip" "service_ip" { ip = "10.77.0.100" }
}
cluster "NAME" { health-port = 8008 }
resource "track" "well" {
  command  = "/usr/bin/test ! -e /run/ill"
  requires = "nothing"
  clone {}
}
location "if_well" {
  resource = web
  rule {
    when  = !defined(node.attr.well) || node.attr.well != "passes"
    score = -INFINITY
  }
}`)
	c.kill("n1")
	c.kill("n2")
	c.boot("n2")
	c.awaitHolders(1)
	mustExec(t, c.lab, "n2", "touch", "/run/ill")
	c.awaitHolders(0)
	mustExec(t, c.lab, "n2", "rm", "/run/ill")
	c.awaitServer(c.asked, "")
	testenv.Await(t, "the health port answers without quorum", func() bool {
		_, err := c.lab.Exec(t.Context(), "n2", "curl", "--noproxy", "*", "-sf", "http://"+c.lab.Address("n2", 0).String()+":8008/web/health")
		return err == nil
	})
	since := time.Now()
	c.boot("n1")
	c.awaitAdoption("n2", since)
	if history := mustExec(t, c.lab, "n2", "crm", "history"); strings.Contains(history, "stopped service_ip") {
		t.Errorf("the leader has stopped the address:\n%s", history)
	}
}

func (c *cluster) nginxInvocation(node string) string {
	return mustExec(c.t, c.lab, node, "systemctl", "show", "-p", "InvocationID", "nginx")
}
