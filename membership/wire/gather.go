package wire

import (
	"context"
	"errors"
	"net"
	"syscall"
	"time"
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
	for _, l := range n.sockets.Load().all {
		if on {
			l.udp.Close() // ends its reader
			continue
		}
		udp, err := l.bare.conn()
		if err != nil {
			n.log.Error("cannot watch a link for incoming packets; they are still read periodically", "address", l.local, "why", err)
			return
		}
		l.udp = udp
		n.spawnLocked(func(context.Context) { n.readDatagrams(l, udp) })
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
	for _, l := range n.sockets.Load().all {
		n.collectLink(l, since)
	}
}

// Flush sends the datagrams that wait.
func (n *Net) Flush() {
	for _, l := range n.sockets.Load().all {
		l.out.flush(l.batch)
	}
}

// collectMost bounds how many packets of a link are taken at a time, so that a flood does
// not hold up the caller.
const collectMost = 4096

func (n *Net) collectLink(l *linkSocket, since time.Time) {
	if n.tray == nil {
		n.tray = newTray()
	}
	for taken := 0; taken < collectMost; {
		size, err := l.batch.ReadBatch(n.tray, syscall.MSG_DONTWAIT)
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
			n.receiveAt(l, source, m.Buffers[0][:m.N], arrival(now, since, arrivalStamp(m.OOB[:m.NN])))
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
