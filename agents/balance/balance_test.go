package balance

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/vishvananda/netlink"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// quickCheck notices a closed port as quickly as a check can, and does not mind a busy machine.
const quickCheck = "tcp port=81 interval=500ms timeout=1m fail-after=1 pass-after=1"

var full = testenv.Soak()

// held is the number of connections that tests hold open.
func held() int {
	if full {
		return 1000
	}
	return 90
}

func bothFamilies(t *testing.T, test func(*testing.T, *network)) {
	t.Run("IPv4", func(t *testing.T) { test(t, newNetwork(t, false)) })
	t.Run("IPv6", func(t *testing.T) { test(t, newNetwork(t, true)) })
}

// three starts the servers a, b and c, and returns the parameters for them with more pairs.
func (n *network) three(more ...string) ([]*backend, map[string]string) {
	servers := []*backend{n.serve(n.servers, "a", 11, 8080), n.serve(n.servers, "b", 12, 8080), n.serve(n.servers, "c", 13, 8080)}
	params := map[string]string{"address": n.virtual.String(), "listen": "tcp:80 udp:80", "server": list(servers...)}
	for pair := range slices.Chunk(more, 2) {
		params[pair[0]] = pair[1]
	}
	return servers, params
}

// reaches expects new connections at exactly these servers. With 80 connections, a server that has
// a quarter of the slots is missed once in ten billion runs.
func (n *network) reaches(protocol string, port uint16, servers string) {
	n.t.Helper()
	clients := n.connect(protocol, port, 80)
	if got := strings.Join(slices.Sorted(maps.Keys(spread(clients))), " "); got != servers {
		n.t.Errorf("new %s connections reach %q, want %q", protocol, got, servers)
	}
	for _, c := range clients {
		c.Close()
	}
}

func flushRuleset(t *testing.T) {
	c := &nftables.Conn{}
	c.FlushRuleset()
	must(t, c.Flush())
}

func TestConnectionsAreSpread(t *testing.T) {
	bothFamilies(t, func(t *testing.T, n *network) {
		servers, params := n.three()
		local := n.serve(n.directors[0], "local", 1, 8080)
		params["server"] = list(append(servers, local)...)
		lb := newNode(t, newCluster(), params).start()
		clients := n.connect("tcp", 80, 80)
		for _, s := range lb.status().Servers {
			if want := spread(clients)[s.Name]; s.Connections != want || want == 0 {
				t.Errorf("%s has %d connections, and the status says %d", s.Name, want, s.Connections)
			}
		}
		n.reaches("udp", 80, "a b c local")
		_, err := n.dialFrom(n.directors[0], "tcp", 80)
		must(t, err)

		lb.reload("server", list(servers...))
		if c := n.connect("tcp", 80, 1)[0]; c.seenAs != n.ip("in", 1).String() && c.seenAs != n.gateway.String() {
			t.Errorf("with masquerade the server sees %s", c.seenAs)
		}
		lb.reload("return", "route")
		if c := n.connect("tcp", 80, 1)[0]; c.seenAs != n.ip("out", 9).String() {
			t.Errorf("with route the server sees %s", c.seenAs)
		}
		lb.reload("sticky", "true")
		if got := spread(n.connect("tcp", 80, 20)); len(got) != 1 {
			t.Errorf("one client of a sticky service reaches %v", got)
		}

		lb.expect(agents.Stop, agents.OK)
		must(t, lb.agent.Close()) // this ends the hand-over
		tables, err := (&nftables.Conn{}).ListTables()
		must(t, err)
		s, _ := Parse(lb.params)
		flows, err := lb.agent.nft.Count(s.emptyTable(), nil)
		must(t, err)
		if files, _ := os.ReadDir(lb.agent.dir); len(tables)+len(flows.Open)+len(files) > 0 {
			t.Errorf("the stop left %v, %v and %v", tables, flows, files)
		}
	})
}

func TestServersWithoutAPortKeepThatOfTheClient(t *testing.T) {
	bothFamilies(t, func(t *testing.T, n *network) {
		a, b := n.serve(n.servers, "a", 11, 8005), n.serve(n.servers, "b", 12, 9000)
		newNode(t, newCluster(), map[string]string{
			"address": n.virtual.String(), "listen": "tcp:8000-8010", "server": "a=" + a.Address.String() + " " + list(b),
		}).start()
		n.reaches("tcp", 8005, "a b")
		if _, err := n.dialFrom(n.client, "tcp", 8011); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("a port beyond the range: %v", err)
		}
	})
}

