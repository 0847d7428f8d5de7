package wire

import (
	"net"
	"syscall"

	"golang.org/x/sys/unix"
)

// growBuffers sets the socket's buffers. With CAP_NET_ADMIN it exceeds net.core.rmem_max and wmem_max,
// whose defaults are too small for a large cluster. Otherwise the kernel may grant less.
func growBuffers(udp *net.UDPConn) {
	_, _ = udp.SetReadBuffer(socketBuffer), udp.SetWriteBuffer(socketBuffer)
	if c, err := udp.SyscallConn(); err == nil {
		_ = c.Control(func(fd uintptr) {
			_ = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, socketBuffer)
			_ = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_SNDBUFFORCE, socketBuffer)
		})
	}
}

// allowAbsentAddress lets a socket bind to an address that is not up yet.
func allowAbsentAddress(network, _ string, c syscall.RawConn) error {
	var err error
	controlErr := c.Control(func(fd uintptr) {
		if network == "tcp6" || network == "udp6" {
			err = unix.SetsockoptInt(int(fd), unix.SOL_IPV6, unix.IPV6_FREEBIND, 1)
			return
		}
		err = unix.SetsockoptInt(int(fd), unix.SOL_IP, unix.IP_FREEBIND, 1)
	})
	if controlErr != nil {
		return controlErr
	}
	return err
}
