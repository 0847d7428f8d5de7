package wire

import (
	"net"
	"net/netip"
	"os"
	"sync"

	"golang.org/x/sys/unix"
)

// bareSocket is a UDP socket outside Go's network poller, so its packets wake no goroutine.
type bareSocket struct {
	mu sync.RWMutex // held for writing to close it
	fd int          // -1 when closed
}

// bareOf returns the socket of c once more. Each of the two is closed by itself.
func bareOf(c *net.UDPConn) (*bareSocket, error) {
	raw, err := c.SyscallConn()
	if err != nil {
		return nil, err
	}
	b := &bareSocket{}
	var dupErr error
	err = raw.Control(func(fd uintptr) {
		if b.fd, dupErr = unix.FcntlInt(fd, unix.F_DUPFD_CLOEXEC, 0); dupErr == nil {
			stampArrivals(b.fd)
		}
	})
	if err != nil {
		return nil, err
	}
	return b, os.NewSyscallError("dup", dupErr)
}

// conn returns the socket as one that the poller knows.
func (b *bareSocket) conn() (*net.UDPConn, error) {
	b.mu.RLock()
	defer b.mu.RUnlock()
	if b.fd < 0 {
		return nil, net.ErrClosed
	}
	fd, err := unix.FcntlInt(uintptr(b.fd), unix.F_DUPFD_CLOEXEC, 0)
	if err != nil {
		return nil, os.NewSyscallError("dup", err)
	}
	file := os.NewFile(uintptr(fd), "link")
	defer file.Close()
	c, err := net.FilePacketConn(file)
	if err != nil {
		return nil, err
	}
	return c.(*net.UDPConn), nil
}

func (b *bareSocket) send(pkt []byte, to netip.AddrPort) error {
	b.mu.RLock()
	defer b.mu.RUnlock()
	if b.fd < 0 {
		return net.ErrClosed
	}
	return sendTo(b.fd, pkt, to)
}

// Control, Read and Write hand the socket to f once, as [syscall.RawConn] says, but never
// wait for it.
func (b *bareSocket) Control(f func(fd uintptr)) error {
	b.mu.RLock()
	defer b.mu.RUnlock()
	if b.fd < 0 {
		return net.ErrClosed
	}
	f(uintptr(b.fd))
	return nil
}

func (b *bareSocket) Read(f func(fd uintptr) bool) error {
	return b.Control(func(fd uintptr) { f(fd) })
}

func (b *bareSocket) Write(f func(fd uintptr) bool) error { return b.Read(f) }

func (b *bareSocket) close() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.fd < 0 {
		return net.ErrClosed
	}
	fd := b.fd
	b.fd = -1
	return os.NewSyscallError("close", unix.Close(fd))
}
