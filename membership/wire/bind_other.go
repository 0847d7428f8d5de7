//go:build !linux

package wire

import (
	"net"
	"syscall"
)

// growBuffers sets the socket's buffers. The kernel may grant less.
func growBuffers(udp *net.UDPConn) {
	_, _ = udp.SetReadBuffer(socketBuffer), udp.SetWriteBuffer(socketBuffer)
}

// allowAbsentAddress does nothing here: only Linux can bind to an address that
// is not up yet.
func allowAbsentAddress(string, string, syscall.RawConn) error { return nil }
