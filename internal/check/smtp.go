package check

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/textproto"
)

// askSMTP expects the greeting 220, and 250 for HELO, which every server supports (RFC 5321,
// sections 2.2.1 and 4.3.2).
func (c Check) askSMTP(ctx context.Context, t Target) (string, error) {
	return converse(ctx, "tcp", t, func(conn net.Conn) (string, error) {
		replies := textproto.NewReader(bufio.NewReader(io.LimitReader(conn, MaxBody)))
		_, greeting, err := replies.ReadResponse(220)
		if err != nil {
			return "", err
		}
		if _, err := io.WriteString(conn, "HELO "+c.helo+"\r\n"); err != nil {
			return "", err
		}
		if _, _, err := replies.ReadResponse(250); err != nil {
			return "", err
		}
		_, _ = io.WriteString(conn, "QUIT\r\n") // spares the server's log a lost connection
		return "220 " + greeting, nil
	})
}
