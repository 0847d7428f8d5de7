package nameserver

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/netip"
	"os"
	"strings"
	"time"

	"golang.org/x/net/dns/dnsmessage"
)

// most is how many servers a resolver uses (MAXNS in resolv.conf(5)).
const most = 3

// Configured are the name servers of this machine, as /etc/resolv.conf names them now.
func Configured() []netip.AddrPort {
	f, err := os.Open("/etc/resolv.conf")
	if err != nil {
		return nil
	}
	defer f.Close()
	return parse(f)
}

func parse(text io.Reader) []netip.AddrPort {
	var servers []netip.AddrPort
	for lines := bufio.NewScanner(text); lines.Scan() && len(servers) < most; {
		words := strings.Fields(lines.Text())
		if len(words) < 2 || words[0] != "nameserver" {
			continue
		}
		if ip, err := netip.ParseAddr(words[1]); err == nil {
			servers = append(servers, netip.AddrPortFrom(ip, 53))
		}
	}
	return servers
}

// anyAnswers says whether one of the servers answers before ctx ends. Where there is
// none, nothing is missing.
func anyAnswers(ctx context.Context, servers []netip.AddrPort) bool {
	answers := make(chan bool, len(servers))
	for _, server := range servers {
		go func() { answers <- answersAt(ctx, server) }()
	}
	for range servers {
		if <-answers {
			return true
		}
	}
	return len(servers) == 0
}

// answersAt asks one server. Whatever a server says, it is there. Only one on this very
// machine mostly speaks for others, and says SERVFAIL when these do not answer.
func answersAt(ctx context.Context, server netip.AddrPort) bool {
	id := uint16(time.Now().UnixNano())
	question, err := (&dnsmessage.Message{
		Header:    dnsmessage.Header{ID: id, RecursionDesired: true},
		Questions: []dnsmessage.Question{{Name: dnsmessage.MustNewName("."), Type: dnsmessage.TypeNS, Class: dnsmessage.ClassINET}},
	}).Pack()
	if err != nil {
		return false
	}
	var d net.Dialer
	conn, err := d.DialContext(ctx, "udp", server.String())
	if err != nil {
		return false
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.SetReadDeadline(time.Unix(1, 0)) })()
	if _, err := conn.Write(question); err != nil {
		return false
	}
	buffer := make([]byte, 4096)
	for {
		n, err := conn.Read(buffer)
		if err != nil {
			return false
		}
		var p dnsmessage.Parser
		if h, err := p.Start(buffer[:n]); err == nil && h.Response && h.ID == id {
			return h.RCode != dnsmessage.RCodeServerFailure || !server.Addr().IsLoopback()
		}
	}
}