func TestChangesTouchNoConnection(t *testing.T) {
	ways := []string{"masquerade"}
	if full {
		ways = append(ways, "route")
	}
	for _, way := range ways {
		t.Run(way, func(t *testing.T) {
			n, cluster := newNetwork(t, false), newCluster()
			servers, params := n.three("return", way)
			d := n.serve(n.servers, "d", 14, 8080)
			lb := newNode(t, cluster, params).start()
			busy := keepBusy(t, n.connect("tcp", 80, held()))
			set := func(s map[string]Setting) { cluster.change(func() { cluster.settings = s }); lb.status() }
			step := func(what, reached string, change func()) {
				t.Helper()
				change()
				report(t, what, busy.losses(), 0)
				n.reaches("tcp", 80, reached)
			}
			step("weights", "a b", func() { set(map[string]Setting{"a": {Weight: new(2)}, "c": {Weight: new(0)}}) })
			step("drain", "b c", func() { set(map[string]Setting{"a": {Drained: true}}) })
			step("a server added", "b c d", func() { lb.reload("server", list(append(servers, d)...)) })
			step("a server removed", "c d", func() { lb.reload("server", list(servers[0], servers[2], d)) })
			step("a port added", "c d", func() { lb.reload("listen", "tcp:80 tcp:443") })
			step("flush ruleset", "c d", func() {
				began := time.Now()
				flushRuleset(t)
				t.Logf("repaired after %s", lb.event(true).At.Sub(began))
			})
			step("the daemon is down", "c d", lb.restartDaemon)
			step("the daemon is back", "c d", func() { lb.expect(agents.Monitor, agents.OK); lb.watch() })
			step("flush ruleset before the cluster is known", "c d", func() { flushRuleset(t); lb.event(true) })
			step("ready", "a c d", func() { lb.agent.Join(cluster); set(nil) })
		})
	}
}

func report(t *testing.T, what string, lost, want int) {
	t.Helper()
	t.Logf("%s: lost %d of %d", what, lost, held())
	if lost != want {
		t.Errorf("%s: %d connections were lost, want %d", what, lost, want)
	}
}

func TestMoreSlotsKeepConnections(t *testing.T) {
	n := newNetwork(t, false)
	_, params := n.three()
	lb := newNode(t, newCluster(), params).start()
	busy := keepBusy(t, n.connect("tcp", 80, 30))
	lb.reload("slots", "6000")
	lb.expect(agents.Monitor, agents.OK)
	n.reaches("tcp", 80, "a b c")
	if lost := busy.losses(); lost > 0 {
		t.Errorf("lost %d of 30", lost)
	}
}

// The director moves and comes back, in the order of a group that has the virtual server first.
// The clients can reach the servers' own addresses, so they would reset a packet that is not translated.
func TestConnectionsOutliveTheirDirector(t *testing.T) {
	bothFamilies(t, func(t *testing.T, n *network) {
		_, params := n.three("return", "route")
		n.client.must(func() error { return netlink.RouteAdd(&netlink.Route{Gw: n.virtual.AsSlice()}) })
		moves(t, n, params)
	})
}

// The directors translate what the servers send to the outside, as their gateway mostly does. A client
// would reset a packet of its connection that got the director's address.
func TestConnectionsOutliveADirectorWhoseFirewallMasquerades(t *testing.T) {
	bothFamilies(t, func(t *testing.T, n *network) {
		_, params := n.three("return", "route")
		for _, d := range n.directors {
			c, err := nftables.New(nftables.WithNetNSFd(int(d.namespace)))
			must(t, err)
			firewall := c.AddTable(&nftables.Table{Name: "firewall", Family: nftables.TableFamilyINet})
			c.AddRule(&nftables.Rule{Table: firewall, Chain: c.AddChain(&nftables.Chain{
				Name: "out", Table: firewall, Type: nftables.ChainTypeNAT, Hooknum: nftables.ChainHookPostrouting, Priority: nftables.ChainPriorityNATSource,
			}), Exprs: []expr.Any{
				&expr.Meta{Key: expr.MetaKeyOIFNAME, Register: 1}, &expr.Cmp{Register: 1, Data: []byte("out\x00")}, &expr.Masq{},
			}})
			must(t, c.Flush())
			t.Cleanup(func() { c.DelTable(firewall); must(t, c.Flush()) })
		}
		moves(t, n, params)
	})
}

