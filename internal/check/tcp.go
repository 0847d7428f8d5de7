package check

import (
	"context"
	"errors"
	"net"
	"syscall"

	"golang.org/x/sys/unix"
)

// ProbePort tries a TCP port. It sends a reset in place of the handshake's last packet, so the service sees no connection.
// MariaDB blocks a host that keeps connecting without a login, sshd delays it, and mail servers log it.
//
// Linux holds that packet back for some milliseconds when TCP_QUICKACK is off; see tcp(7). A process that is
// stalled for longer completes the connection after all.
func ProbePort(ctx context.Context, address string) error {
	dialer := net.Dialer{KeepAlive: -1, Control: func(_, _ string, c syscall.RawConn) error {
		var err error
		closed := c.Control(func(fd uintptr) {
			err = errors.Join(unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_QUICKACK, 0),
				unix.SetsockoptLinger(int(fd), unix.SOL_SOCKET, unix.SO_LINGER, &unix.Linger{Onoff: 1}))
		})
		return errors.Join(closed, err)
	}}
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if err == nil {
		conn.Close()
	}
	return err
}

func askTCP(ctx context.Context, t Target) (string, error) {
	if t.Port == 0 {
		return "", errNoPort
	}
	return "connected", ProbePort(ctx, t.address())
}
