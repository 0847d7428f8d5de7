package vip

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/times"
)

// The search for a rival: three questions, evenly spread over probeTime. A
// kernel answers within microseconds, so RFC 5227's seconds buy nothing on a
// wired segment.
const (
	probes    = 3
	probeTime = 150 * time.Millisecond
	// A socket holds fewer frames than that, whatever goes on in the segment.
	mostUnread = 1000
	// A start that is given up notices that after so long.
	patient = 25 * time.Millisecond
)

// port is a packet socket on one interface, for what is said of one address.
type port struct {
	idle bool // a host that only probes for the address is no conflict: several nodes may probe at once

	fd    int
	file  *os.File // the same for Go's poller: waiting takes no thread
	index int
	proto uint16
}

// openPort opens a socket for ARP or IPv6 frames, as the address needs.
func openPort(i iface, ip netip.Addr) (*port, error) {
	p := &port{index: i.index, proto: unix.ETH_P_ARP}
	if ip.Is6() {
		p.proto = unix.ETH_P_IPV6
	}
	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return nil, fmt.Errorf("cannot open a packet socket on %s: %w", i.name, err)
	}
	p.fd, p.file = fd, os.NewFile(uintptr(fd), "packets of "+i.name)
	filter := about(ip)
	err = unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]})
	if err == nil {
		err = unix.Bind(fd, &unix.SockaddrLinklayer{Protocol: bigEndian(p.proto), Ifindex: i.index})
	}
	if err != nil {
		p.close()
		return nil, fmt.Errorf("cannot bind a packet socket to %s: %w", i.name, err)
	}
	return p, nil
}

func (p *port) close() { p.file.Close() }

func (p *port) send(frame []byte) error {
	to := &unix.SockaddrLinklayer{Protocol: bigEndian(p.proto), Ifindex: p.index, Halen: 6}
	copy(to.Addr[:], frame[:6])
	return unix.Sendto(p.fd, frame, unix.MSG_DONTWAIT, to)
}

// hear waits for a frame until a time, or takes one that is there. It is nil when none came.
func (p *port) hear(until time.Time, buffer []byte) ([]byte, error) {
	n, _, err := unix.Recvfrom(p.fd, buffer, unix.MSG_DONTWAIT)
	if err == unix.EAGAIN && time.Now().Before(until) {
		if err := p.file.SetReadDeadline(until); err != nil {
			return nil, err
		}
		n, err = p.file.Read(buffer)
	}
	if err == unix.EAGAIN || err == unix.EINTR || errors.Is(err, os.ErrDeadlineExceeded) {
		return nil, nil
	}
	return buffer[:max(n, 0)], err
}

// join receives a multicast group's frames.
func (p *port) join(mac net.HardwareAddr) error {
	m := unix.PacketMreq{Ifindex: int32(p.index), Type: unix.PACKET_MR_MULTICAST, Alen: 6}
	copy(m.Address[:], mac)
	return unix.SetsockoptPacketMreq(p.fd, unix.SOL_PACKET, unix.PACKET_ADD_MEMBERSHIP, &m)
}

func bigEndian(v uint16) uint16 {
	return binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, v))
}

// rival is the error for an address that another machine holds.
type rival struct {
	claimant
	iface string
}

func (r *rival) Error() string {
	if r.probing {
		return fmt.Sprintf("%s is being claimed by another machine on %s at this moment, MAC %s", r.ip, r.iface, r.mac)
	}
	return fmt.Sprintf("%s is held by another machine on %s, MAC %s; if the network answers for reserved addresses, set check-duplicate = false", r.ip, r.iface, r.mac)
}

// seekHolder sends one probe as seekRival does, but ignores hosts that are only probing
// too.
func seekHolder(ctx context.Context, i iface, ip netip.Addr, own map[string]bool) error {
	return seek(ctx, i, ip, own, 1, true)
}