func TestWaitingClientsAreResetAfterAMoveWithMasquerade(t *testing.T) {
	bothFamilies(t, func(t *testing.T, n *network) {
		_, params := n.three()
		cluster := newCluster()
		from, to := newNode(t, cluster, params).start(), newNode(t, cluster, params)
		to.agent.nft.Namespace = int(n.directors[1].namespace)
		n.directors[0].address(netlink.AddrDel, "in", n.gateway) // IPv6 would masquerade behind it
		clients := n.connect("tcp", 80, held())
		n.directors[0].address(netlink.AddrDel, "out", n.virtual)
		from.expect(agents.Stop, agents.OK)
		to.expect(agents.Start, agents.OK)
		n.float(1)
		for _, c := range clients {
			if _, err := c.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) { // it sends nothing
				t.Fatal(err)
			}
		}
	})
}

func TestWaitingClientsOfARemovedServerAreResetAfterAMove(t *testing.T) {
	bothFamilies(t, func(t *testing.T, n *network) {
		servers, params := n.three("return", "route")
		cluster := newCluster()
		from := newNode(t, cluster, params).start()
		clients := n.connect("tcp", 80, held())
		from.reload("server", list(servers[1:]...))
		to := newNode(t, cluster, from.params)
		to.agent.nft.Namespace = int(n.directors[1].namespace)
		n.sink(0)
		from.expect(agents.Stop, agents.OK)
		to.expect(agents.Start, agents.OK)
		n.float(1)
		for _, c := range clients {
			if c.server != "a" {
				continue
			}
			if _, err := c.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) { // it sends nothing
				t.Fatal(err)
			}
		}
		report(t, "a move after a removal", keepBusy(t, clients).losses(), spread(clients)["a"])
	})
}

func moves(t *testing.T, n *network, params map[string]string) {
	cluster := newCluster()
	nodes := [2]*node{newNode(t, cluster, params), newNode(t, cluster, params)}
	nodes[1].agent.nft.Namespace = int(n.directors[1].namespace)
	nodes[0].start()
	busy := keepBusy(t, n.connect("tcp", 80, held()))
	busy.losses()
	for _, to := range []int{1, 0} {
		began := time.Now()
		n.sink(1 - to)
		nodes[1-to].expect(agents.Stop, agents.OK)
		nodes[to].expect(agents.Start, agents.OK)
		n.float(to)
		report(t, fmt.Sprintf("a move of %s", time.Since(began).Round(time.Millisecond)), busy.losses(), 0)
		counted := 0
		for _, s := range nodes[to].status().Servers {
			counted += s.Connections
		}
		if counted != held() {
			t.Errorf("the new director counts %d connections", counted)
		}
	}
}

func TestClientsOfADeadServerAreReset(t *testing.T) {
	bothFamilies(t, func(t *testing.T, n *network) {
		cluster := newCluster()
		cluster.noQuorum = true // traffic does not wait for the log
		// The verdict comes after the first keepalive probes, and clients answer only one such segment.
		n.client.set("ipv4/tcp_invalid_ratelimit", "600000")
		servers, params := n.three("checks", strings.Replace(quickCheck, "fail-after=1", "fail-after=4", 1))
		lb := newNode(t, cluster, params).start()
		lb.await(Good, Good, Good)
		streams, datagrams := n.connect("tcp", 80, held()), n.connect("udp", 80, 30)
		servers[0].sick() // it keeps its connections, and sends nothing on them
		for _, c := range streams {
			if c.server != "a" {
				continue
			}
			if _, err := c.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) { // it sends nothing
				t.Fatalf("a waiting client of the dead server: %v", err)
			}
		}
		t.Logf("the last reset came %s after the verdict", time.Since(time.UnixMilli(lb.status().Servers[0].Since)))
		report(t, "a dead server", keepBusy(t, streams).losses(), spread(streams)["a"])
		for _, c := range datagrams {
			before := c.server
			if err := c.greet("udp"); err != nil || (c.server == before) == (before == "a") {
				t.Errorf("a UDP client of %s is now at %q: %v", before, c.server, err)
			}
		}
		n.reaches("tcp", 80, "b c")
	})
}

func TestADrainedServerMayShutDownGracefully(t *testing.T) {
	n, cluster := newNetwork(t, false), newCluster()
	servers, params := n.three("checks", strings.Replace(quickCheck, "timeout=1m", "timeout=5s", 1), "listen", "tcp:80", "all-failed", "refuse")
	lb := newNode(t, cluster, params).start()
	lb.await(Good, Good, Good)
	clients := n.connect("tcp", 80, held())
	cluster.change(func() { cluster.settings = map[string]Setting{"a": {Drained: true}} })
	servers[0].sick()
	lb.await(Failed, Good, Good)
	busy := keepBusy(t, clients)
	report(t, "a drained server closes its port", busy.losses(), 0)
	cluster.change(func() { cluster.settings = nil })
	lb.await(Failed, Good, Good)
	report(t, "its drain ends too early", busy.losses(), 0)
	n.reaches("tcp", 80, "b c")
	servers[0].vanish()
	testenv.Await(t, "the clients of the silent server are reset", func() bool { return lb.status().Servers[0].Connections == 0 })
	report(t, "it falls silent", busy.losses(), spread(clients)["a"])
}

