package nft

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"github.com/mdlayher/socket"
	"golang.org/x/sys/unix"
)

// provokeResets ends connections whose entries have just been deleted.
//
// A client that waits for an answer sends nothing, so nothing would tell it that its server is gone.
// A reset counts only with the right sequence number, which we do not know. So the client gets a
// segment with a wrong number. It must answer with an acknowledgment (RFC 9293, 3.10.7.4),
// which reaches the director's own TCP. That knows no such connection and sends a valid reset.
// The virtual address may be on another director by now; then the reset comes from one of its servers.
func (k *Kernel) provokeResets(virtual netip.Addr, flows []flow) error {
	family, level, transparent := unix.AF_INET6, unix.SOL_IPV6, unix.IPV6_TRANSPARENT
	if virtual.Is4() {
		family, level, transparent = unix.AF_INET, unix.SOL_IP, unix.IP_TRANSPARENT
	}
	c, err := socket.Socket(family, unix.SOCK_RAW, unix.IPPROTO_TCP, "tcp", &socket.Config{NetNS: k.Namespace})
	if err != nil {
		return fmt.Errorf("cannot reset the clients of a failed server: %w", err)
	}
	defer c.Close()
	if err := errors.Join(c.SetsockoptInt(level, transparent, 1), c.Bind(socketAddress(virtual))); err != nil {
		return fmt.Errorf("cannot reset the clients of a failed server: %w", err)
	}
	raw, err := c.SyscallConn()
	if err != nil {
		return err
	}
	_ = c.SetWriteBuffer(bufferSize) // with a smaller buffer, fewer segments can wait for the link
	return raw.Control(func(fd uintptr) {
		for _, f := range flows {
			// A client that cannot be reached now gets its reset when it sends again.
			_ = unix.Sendto(int(fd), straySegment(f.virtual, f.client), unix.MSG_DONTWAIT, socketAddress(f.client.Addr()))
		}
	})
}

func socketAddress(a netip.Addr) unix.Sockaddr {
	if a.Is4() {
		return &unix.SockaddrInet4{Addr: a.As4()}
	}
	return &unix.SockaddrInet6{Addr: a.As16()}
}

// straySegment has the flag ACK, the sequence number 0 and two bytes of data. Linux limits its answers
// to segments without data (tcp_invalid_ratelimit), and a keepalive probe may just have had its answer.
func straySegment(from, to netip.AddrPort) []byte {
	const header, size, checksumOffset = 20, 22, 16
	segment := make([]byte, size)
	binary.BigEndian.PutUint16(segment[portOffset:], from.Port())
	binary.BigEndian.PutUint16(segment[destinationPort:], to.Port())
	segment[tcpFlagsOffset-1], segment[tcpFlagsOffset] = header/4<<4, tcpACK
	sum := uint32(unix.IPPROTO_TCP + size) // the pseudo-headers of IPv4 and IPv6 add up alike
	for word := range slices.Chunk(slices.Concat(from.Addr().AsSlice(), to.Addr().AsSlice(), segment), 2) {
		sum += uint32(binary.BigEndian.Uint16(word))
	}
	for sum > 0xffff {
		sum = sum>>16 + sum&0xffff
	}
	binary.BigEndian.PutUint16(segment[checksumOffset:], ^uint16(sum))
	return segment
}
