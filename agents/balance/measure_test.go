package balance

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/vishvananda/netlink"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// The tests of this file give the figures of docs/reference/load-balancing.md.
func measuring(t *testing.T) *network {
	if !full {
		t.Skip("left out: a measurement, for HOLDFAST_ACCEPTANCE=full")
	}
	return newNetwork(t, false)
}

func TestMeasureMoves(t *testing.T) {
	for _, c := range []struct {
		name, way                string
		routed, vipFirst, killed bool
		promised                 bool
	}{
		{name: "killed director", way: "route", routed: true, killed: true, promised: true},
		{name: "clients reach the servers", way: "route", routed: true, promised: true},
		{name: "vip first", way: "route", vipFirst: true},
		{name: "masquerade", way: "masquerade"},
	} {
		t.Run(c.name, func(t *testing.T) {
			n, cluster := measuring(t), newCluster()
			_, params := n.three("return", c.way)
			if c.routed {
				n.client.must(func() error { return netlink.RouteAdd(&netlink.Route{Gw: n.virtual.AsSlice()}) })
			}
			from, to := newNode(t, cluster, params).start(), newNode(t, cluster, params)
			to.agent.nft.Namespace = int(n.directors[1].namespace)
			busy := keepBusyWithin(t, n.connect("tcp", 80, held()), 8*time.Second)
			busy.losses()
			steps := []func(){func() { n.sink(0) }, func() { from.expect(agents.Stop, agents.OK) }, func() { to.expect(agents.Start, agents.OK) }, func() { n.float(1) }}
			order := []int{0, 1, 2, 3}
			if c.vipFirst {
				order = []int{1, 0, 3, 2}
			} else if c.killed {
				order = []int{2, 3}
				for _, side := range []string{"out", "in"} {
					must(t, netlink.LinkSetDown(n.directors[0].link(side)))
				}
			}
			for _, i := range order {
				steps[i]()
			}
			lost := busy.losses()
			t.Logf("lost %d of %d", lost, held())
			if (lost == 0) != c.promised {
				t.Error("the manual says otherwise")
			}
		})
	}
}

func TestMeasureFlushWithoutTheDaemon(t *testing.T) {
	n := measuring(t)
	_, params := n.three()
	lb := newNode(t, newCluster(), params).start()
	busy := keepBusyWithin(t, n.connect("tcp", 80, held()), 8*time.Second)
	lb.restartDaemon()
	flushRuleset(t)
	lb.expect(agents.Monitor, agents.Degraded)
	t.Logf("lost %d of %d", busy.losses(), held())
}

func TestMeasureManyChanges(t *testing.T) {
	n, cluster := measuring(t), newCluster()
	_, params := n.three()
	lb := newNode(t, cluster, params).start()
	busy := keepBusy(t, n.connect("tcp", 80, 99))
	for i := range 1000 {
		cluster.change(func() {
			cluster.settings = map[string]Setting{"abc"[i%3:][:1]: {Drained: i%2 == 0, Weight: new(2 + i%5)}}
		})
		lb.status() // returns when the kernel has the change
	}
	if lost := busy.losses(); lost > 0 {
		t.Errorf("lost %d of 99", lost)
	}
}

func TestMeasureRotation(t *testing.T) {
	n := measuring(t)
	servers, params := n.three("checks", "tcp port=81 interval=1s timeout=500ms fail-after=3 pass-after=2")
	lb := newNode(t, newCluster(), params).start()
	lb.await(Good, Good, Good)
	a := servers[0]
	took := func(what string, limit time.Duration, change func(), state State) {
		began := time.Now()
		change()
		testenv.Await(t, "the kernel has the change", func() bool { // a status would add its count of all tracked connections
			first := lb.agent.resource("lb").applied.Load().Targets[0]
			return (first.Address == a.addrPort() && first.Weight > 0) == (state == Good)
		})
		t.Logf("%s after %s; the limit is %s", what, time.Since(began).Round(time.Millisecond), limit)
		if time.Since(began) > limit {
			t.Error("that is too late")
		}
	}
	for range 3 { // each change comes just after a check: the worst case
		took("closed port: out", 3500*time.Millisecond, a.sick, Failed)
		took("back", 2*time.Second, a.recover, Good)
		took("silent: out", 3500*time.Millisecond, a.vanish, Failed)
		took("back", 2*time.Second, func() { a.on.address(netlink.AddrAdd, "in", a.Address) }, Good)
	}
}

func processorTime(t *testing.T) time.Duration {
	var u syscall.Rusage
	must(t, syscall.Getrusage(syscall.RUSAGE_SELF, &u))
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

func TestMeasureOperations(t *testing.T) {
	for _, c := range [][2]int{{3, 4093}, {MaxServers, 4093}, {MaxServers, 16384}} {
		count, slots := c[0], fmt.Sprint(c[1])
		t.Run(fmt.Sprint(count, " servers, ", slots, " slots"), func(t *testing.T) {
			n := measuring(t)
			var servers []string
			for i := range count {
				servers = append(servers, fmt.Sprintf("s%d=%s", i, n.ip("in", 110+i)))
			}
			lb := newNode(t, newCluster(), map[string]string{"address": n.virtual.String(), "listen": "tcp:80", "slots": slots, "server": strings.Join(servers, " ")})
			cost := func(what string, f func()) {
				began, used := time.Now(), processorTime(t)
				f()
				t.Logf("%s: %s, %s of processor time", what, time.Since(began), processorTime(t)-used)
			}
			cost("start", func() { lb.expect(agents.Start, agents.OK) })
			cost("first monitor", func() { lb.expect(agents.Monitor, agents.OK) })
			cost("monitor", func() { lb.expect(agents.Monitor, agents.OK) })
			cost("a server less", func() { lb.reload("server", strings.Join(servers[1:], " ")) })
			lb.watch()
			cost("repair", func() { flushRuleset(t); lb.event(true) })
			cost("stop", func() { lb.expect(agents.Stop, agents.OK) })
		})
	}
}