func TestWhenAllFail(t *testing.T) {
	n, cluster := newNetwork(t, false), newCluster()
	servers, params := n.three("checks", quickCheck)
	lb := newNode(t, cluster, params).start()
	lb.await(Good, Good, Good)
	for _, s := range servers {
		s.sick()
	}
	lb.await(Failed, Failed, Failed)
	if _, err := n.dialFrom(n.client, "tcp", 80); err != nil || lb.status().Fallback != Keep {
		t.Errorf("a wrong check stops the traffic: %v, %+v", err, lb.status())
	}
	lb.expect(agents.Monitor, agents.Degraded)

	lb.reload("sorry", n.serve(n.servers, "sorry", 20, 80).Endpoint())
	n.reaches("tcp", 80, "sorry")
	lb.reload("all-failed", "refuse")
	for _, protocol := range []string{"tcp", "udp"} {
		if _, err := n.dialFrom(n.client, protocol, 80); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("%s is not refused: %v", protocol, err)
		}
	}
	servers[1].recover()
	lb.await(Failed, Good, Failed)
	n.reaches("tcp", 80, "b")
	lb.expect(agents.Monitor, agents.OK)
}

// Losing the quorum fails the resource once. It then starts from the verdicts in the log.
func TestQuorum(t *testing.T) {
	n, cluster := newNetwork(t, false), newCluster()
	servers, params := n.three("checks", quickCheck, "quorum", "3")
	lb := newNode(t, cluster, params).start()
	lb.await(Good, Good, Good)
	servers[2].sick()
	want := "2 of 3 servers are healthy, but the quorum parameter requires 3 (c: tcp 10.0.1.13:81"
	if e, r := lb.event(false), lb.expect(agents.Monitor, agents.ErrGeneric); !strings.HasPrefix(r.Reason, want) || e.Reason != r.Reason {
		t.Errorf("the watch says %q, the monitor %q", e.Reason, r.Reason)
	}
	lb.expect(agents.Stop, agents.OK)
	testenv.Await(t, "the log has the verdict", func() bool { return cluster.Verdicts("lb")["c"].Why != "" })

	lb.expect(agents.Start, agents.OK)
	lb.expect(agents.Monitor, agents.Degraded)
	n.reaches("tcp", 80, "a b")

	lb.restartDaemon()
	lb.expect(agents.Monitor, agents.Degraded)
	n.reaches("tcp", 80, "a b")
	servers[2].recover()
	lb.await(Good, Good, Good)
	if r := lb.expect(agents.Monitor, agents.OK); r.Reason != recovered {
		t.Errorf("the recovery says %q", r.Reason)
	}
}

func TestAMistypedChangeLosesNoQuorum(t *testing.T) {
	n := newNetwork(t, false)
	servers, params := n.three("checks", quickCheck, "quorum", "3")
	lb := newNode(t, newCluster(), params).start()
	lb.await(Good, Good, Good)
	lb.reload("checks", "tcp port=9 interval=500ms")
	lb.await(Failed, Failed, Failed)
	lb.expect(agents.Monitor, agents.Degraded)
	lb.reload("checks", quickCheck)
	lb.await(Good, Good, Good)
	lb.reload("sticky", "true")
	servers[2].sick()
	lb.await(Good, Good, Failed)
	lb.expect(agents.Monitor, agents.ErrGeneric)
}

func TestServersOfAClone(t *testing.T) {
	n, cluster := newNetwork(t, false), newCluster()
	servers, params := n.three("server", "", "servers", "web", "port", "8080")
	lb := newNode(t, cluster, params).start()
	lb.expect(agents.Monitor, agents.Degraded)
	cluster.change(func() { cluster.instances = []Server{servers[0].Server, servers[1].Server} })
	lb.event(false)
	n.reaches("tcp", 80, "a b")
	clients := n.connect("tcp", 80, held())
	servers[0].vanish()
	cluster.change(func() { cluster.instances = []Server{servers[1].Server, servers[2].Server} })
	report(t, "a node of the clone is lost", keepBusy(t, clients).losses(), spread(clients)["a"])
	n.reaches("tcp", 80, "b c")
}

