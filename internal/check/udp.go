package check

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"strings"

	"golang.org/x/sys/unix"
)

// maxDatagram is what fits into one packet on any IPv6 link.
const maxDatagram = 1232

func (r *reader) udp(c *Check) {
	inHex := r.truth("hex")
	data := func(name string) string {
		if !inHex {
			return r.args[name]
		}
		raw, err := hex.DecodeString(strings.Join(strings.Fields(r.args[name]), ""))
		if err != nil {
			r.wrong(name, `with hex = true, %s must be pairs of hexadecimal digits, such as "1b 00"`, name)
		}
		return string(raw)
	}
	c.send, c.expect, c.oneWay = data("send"), data("expect"), r.truth("one-way")
	if len(c.send) > maxDatagram {
		r.wrong("send", "the value of send is %d bytes long, but the limit is %d bytes", len(c.send), maxDatagram)
	}
	if c.oneWay && c.expect != "" {
		r.wrong("one-way", "with one-way = true the check does not require a reply, so expect would have no effect; specify only one of them")
	}
}

// askUDP sends one datagram, and waits for another or for an ICMP error.
func (c Check) askUDP(ctx context.Context, t Target) (string, error) {
	return converse(ctx, "udp", t, func(conn net.Conn) (string, error) {
		if err := reportAllErrors(conn.(*net.UDPConn)); err != nil {
			return "", unable{err}
		}
		if _, err := conn.Write([]byte(c.send)); err != nil {
			return "", err
		}
		answer := make([]byte, MaxBody)
		n, err := conn.Read(answer)
		switch {
		case c.oneWay && errors.Is(err, net.ErrClosed) && errors.Is(ctx.Err(), context.DeadlineExceeded):
			return "the datagram was sent, and no error was returned", nil
		case err != nil:
			return "", err
		case !bytes.Contains(answer[:n], []byte(c.expect)):
			return "", fmt.Errorf("the reply does not contain %q: %.80q", c.expect, answer[:n])
		}
		return fmt.Sprintf("answered with %d bytes", n), nil
	})
}

// reportAllErrors makes a read fail for an unreachable host too, and not only for a closed port; see IP_RECVERR in ip(7).
func reportAllErrors(conn *net.UDPConn) error {
	raw, err := conn.SyscallConn()
	if err != nil {
		return err
	}
	level, option := unix.IPPROTO_IP, unix.IP_RECVERR
	if conn.RemoteAddr().(*net.UDPAddr).IP.To4() == nil {
		level, option = unix.IPPROTO_IPV6, unix.IPV6_RECVERR
	}
	closed := raw.Control(func(fd uintptr) { err = unix.SetsockoptInt(int(fd), level, option, 1) })
	return errors.Join(closed, err)
}

// ByUDP reports whether the check asks by UDP.
func (c Check) ByUDP() bool { return c.Kind == UDP || c.Kind == DNS }