// seekRival asks so many times whether another machine holds ip, or is about to. own are this host's MACs.
func seekRival(ctx context.Context, i iface, ip netip.Addr, own map[string]bool, questions int) error {
	return seek(ctx, i, ip, own, questions, false)
}

func seek(ctx context.Context, i iface, ip netip.Addr, own map[string]bool, questions int, idle bool) error {
	p, err := openPort(i, ip)
	if err != nil {
		return err
	}
	defer p.close()
	p.idle = idle
	if ip.Is6() {
		if err := p.join(multicastMAC(solicitedNode(ip))); err != nil {
			return fmt.Errorf("cannot listen to neighbour discovery on %s: %w", i.name, err)
		}
	}
	question := probeFrame(i.mac, ip)
	for asked := range questions {
		if err := p.send(question); err != nil && asked == 0 {
			return fmt.Errorf("cannot probe for duplicates of %s on %s: %w", ip, i.name, err)
		}
		if err := p.awaitRival(ctx, i, ip, own, time.Now().Add(probeTime/probes)); err != nil {
			return err
		}
	}
	return nil
}

// awaitRival listens for the answer to one question. When its time is over, it reads
// what has come all the same: this process may have been paused meanwhile, and nobody
// has answered only if nothing is left to read.
func (p *port) awaitRival(ctx context.Context, i iface, ip netip.Addr, own map[string]bool, until time.Time) error {
	buffer := make([]byte, 2048)
	for unread := mostUnread; unread > 0; {
		if err := ctx.Err(); err != nil {
			return err
		}
		late := !time.Now().Before(until)
		if late {
			unread--
		}
		frame, err := p.hear(times.Earlier(until, time.Now().Add(patient)), buffer)
		if err != nil {
			return fmt.Errorf("cannot listen for duplicates of %s on %s: %w", ip, i.name, err)
		}
		if c, ok := readClaim(frame); ok && c.ip == ip && !own[c.mac.String()] && !(p.idle && c.probing) {
			return &rival{c, i.name}
		}
		if late && frame == nil {
			return nil
		}
	}
	return nil
}

// ownMACs are the MACs of this host.
func ownMACs(table []iface) map[string]bool {
	own := map[string]bool{}
	for _, i := range table {
		own[i.mac.String()] = true
	}
	return own
}

// speaker sends announcements. Its socket stays open: closing a packet socket
// takes the kernel some milliseconds, which a start or a repair should not wait.
type speaker struct {
	mu   sync.Mutex
	fd   int
	open bool
	shut bool
}

// announce tells the neighbours once that ip is here.
func (s *speaker) announce(i iface, ip netip.Addr) error {
	if i.mute() {
		return fmt.Errorf("%s is not an Ethernet interface, so the address cannot be announced on it", i.name)
	}
	if !i.speaks() {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.shut {
		return fmt.Errorf("the vip agent was shut down")
	}
	if !s.open {
		// Protocol 0: it receives nothing.
		fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_RAW|unix.SOCK_CLOEXEC, 0)
		if err != nil {
			return fmt.Errorf("cannot open a packet socket: %w", err)
		}
		s.fd, s.open = fd, true
	}
	for _, frame := range announceFrames(i.mac, ip, ip.Is6() && forwards(i.name)) {
		p := port{fd: s.fd, index: i.index, proto: binary.BigEndian.Uint16(frame[12:])}
		if err := p.send(frame); err != nil {
			return fmt.Errorf("cannot announce %s on %s: %w", ip, i.name, err)
		}
	}
	return nil
}

func (s *speaker) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.open {
		unix.Close(s.fd)
	}
	s.open, s.shut = false, true
}

// forwards says whether this host is a router for IPv6 on that interface,
// which its advertisements must not deny.
func forwards(name string) bool {
	b, err := os.ReadFile("/proc/sys/net/ipv6/conf/" + name + "/forwarding")
	return err == nil && strings.TrimSpace(string(b)) == "1"
}
