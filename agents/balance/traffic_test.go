package balance

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/vishvananda/netlink"
)

// patience ends a test that would otherwise hang. No correct run comes near it.
const patience = time.Minute

// backend is a server. On TCP it says its name and the client's address, and then echoes; on UDP it
// answers with the same greeting. Its checks go to a port of their own.
type backend struct {
	Server
	on   *machine
	sick func() // closes the port of the checks
}

// serve starts a server on a machine's address. Every test has new namespaces, so ports are free.
func (n *network) serve(m *machine, name string, host int, port uint16) *backend {
	b := &backend{Server: Server{Name: name, Address: n.ip("in", host), Port: port}, on: m}
	m.address(netlink.AddrReplace, "in", b.Address)
	var p net.PacketConn
	m.must(func() (err error) { p, err = net.ListenPacket("udp", b.Endpoint()); return err })
	n.t.Cleanup(func() { p.Close() })
	greeting := func(from net.Addr) []byte {
		return fmt.Appendf(nil, "%s %s\n", name, netip.MustParseAddrPort(from.String()).Addr())
	}
	go accept(m.listen(b.Address, port), func(c net.Conn) {
		c.Write(greeting(c.RemoteAddr()))
		echo(n.t.Context(), c)
	})
	go func() {
		for {
			_, from, err := p.ReadFrom(make([]byte, 64))
			if err != nil {
				return
			}
			p.WriteTo(greeting(from), from)
		}
	}()
	b.recover()
	return b
}

// echo answers each byte. After the byte 'd' it sends without being asked, as in a download.
func echo(ctx context.Context, c net.Conn) {
	defer context.AfterFunc(ctx, func() { c.Close() })()
	for one := make([]byte, 1); ; {
		if _, err := c.Read(one); err != nil {
			return
		}
		for tick := time.Tick(pace); one[0] == 'd'; <-tick {
			if _, err := c.Write(one); err != nil {
				return
			}
		}
		c.Write(one)
	}
}

func accept(l net.Listener, talk func(net.Conn)) {
	for {
		c, err := l.Accept()
		if err != nil {
			return
		}
		go func() { defer c.Close(); talk(c) }()
	}
}

// recover opens the port of the checks.
func (b *backend) recover() {
	l := b.on.listen(b.Address, 81)
	b.sick = func() { l.Close() }
	go accept(l, func(net.Conn) {})
}

// vanish makes the server silent, as after a loss of power.
func (b *backend) vanish() { b.on.address(netlink.AddrDel, "in", b.Address) }

// list is the parameter "server".
func list(servers ...*backend) string {
	var items []string
	for _, b := range servers {
		items = append(items, b.Name+"="+b.Endpoint())
	}
	return strings.Join(items, " ")
}

// client is one connection through the virtual address.
type client struct {
	net.Conn
	server, seenAs string
}

func (n *network) dialFrom(m *machine, protocol string, port uint16) (*client, error) {
	c := &client{}
	if err := m.do(func() (err error) {
		c.Conn, err = (&net.Dialer{Timeout: patience, KeepAlive: -1}).Dial(protocol, netip.AddrPortFrom(n.virtual, port).String())
		return err
	}); err != nil {
		return nil, err
	}
	n.t.Cleanup(func() { c.Close() })
	return c, c.greet(protocol)
}

func (c *client) greet(protocol string) error {
	c.SetDeadline(time.Now().Add(patience))
	if protocol == "udp" {
		c.Write([]byte("?"))
	}
	line, err := bufio.NewReader(c).ReadString('\n')
	c.server, c.seenAs, _ = strings.Cut(strings.TrimSpace(line), " ")
	return err
}

// connect opens connections that must succeed.
func (n *network) connect(protocol string, port uint16, count int) []*client {
	n.t.Helper()
	clients := make([]*client, count)
	for i := range clients {
		var err error
		clients[i], err = n.dialFrom(n.client, protocol, port)
		must(n.t, err)
	}
	return clients
}

// spread counts connections by server.
func spread(clients []*client) map[string]int {
	counts := map[string]int{}
	for _, c := range clients {
		counts[c.server]++
	}
	return counts
}

// pace is the pause of each busy connection between two bytes.
var pace = max(30*time.Millisecond, time.Duration(held())*100*time.Microsecond)

// load keeps connections busy: a third download, a third talk, and a third only speak when asked.
type load struct {
	asks []chan *sync.WaitGroup
	lost atomic.Int64

	patience time.Duration // after which a silent connection is lost
}

func keepBusy(t *testing.T, clients []*client) *load { return keepBusyWithin(t, clients, patience) }

func keepBusyWithin(t *testing.T, clients []*client, patience time.Duration) *load {
	l := &load{patience: patience}
	for i, c := range clients {
		ask := make(chan *sync.WaitGroup, 1)
		l.asks = append(l.asks, ask)
		phase := pace * time.Duration(i) / time.Duration(len(clients))
		time.AfterFunc(phase, func() { l.run(t.Context(), c, "dti"[i%3], ask) })
	}
	return l
}

func (l *load) run(ctx context.Context, c *client, kind byte, ask <-chan *sync.WaitGroup) {
	var err error
	var tick <-chan time.Time
	if kind != 'i' {
		tick = time.Tick(pace)
	}
	if kind == 'd' {
		c.Write([]byte{kind})
	}
	exchange := func() {
		if err != nil {
			return
		}
		c.SetDeadline(time.Now().Add(l.patience))
		if kind != 'd' {
			c.Write([]byte{kind})
		}
		if _, err = io.ReadAtLeast(c, make([]byte, 4096), 1); err != nil {
			l.lost.Add(1)
		}
	}
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick:
			exchange()
		case asked := <-ask:
			exchange()
			exchange() // the first byte of a download may be an old one
			asked.Done()
		}
	}
}

// losses has every connection carry data now, and counts those that have ended since the last call.
func (l *load) losses() int {
	var asked sync.WaitGroup
	asked.Add(len(l.asks))
	for _, ask := range l.asks {
		ask <- &asked
	}
	asked.Wait()
	return int(l.lost.Swap(0))
}
