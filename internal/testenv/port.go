package testenv

import (
	"strconv"
	"testing"

	"golang.org/x/sys/unix"
)

// Port reserves a TCP port until the test finishes, for a server that the test starts and stops.
// The reservation is a bound socket that does not listen: the kernel assigns its port to nobody else,
// but a server that sets SO_REUSEADDR can listen there.
func Port(t testing.TB) string {
	t.Helper()
	must := func(err error) {
		if err != nil {
			t.Fatalf("reserving a port: %v", err)
		}
	}
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	must(err)
	t.Cleanup(func() { _ = unix.Close(socket) })
	must(unix.Bind(socket, &unix.SockaddrInet4{}))
	must(unix.SetsockoptInt(socket, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1))
	address, err := unix.Getsockname(socket)
	must(err)
	return strconv.Itoa(address.(*unix.SockaddrInet4).Port)
}