func TestAFlushWhileTheDaemonIsDownIsRepaired(t *testing.T) {
	n := newNetwork(t, false)
	_, params := n.three()
	lb := newNode(t, newCluster(), params).start()
	for _, probeFirst := range []bool{true, false} {
		lb.restartDaemon()
		flushRuleset(t)
		if probeFirst {
			lb.expect(agents.Monitor, agents.Degraded)
		}
		lb.watch()
		lb.expect(agents.Monitor, agents.OK)
		n.reaches("tcp", 80, "a b c")
	}

	lb.restartDaemon()
	flushRuleset(t)
	path := lb.agent.resource("lb").memoPath()
	text, err := os.ReadFile(path)
	must(t, err)
	must(t, os.WriteFile(path, []byte(strings.Replace(string(text), `"boot":"`, `"boot":"earlier-`, 1)), 0o600))
	lb.expect(agents.Monitor, agents.NotRunning)
}

func TestWhatAPersonDoesToATableInMaintenanceStays(t *testing.T) {
	n := newNetwork(t, false)
	_, params := n.three()
	lb := newNode(t, newCluster(), params).start()
	c, ours := &nftables.Conn{}, &nftables.Table{Family: nftables.TableFamilyINet, Name: "holdfast-lb"}
	for what, damage := range map[string]func(){
		"changed outside the cluster": func() { c.FlushSet(&nftables.Set{Table: ours, Name: "slots"}) },
		"was changed":                 func() { c.FlushTable(ours) },
		"was removed":                 func() { lb.byHand(agents.Stop) },
	} {
		lb.leftAlone.Store(true)
		damage()
		must(t, c.Flush())
		if e := lb.event(false); !strings.Contains(e.Reason, what) {
			t.Errorf("the watch says %q, want %q", e.Reason, what)
		}
		if st := lb.status(); !strings.Contains(st.Damage, what) {
			t.Errorf("the status says %q, want %q", st.Damage, what)
		}
		if _, err := n.dialFrom(n.client, "tcp", 80); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Errorf("the table %s, and a connection gives: %v", what, err)
		}
		lb.leftAlone.Store(false)
		lb.expect(agents.Monitor, agents.OK)
		n.reaches("tcp", 80, "a b c")
	}
}

func TestAFlushInMaintenanceLosesNoConnection(t *testing.T) {
	n := newNetwork(t, false)
	_, params := n.three()
	lb := newNode(t, newCluster(), params).start()
	busy := keepBusy(t, n.connect("tcp", 80, 20))
	lb.leftAlone.Store(true)
	for range 2 {
		flushRuleset(t)
		if e := lb.event(true); !strings.Contains(e.Reason, "restored") {
			t.Errorf("the watch says %q", e.Reason)
		}
		if lost := busy.losses(); lost > 0 {
			t.Errorf("%d connections were lost", lost)
		}
		lb.expect(agents.Monitor, agents.OK)
		n.reaches("tcp", 80, "a b c")
	}
}

func TestSilentConnectionsOutliveChangesAfterATakeover(t *testing.T) {
	bothFamilies(t, func(t *testing.T, n *network) {
		servers, params := n.three("return", "route")
		cluster := newCluster()
		from, to := newNode(t, cluster, params), newNode(t, cluster, params)
		from.agent.nft.Namespace = int(n.directors[1].namespace)
		n.sink(0)
		n.float(1)
		from.expect(agents.Start, agents.OK)
		clients := n.connect("tcp", 80, 60)
		n.sink(1)
		from.expect(agents.Stop, agents.OK)
		to.start()
		n.float(0)
		if to.status().Takeover.Reshuffled {
			t.Error("no slot has moved yet")
		}

		cluster.change(func() { cluster.settings = map[string]Setting{"a": {Drained: true}, "b": {Weight: new(9)}} })
		before := to.status().Takeover
		to.restartDaemon()
		to.expect(agents.Monitor, agents.OK)
		if after := to.status().Takeover; before == nil || after == nil || *after != *before || !after.Reshuffled {
			t.Errorf("the takeover is %v, and %v after a restart of the daemon", before, after)
		}
		report(t, "a drain and a weight", keepBusy(t, clients).losses(), 0)
		if got := spread(n.connect("tcp", 80, 60)); got["a"] > 0 {
			t.Errorf("new connections reach the drained server: %v", got)
		}

		to.reload("server", list(servers[1:]...))
		if got, want := to.status().Removed, (Remnant{servers[0].Endpoint(), spread(clients)["a"]}); len(got) != 1 || got[0] != want {
			t.Errorf("of the removed server remain %v, want %v", got, want)
		}
		to.reload("server", list(servers...))
		if got := to.status().Servers; got[0].Uncounted || !got[1].Uncounted {
			t.Errorf("only the servers of the start may have connections that are not counted: %+v", got)
		}
	})
}
