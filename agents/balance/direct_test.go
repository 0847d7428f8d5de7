package balance

import (
	"errors"
	"net"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents"
)

// serveDirectly starts a server on a machine of its own, which has the virtual address and answers
// the client without the director.
func (n *network) serveDirectly(name string, host int, method string) *backend {
	m := newMachine(n.t, false)
	n.plug(m, "in", host)
	n.plug(m, "out", host)
	holder := "lo"
	if method == "tunnel" {
		holder = map[bool]string{false: "tunl0", true: "ip6tnl0"}[n.ipv6]
	}
	var link netlink.Link
	if m.do(func() (err error) { link, err = netlink.LinkByName(holder); return err }) != nil {
		n.t.Skip("left out: needs the modules ipip and ip6_tunnel")
	}
	m.must(func() error {
		return errors.Join(netlink.LinkSetUp(link), netlink.AddrAdd(link, &netlink.Addr{IPNet: netlink.NewIPNet(n.virtual.AsSlice()), Flags: unix.IFA_F_NODAD}))
	})
	m.set("ipv4/conf/all/arp_ignore", "1")
	m.set("ipv4/conf/all/rp_filter", "0")
	m.set("ipv4/conf/"+holder+"/rp_filter", "0")
	m.set("ipv4/conf/in/rp_filter", "0")
	b := n.serve(m, name, host, 80)
	go accept(m.listen(n.virtual, 80), func(c net.Conn) {
		c.Write([]byte(name + "\n"))
		echo(n.t.Context(), c)
	})
	return b
}

func TestIPVS(t *testing.T) {
	needsNamespace(t)
	if err := New(Config{}).lvs.Available(); err != nil {
		t.Skip("left out:", err)
	}
	for _, method := range []string{"direct", "tunnel"} {
		t.Run(method, func(t *testing.T) {
			bothFamilies(t, func(t *testing.T, n *network) { testIPVS(t, n, method) })
		})
	}
}

func testIPVS(t *testing.T, n *network, method string) {
	a, b := n.serveDirectly("a", 11, method), n.serveDirectly("b", 12, method)
	n.directors[0].set("ipv4/vs/expire_nodest_conn", "1")
	cluster := newCluster()
	lb := newNode(t, cluster, map[string]string{
		"address": n.virtual.String(), "listen": "tcp:80 udp:80", "method": method, "server": list(a, b), "checks": quickCheck,
	}).start()
	lb.await(Good, Good)
	clients := n.connect("tcp", 80, 40)
	if st, got := lb.status(), spread(clients); len(got) != 2 || st.Servers[0].Connections != got["a"] {
		t.Errorf("the connections are %v, and the status is %+v", got, st)
	}
	cluster.change(func() { cluster.settings = map[string]Setting{"a": {Drained: true}} })
	lb.await(Drained, Good)
	n.reaches("tcp", 80, "b")
	lb.restartDaemon()
	lb.expect(agents.Monitor, agents.OK)
	lb.reload("sticky", "true")
	talk := func(c *client) error {
		c.SetDeadline(time.Now().Add(patience))
		c.Write([]byte("t"))
		_, err := c.Read(make([]byte, 1))
		return err
	}
	for _, c := range clients {
		must(t, talk(c))
	}
	a.sick()
	lb.await(Failed, Good)
	for _, c := range clients {
		if err := talk(c); errors.Is(err, syscall.ECONNRESET) != (c.server == "a") || errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("a client of %s: %v", c.server, err)
		}
	}
	lb.expect(agents.Stop, agents.OK)
	lb.expect(agents.Monitor, agents.NotRunning)
}
