package hosts_test

import (
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/hosts"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// routers have scripts that turn the lab's client into a router.
var routers = []struct{ name, program, start string }{
	{"bird2", "/usr/sbin/bird", `cat >/router.conf <<EOT
protocol device {}
protocol kernel { ipv4 { export all; }; }
protocol bfd {}
template bgp node { local as 65000; bfd on; error wait time 1, 5; ipv4 { import all; export none; }; }
protocol bgp from node { neighbor 10.77.0.11 as 65001; }
protocol bgp from node { neighbor 10.77.0.12 as 65001; }
protocol bgp from node { neighbor 10.77.0.13 as 65001; }
EOT
bird -c /router.conf -s /run/router.ctl`},
	{"frr", "/usr/lib/frr/bgpd", `cat >/etc/frr/frr.conf <<EOT
ip prefix-list service permit 10.99.0.1/32
router bgp 65000
 neighbor nodes peer-group
 neighbor nodes remote-as 65001
 neighbor nodes bfd
 neighbor 10.77.0.11 peer-group nodes
 neighbor 10.77.0.12 peer-group nodes
 neighbor 10.77.0.13 peer-group nodes
 address-family ipv4 unicast
  neighbor nodes prefix-list service in
EOT
install -d -o frr -g frr /run/frr
for daemon in zebra bfdd bgpd; do /usr/lib/frr/$daemon -d -P 0 >/$daemon.log 2>&1 || { cat /$daemon.log; exit 1; }; done
vtysh -b`},
}

// startRouter runs such a script, and makes the nodes reach an address through the router.
func (c *cluster) startRouter(script, address string) {
	const forward = "cd /proc/sys/net/ipv4; echo 1 >ip_forward; echo 0 | tee conf/*/send_redirects\n"
	mustExec(c.t, c.lab, hosts.Client, "sh", "-ec", forward+script)
	route := "ip route replace " + address + " via " + c.lab.Address(hosts.Client, 0).String()
	for _, node := range c.nodes { // the drop-in restores the route after a reboot
		mustExec(c.t, c.lab, node, "sh", "-ec", `$0; cd /etc/systemd/system; mkdir -p nginx.service.d
printf '[Service]\nExecStartPre=%s\n' "$0" >nginx.service.d/route.conf; systemctl daemon-reload`, route)
	}
}

// routedCluster runs the template bgp, and a local address that follows the routed one.
type routedCluster struct {
	*cluster
	routed *hosts.Probe
}

func TestRoutedAddress(t *testing.T) {
	for _, router := range routers {
		if _, err := os.Stat(router.program); err != nil {
			testenv.Missing(t, "needs %s (package %s)", router.program, router.name)
		}
	}
	for _, router := range routers {
		t.Run(router.name, func(t *testing.T) {
			c := routedCluster{cluster: newClusterOn(t, hosts.Config{Count: 3, Links: 1, WithClient: true})}
			c.enableNginx()
			c.startRouter(router.start, "10.99.0.1")
			c.configure("")
			c.follow("platforms.md", "Routed networks")
			mustExec(t, c.lab, "n1", "sh", "-ec", `printf 'resource "vip" "local_ip" {\nip = "10.77.0.100/24"\nwith = [routed]\n}\n' >/local.hcl; crm -y apply /local.hcl`)
			c.routed = c.lab.ProbeHTTP(netip.MustParseAddrPort("10.99.0.1:80"))
			t.Cleanup(c.routed.Stop)
			c.changeBirdConf()
			c.deleteRoute()
			c.cutPower()
			c.loseSessions()
			c.keepStaleRoute()
		})
	}
}

// awaitSessions waits until all sessions are up, and returns the node that serves the routed address.
func (c routedCluster) awaitSessions() string {
	c.await("all sessions are up", time.Minute, func(s *api.Status) bool {
		c.endQuarantine(s)
		for _, n := range s.Nodes {
			if n.Attributes["bgp_all_sessions"] != "passes" || n.Attributes["bgp_any_session"] != "passes" {
				return false
			}
		}
		return c.whole(s) && s.Roll == nil
	})
	return c.awaitServer(c.routed, "")
}

func (c routedCluster) changeBirdConf() {
	c.awaitSessions()
	const edit = `sed -i "s/multiplier [^;]*/multiplier $0/" /bgp.hcl; crm -y apply /bgp.hcl`
	if out, err := c.lab.Exec(c.t.Context(), "n1", "sh", "-c", edit, "many"); err == nil || !strings.Contains(out, "its check fails") {
		c.t.Fatalf("an invalid bird.conf was not refused:\n%s", out)
	}
	mustExec(c.t, c.lab, "n1", "sh", "-c", edit, "(1 + 2)")
}

func (c routedCluster) deleteRoute() {
	active := c.awaitSessions()
	mustExec(c.t, c.lab, active, "ip", "route", "flush", "table", "7413")
	testenv.Await(c.t, "the route is restored", func() bool { return mustExec(c.t, c.lab, active, "ip", "route", "show", "table", "7413") != "" })
}

func (c routedCluster) cutPower() {
	var local, routed []time.Duration
	for range repetitions(3) {
		active, began := c.awaitSessions(), time.Now()
		c.kill(active)
		c.awaitServer(c.routed, active)
		c.awaitServer(c.asked, active)
		local, routed = append(local, c.outage(began)), append(routed, c.routed.Outages(began, 0)[0].For())
	}
	c.t.Logf("outages: local %v, routed %v", local, routed)
	testenv.Within(c.t, "the routed address is back", median(routed), median(local)*3/2)
}

// loseSessions blocks BFD on the holder, and then BGP too.
func (c routedCluster) loseSessions() {
	active := c.awaitSessions()
	for _, fault := range []struct{ match, report string }{
		{"udp dport 3784", "BFD 10.77.0."},
		{"tcp sport 179 drop; tcp dport 179", "no BGP session"},
	} {
		mustExec(c.t, c.lab, active, "nft", "table inet filter { chain in { type filter hook input priority 0; "+fault.match+" drop; }; }")
		c.await("the status reports "+fault.report, time.Minute, func(s *api.Status) bool {
			for _, f := range s.Findings {
				if f.Node == active && strings.Contains(f.Text+f.Detail, fault.report) {
					c.t.Log(s.Health, f.Text, f.Detail)
					return s.Health != api.OK
				}
			}
			return false
		})
	}
	c.awaitServer(c.routed, active)
	mustExec(c.t, c.lab, active, "nft", "delete table inet filter")
}

// keepStaleRoute makes n1 announce the address after it has left. Its route is older and has the lowest router ID,
// so it would win a tie.
func (c routedCluster) keepStaleRoute() {
	if c.awaitSessions() != "n1" {
		mustExec(c.t, c.lab, "n1", "crm", "-y", "resource", "move", "routed", "n1")
	}
	mustExec(c.t, c.lab, "n1", "sh", "-ec", `cd /etc/systemd/system; mkdir bgp-announce.service.d
printf '[Service]\nExecStopPost=\nExecStop=sleep 1\n' >bgp-announce.service.d/stale.conf; systemctl daemon-reload
crm -y resource move routed n3`)
	c.awaitServer(c.routed, "n1")
	mustExec(c.t, c.lab, "n1", "sh", "-c", "birdc show route export router1 | grep 10.99.0.1")
}
