package vip

import (
	"errors"
	"net"
	"net/netip"
	"testing"

	"github.com/vishvananda/netlink"

	"github.com/holdfast-ha/holdfast/agents"
)

// members are the other nodes: one on our network, one behind a gateway of it.
func members() []netip.Addr {
	return []netip.Addr{testAddr("10.77.0.2"), testAddr("fd77::2"), testAddr("10.88.0.3")}
}

// newCluster is a node whose neighbour is another node, with a second interface that leads elsewhere.
func newCluster(t *testing.T) *Agent {
	t.Helper()
	newSegment(t)
	svc := &netlink.Veth{LinkAttrs: netlink.LinkAttrs{Name: "svc0"}, PeerName: "svc1"}
	if err := netlink.LinkAdd(svc); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { netlink.LinkDel(svc) })
	lan, err := netlink.LinkByName("lan0")
	if err == nil {
		err = netlink.RouteAdd(&netlink.Route{LinkIndex: lan.Attrs().Index, Gw: net.IPv4(10, 77, 0, 2)})
	}
	if err := errors.Join(err, setUp("lo"), setUp("svc1"), setUp("svc0", "10.66.0.1/24")); err != nil {
		t.Fatal(err)
	}
	a := newAgent(t)
	a.Join(members)
	return a
}

// ways are how the kernel reaches the other nodes.
func ways(t *testing.T) (out [3]way) {
	t.Helper()
	for i, ip := range members() {
		w, known := wayTo(ip)
		if !known {
			t.Fatalf("nothing leads to %s", ip)
		}
		w.width = 0
		out[i] = w
	}
	return out
}

const (
	lost   = "can no longer reach the other nodes; "
	theLan = `write interface = "lan0" and prefix = 24; alternatively, write prefix = 32 to add only this address to `
)

// An address that would take the cluster's network away is refused by the check and by the
// start, however it was put into force, and the interface is not touched.
func TestNoAddressCutsTheNodeOff(t *testing.T) {
	a := newCluster(t)
	before, reached := addresses(t), ways(t)
	for params, want := range map[string]string{
		"ip=10.77.0.120 prefix=24 interface=lo":   "not configured: parameter interface: with 10.77.0.120/24 on lo the node treats all of 10.77.0.0/24 as local addresses and " + lost + theLan + "lo",
		"ip=10.1.0.1/5 interface=lo":              "not configured: parameter interface: with 10.1.0.1/5 on lo the node treats all of 8.0.0.0/5 as local addresses and " + lost + "write prefix = 32",
		"ip=fd77::9/64 interface=lo":              `not configured: parameter interface: with fd77::9/64 on lo the node treats all of fd77::/64 as local addresses and ` + lost + `write interface = "lan0" and prefix = 64; alternatively, write prefix = 128 to add only this address to lo`,
		"ip=10.77.0.2/32 interface=lo":            "not configured: parameter interface: with 10.77.0.2/32 on lo the node treats all of 10.77.0.2/32 as local addresses and " + lost + theLan + "lo",
		"ip=10.77.0.120 prefix=24 interface=svc0": "not installed: parameter interface: with 10.77.0.120/24 on svc0 the node routes all of 10.77.0.0/24 to that interface and " + lost + theLan + "svc0",
		"ip=10.77.0.120 prefix=25 interface=svc0": "not installed: parameter interface: with 10.77.0.120/25 on svc0 the node routes all of 10.77.0.0/25 to that interface and " + lost + theLan + "svc0",
		"ip=10.66.0.120 prefix=2":                 "not installed: parameter prefix: with 10.66.0.120/2 on svc0 the node routes all of 0.0.0.0/2 to that interface and " + lost + "write prefix = 24",
		"ip=10.77.0.120 prefix=8":                 "not installed: parameter prefix: with 10.77.0.120/8 on lan0 the node routes all of 10.0.0.0/8 to that interface and " + lost + "write prefix = 24",
	} {
		req := request(written(params))
		expectRun(t, a, req, agents.ValidateAll, want)
		expectRun(t, a, req, agents.Start, want)
		if after := addresses(t); after != before {
			t.Fatalf("%s: the addresses were %s and are %s", params, before, after)
		}
	}
	// Certain to reach them as before.
	for _, params := range []string{
		"ip=10.77.0.120/32 interface=lo", "ip=192.0.2.1/24 interface=lo", "ip=10.77.0.120", "ip=10.77.0.120/25", "ip=10.77.0.120/32 interface=svc0",
		"ip=10.66.0.120/24 interface=svc0", "ip=fd77::9", "ip=192.0.2.1/24 interface=lan0",
	} {
		req := request(written(params))
		want := "ok"
		if req.Params["ip"] == "10.77.0.120/32" {
			want = "ok: parameter interface: the network of 10.77.0.120 is on lan0, which will not receive announcements when the address moves"
		}
		expectRun(t, a, req, agents.ValidateAll, want)
		expectRun(t, a, req, agents.Start, "ok")
		if now := ways(t); now != reached {
			t.Errorf("%s: the other nodes are reached by %v, and were by %v", params, now, reached)
		}
		expectRun(t, a, req, agents.Stop, "ok")
	}
}

