package wire

import (
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"testing"
)

// takeVisitors serves visitors with the node's own certificate, and hands their connections over.
func takeVisitors(n *Net) <-chan *tls.Conn {
	conns := make(chan *tls.Conn, 8)
	n.HandleVisitors(&Visitors{
		TLS: func(*tls.ClientHelloInfo) (*tls.Config, error) {
			return &tls.Config{Certificates: n.identity.Load().JoinTLS().Certificates}, nil
		},
		Serve: func(c *tls.Conn) error { conns <- c; return nil },
	})
	return conns
}

func visit(t *testing.T, address string) error {
	conn, err := tls.Dial("tcp", address, &tls.Config{InsecureSkipVerify: true})
	if err == nil {
		t.Cleanup(func() { conn.NetConn().Close() })
	}
	return err
}

func TestVisitorsHaveTheirOwnLimit(t *testing.T) {
	nodes := cluster(t, 2, 1)
	n := nodes[0].Net
	conns, address := takeVisitors(n), n.Addresses()[0]
	if err := visit(t, address); err != nil {
		t.Fatal(err)
	}
	first := next(t, conns, "a visitor")
	for i := 0; n.visiting.enterWithin(netip.AddrFrom4([4]byte{192, 0, 2, byte(i)}), visitorLimit(), maxVisitorsFrom); i++ {
	}
	if visit(t, address) == nil {
		t.Error("a visitor got in beyond the limit")
	}
	talk(t, nodes[1], nodes[0], "members are not affected")
	first.Close()
	first.Close()
	if err := visit(t, address); err != nil {
		t.Errorf("a closed connection did not give its place back: %v", err)
	}
	if visit(t, address) == nil {
		t.Error("a connection that was closed twice gave two places back")
	}
}

func TestHandshakesOfOthersLeaveMembersTheirPlaces(t *testing.T) {
	nodes := cluster(t, 2, 1)
	n := nodes[0].Net
	takeVisitors(n)
	for i := 0; n.enterGate(netip.AddrFrom4([4]byte{192, 0, 2, byte(i)})) != nil; i++ {
	}
	talk(t, nodes[1], nodes[0], "the lobby is full")
}

func TestPlainHTTPIsToldToUseHTTPS(t *testing.T) {
	n := cluster(t, 1, 1)[0].Net
	takeVisitors(n)
	resp, err := http.Get("http://" + n.Addresses()[0] + "/")
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if text, err := io.ReadAll(resp.Body); err != nil || resp.StatusCode != http.StatusBadRequest || !strings.HasSuffix(string(text), "https:// instead of http.\n") {
		t.Errorf("%s %q %v", resp.Status, text, err)
	}
}

func TestAFurtherAddressIsForVisitorsAlone(t *testing.T) {
	nodes := cluster(t, 2, 1)
	n := nodes[0].Net
	conns := takeVisitors(n)
	l, err := n.ListenForVisitors(netip.MustParseAddrPort("127.0.0.1:0"))
	if err != nil {
		t.Fatal(err)
	}
	address := l.(net.Listener).Addr().String()
	if err := visit(t, address); err != nil {
		t.Fatal(err)
	}
	next(t, conns, "a visitor")
	member := nodes[1].Net.identity.Load().ClientTLS(PeerProtocol, func(string, []byte) error { return nil })
	if conn, err := tls.Dial("tcp", address, member); err == nil {
		conn.Close()
		t.Error("a member got in at an address that is no link")
	}
}
