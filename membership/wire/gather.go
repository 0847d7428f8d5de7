package wire

import (
	"context"
	"errors"
	"net"
	"syscall"
	"time"

	"golang.org/x/net/ipv4"
)

// Gather says how datagrams are delivered. Usually that is as they arrive. While on
// is true they wait in the kernel for [Net.Collect]: otherwise each packet
// would wake this process, which costs many times as much as reading it does.
// Addresses that are shared by a [Mux] do not gather. What is sent waits for [Net.Flush]
// then, and the streams show fewer signs of life while they have nothing to say.
func (n *Net) Gather(on bool) {
	n.crowded.Store(on)
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.closed || n.handler == nil || n.config.Mux != nil || on == n.gathers {
		return
	}
	for link, l := range n.links {
		if on {
			l.udp.Close() // ends its reader
			continue
		}
		udp, err := l.bare.conn()
		if err != nil {
			n.log.Error("cannot watch a link for incoming packets; they are still read periodically", "link", link, "why", err)
			return
		}
		l.udp = udp
		n.spawnLocked(func(context.Context) { n.readDatagrams(link, udp) })
	}
	n.gathers, n.collected = on, time.Now()
}

// Collect delivers the datagrams that wait. It does nothing while this Net does not
// gather. Only one goroutine may call it.
func (n *Net) Collect() {
	n.mu.Lock()
	gathers, since := n.gathers && !n.closed, n.collected
	n.collected = time.Now()
	n.mu.Unlock()
	if !gathers {
		return
	}
	for link, l := range n.links {
		n.collectLink(link, l.batch, since)
	}
}

// Flush sends the datagrams that wait.
func (n *Net) Flush() {
	for _, l := range n.links {
		l.out.flush(l.batch)
	}
}

// collectMost bounds how many packets of a link are taken at a time, so that a flood does
// not hold up the caller.
const collectMost = 4096

func (n *Net) collectLink(link int, from *ipv4.PacketConn, since time.Time) {
	if n.tray == nil {
		n.tray = newTray()
	}
	for taken := 0; taken < collectMost; {
		size, err := from.ReadBatch(n.tray, syscall.MSG_DONTWAIT)
		if err != nil {
			if errors.Is(err, syscall.EAGAIN) || errors.Is(err, net.ErrClosed) {
				return
			}
			taken++ // interrupted, or an ICMP answer to something sent
			continue
		}
		taken += size
		now := time.Now()
		for _, m := range n.tray[:size] {
			source := m.Addr.(*net.UDPAddr).AddrPort()
			n.receiveDatagram(link, source, m.Buffers[0][:m.N], arrival(now, since, arrivalStamp(m.OOB[:m.NN])))
		}
		if size < len(n.tray) {
			return
		}
	}
}

// arrival is when a packet came that is read now. The stamp is wall-clock time, which
// may jump; but the packet was not there when the last ones were taken.
func arrival(now, since, stamp time.Time) time.Time {
	if stamp.IsZero() {
		return now
	}
	age := now.Round(0).Sub(stamp)
	return now.Add(-min(max(age, 0), now.Sub(since)))
}
