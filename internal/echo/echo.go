// Package echo pings a machine: it sends ICMP echo requests, by IPv4 (RFC 792) or IPv6 (RFC 4443).
package echo

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"os"
	"time"

	"golang.org/x/net/icmp"
	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"
)

// The errors of [Ask], besides those of the resolver and of sending.
var (
	ErrSilent   = errors.New("no answer")
	ErrNoSocket = errors.New("this node cannot send pings")
)

// family is what differs between the two internet protocols.
type family struct {
	raw, unprivileged, any string
	ask, answer            icmp.Type
}

var (
	v4 = family{"ip4:icmp", "udp4", "0.0.0.0", ipv4.ICMPTypeEcho, ipv4.ICMPTypeEchoReply}
	v6 = family{"ip6:ipv6-icmp", "udp6", "::", ipv6.ICMPTypeEchoRequest, ipv6.ICMPTypeEchoReply}
)

// requests are spread over the time of one question, so that a lost packet does not count.
const requests = 3

// Ask returns nil when a host has answered. ctx must have a deadline.
func Ask(ctx context.Context, host string) error {
	found, err := net.DefaultResolver.LookupIPAddr(ctx, host)
	if err != nil {
		return err
	}
	f := v6
	if found[0].IP.To4() != nil {
		f = v4
	}
	conn, to, err := f.open(found[0])
	if err != nil {
		return fmt.Errorf("%w: %v", ErrNoSocket, err)
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	end, _ := ctx.Deadline()
	token := rand.Text()
	for left := requests; left > 0 && ctx.Err() == nil; left-- {
		body := &icmp.Echo{ID: int(token[0])<<8 | int(token[1]), Seq: requests - left + 1, Data: []byte(token)}
		packet, _ := (&icmp.Message{Type: f.ask, Body: body}).Marshal(nil) // the kernel fills in the checksum of IPv6
		if _, err := conn.WriteTo(packet, to); err != nil {
			return err
		}
		_ = conn.SetReadDeadline(time.Now().Add(time.Until(end) / time.Duration(left))) // it fails only when ctx has ended
		if f.answered(conn, token) {
			return nil
		}
	}
	return ErrSilent
}

// open makes a raw socket. A user without CAP_NET_RAW may have a ping socket; see ping_group_range in icmp(7).
func (f family) open(to net.IPAddr) (*icmp.PacketConn, net.Addr, error) {
	conn, err := icmp.ListenPacket(f.raw, f.any)
	if !errors.Is(err, os.ErrPermission) {
		return conn, &to, err
	}
	conn, err = icmp.ListenPacket(f.unprivileged, f.any)
	return conn, &net.UDPAddr{IP: to.IP, Zone: to.Zone}, err
}

// answered reads until the token comes back, or the deadline. A raw socket hears the answers to every ping on this machine.
func (f family) answered(conn *icmp.PacketConn, token string) bool {
	buffer := make([]byte, 1500)
	for {
		n, _, err := conn.ReadFrom(buffer)
		if err != nil {
			return false
		}
		if m, err := icmp.ParseMessage(f.answer.Protocol(), buffer[:n]); err == nil && m.Type == f.answer {
			if body, ok := m.Body.(*icmp.Echo); ok && string(body.Data) == token {
				return true
			}
		}
	}
}
