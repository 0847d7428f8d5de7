package dns

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"
	"golang.org/x/net/netutil"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/sleep"
)

const (
	maxConnections = 128             // at one address; further ones wait
	queryTime      = 5 * time.Second // for the next query of a connection, and its reply
)

const standardPort = 53

var errStubResolver = errors.New("systemd-resolved needs 127.0.0.53:53")

// usesStubResolver reports whether this machine resolves names through systemd-resolved's listener.
func (s *Server) usesStubResolver() bool {
	conf, _ := os.ReadFile(s.resolvConf) // without the file it does not
	for line := range strings.Lines(string(conf)) {
		if slices.Equal(strings.Fields(line), []string{"nameserver", "127.0.0.53"}) {
			return true
		}
	}
	return false
}

// Listen opens an address for UDP and TCP. serve answers there until its context ends, and closes both.
// The machine need not have the address, so it may be a floating one, or that of one node.
func (s *Server) Listen(address string) (serve func(context.Context), err error) {
	at, err := netip.ParseAddrPort(address)
	if err != nil {
		return nil, err
	}
	// The port is free while systemd-resolved restarts. Taking it would break name resolution on this machine.
	if at == netip.AddrPortFrom(netip.IPv4Unspecified(), standardPort) && s.usesStubResolver() {
		return nil, errStubResolver
	}
	family, level, option := "6", unix.IPPROTO_IPV6, unix.IPV6_RECVPKTINFO
	if at.Addr().Is4() {
		family, level, option = "4", unix.IPPROTO_IP, unix.IP_PKTINFO
	}
	config := net.ListenConfig{Control: func(network, _ string, c syscall.RawConn) (err error) {
		failed := c.Control(func(fd uintptr) {
			if err = unix.SetsockoptInt(int(fd), unix.IPPROTO_IP, unix.IP_FREEBIND, 1); err == nil && network == "udp"+family {
				err = unix.SetsockoptInt(int(fd), level, option, 1)
			}
		})
		return errors.Join(failed, err)
	}}
	udp, err := config.ListenPacket(context.Background(), "udp"+family, address)
	if err != nil {
		return nil, err
	}
	tcp, err := config.Listen(context.Background(), "tcp"+family, address)
	if err != nil {
		return nil, errors.Join(err, udp.Close())
	}
	return func(ctx context.Context) {
		var work sync.WaitGroup
		defer work.Wait()
		limited := netutil.LimitListener(tcp, maxConnections)
		work.Go(func() { s.serveUDP(ctx, udp.(*net.UDPConn)) })
		work.Go(func() { s.serveTCP(ctx, limited) })
		<-ctx.Done()
		_ = errors.Join(udp.Close(), limited.Close()) // clients ask another node
	}, nil
}

func (s *Server) serveUDP(ctx context.Context, conn *net.UDPConn) {
	query, control := make([]byte, maxQuery), make([]byte, 128)
	for ctx.Err() == nil {
		n, controlLen, _, from, err := conn.ReadMsgUDPAddrPort(query, control)
		if err != nil {
			pause(ctx)
		} else if reply := s.answer(query[:n], false); reply != nil {
			_, _, _ = conn.WriteMsgUDPAddrPort(reply, sentFrom(control[:controlLen], from.Addr()), from) // the client asks again
		}
	}
}

// sentFrom makes a reply leave from the address that was asked. At 0.0.0.0 the kernel would choose the
// node's own, and a client that asked a floating address would drop the reply.
func sentFrom(control []byte, client netip.Addr) []byte {
	var v4 ipv4.ControlMessage
	var v6 ipv6.ControlMessage
	switch {
	case client.Is4() && v4.Parse(control) == nil:
		return (&ipv4.ControlMessage{Src: v4.Dst}).Marshal()
	case client.Is6() && v6.Parse(control) == nil:
		return (&ipv6.ControlMessage{Src: v6.Dst}).Marshal()
	}
	return nil
}

func (s *Server) serveTCP(ctx context.Context, l net.Listener) {
	var work sync.WaitGroup
	defer work.Wait()
	for ctx.Err() == nil {
		conn, err := l.Accept()
		if err != nil {
			pause(ctx)
			continue
		}
		work.Go(func() {
			defer conn.Close()
			defer context.AfterFunc(ctx, func() { conn.Close() })()
			for s.exchange(conn) {
			}
		})
	}
}

// exchange answers the next query of a connection, and says whether another one may follow.
func (s *Server) exchange(conn net.Conn) bool {
	var length uint16
	if conn.SetDeadline(time.Now().Add(queryTime)) != nil || binary.Read(conn, binary.BigEndian, &length) != nil || length > maxQuery {
		return false
	}
	query := make([]byte, length)
	if _, err := io.ReadFull(conn, query); err != nil {
		return false
	}
	reply := s.answer(query, true)
	if reply == nil {
		return false
	}
	_, err := conn.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(reply))), reply...))
	return err == nil
}

// pause follows an error of a socket: it is closed, or the process is out of descriptors or memory.
func pause(ctx context.Context) {
	_ = sleep.For(ctx, 100*time.Millisecond)
}