// An interface has lost its own address, as with an old lease, so that the other node is reached over
// another one. The address can have this node again when that is over.
func TestStartAwaitsTheWayToTheOthers(t *testing.T) {
	a := newCluster(t)
	a.Join(func() []netip.Addr { return []netip.Addr{testAddr("10.66.0.2")} })
	svc, err := netlink.LinkByName("svc0")
	if err == nil {
		err = changeAddress(netlink.AddrDel, svc, "10.66.0.1/24")
	}
	if err != nil {
		t.Fatal(err)
	}
	req := request(written("ip=10.66.0.120/24 interface=svc0"))
	if r := run(a, req, agents.Start); r.Code != agents.ErrInstalled || !r.Lacks {
		t.Errorf("%s, and it is taken for a lack: %t", r, r.Lacks)
	}
	told := make(chan bool, 1)
	go func() { told <- a.Await(t.Context(), req) }()
	if err := changeAddress(netlink.AddrAdd, svc, "10.66.0.1/24"); err != nil {
		t.Fatal(err)
	}
	if !<-told {
		t.Error("the interface has its address back, and nobody was told")
	}
	expectRun(t, a, req, agents.Start, "ok")
	expectRun(t, a, req, agents.Stop, "ok")
}

// Without a word of the other nodes, as before there is a cluster, the machine's own networks are
// enough to doubt an address. A start goes by what is certain.
func TestNoAddressSwallowsANetwork(t *testing.T) {
	a := newCluster(t)
	a.Join(func() []netip.Addr { return nil })
	for params, want := range map[string]string{
		"ip=10.66.0.9/24 interface=lo": `not installed: parameter interface: with 10.66.0.9/24 on lo the node treats all of 10.66.0.0/24 as local addresses and can no longer reach the machines in that network; write interface = "svc0" and prefix = 24; alternatively, write prefix = 32 to add only this address to lo`,
		"ip=10.66.0.9/2":               "not installed: parameter prefix: with 10.66.0.9/2 on svc0 the node routes all of 0.0.0.0/2 to that interface and can no longer reach the machines in that network; write prefix = 24",
		"ip=10.66.0.9/32 interface=lo": "ok: parameter interface: the network of 10.66.0.9 is on svc0, which will not receive announcements when the address moves",
		"ip=10.66.0.9/24":              "ok",
	} {
		expectRun(t, a, request(written(params)), agents.ValidateAll, want)
	}
}

// A running address is judged as if it were started anew with the new parameters: it neither
// proves that its new interface is there, nor stands in its own way.
func TestChangeOfARunningAddress(t *testing.T) {
	a := newCluster(t)
	expectRun(t, a, request(written("ip=10.77.0.120")), agents.Start, "ok")
	for params, want := range map[string]string{
		"ip=10.77.0.120":                           "ok",
		"ip=10.77.0.120 interface=lan0":            "ok",
		"ip=10.77.0.120 interface=svc0":            "not installed: parameter interface: the network of 10.77.0.120 is on lan0, so the address would be unreachable on svc0; omit the parameter, or set prefix = 32",
		"ip=10.77.0.120/32 interface=svc0":         "ok: parameter interface: the network of 10.77.0.120 is on lan0, which will not receive announcements when the address moves",
		"ip=10.77.0.120 interface=lan1":            `not installed: parameter interface: there is no lan1 on this node (it has lo, lan0, svc1, svc0); did you mean "lan0"?`,
		"ip=10.77.0.120/24 interface=lo":           "not configured: parameter interface: with 10.77.0.120/24 on lo the node treats all of 10.77.0.0/24 as local addresses and " + lost + theLan + "lo",
		"ip=10.77.0.120 interface=lan0 label=web0": `ok: parameter label: "web0" does not begin with the interface's name; ifconfig and others expect a label such as "lan0:1"`,
	} {
		expectRun(t, a, request(written(params)), agents.ValidateAll, want)
	}
	expectRun(t, a, request(written("ip=10.77.0.120")), agents.Stop, "ok")
	expectRun(t, a, request(written("ip=10.77.0.1 interface=svc0")), agents.ValidateAll,
		"ok: 10.77.0.1 is already assigned to lan0 on this node; if it is the machine's own address, use another address; if it is a leftover, remove it")
}
