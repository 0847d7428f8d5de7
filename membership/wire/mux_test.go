package wire

import (
	"context"
	"crypto/tls"
	"net"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/membership/core"
)

// talkBothWays exchanges datagrams and messages.
func talkBothWays(t *testing.T, a, b *node) {
	t.Helper()
	for _, way := range [][2]*node{{a, b}, {b, a}} {
		from, to := way[0], way[1]
		from.SendDatagram(to.peer.ID, 0, []byte("beat"))
		if got := next(t, to.datagrams, "a datagram"); got.from != from.peer.ID || got.payload != "beat" {
			t.Errorf("%v got %+v", to.id, got)
		}
		talk(t, from, to, "vote")
	}
}

// One machine is the second node of two clusters, at one address.
func TestTwoClustersAtOneAddress(t *testing.T) {
	book := newLogBook()
	mux := NewMux(logger(book))
	address := "127.0.0.1:0"
	var nodes, witnesses []*node
	for _, cluster := range []string{"prod", "lab"} {
		n1 := founder(t, cluster, "n1")
		n := open(t, n1, 1, 1, 1, 1)
		w := openBehind(t, mux, quick(), joined(t, n1, "w1"), 2, 1, 1, address)
		address = w.peer.Addresses[0]
		introduce(n, w)
		for _, one := range []*node{n, w} {
			if err := one.Start(one.ear); err != nil {
				t.Fatal(err)
			}
		}
		nodes, witnesses = append(nodes, n), append(witnesses, w)
	}
	for i := range nodes {
		talkBothWays(t, nodes[i], witnesses[i])
	}

	self := core.Peer{ID: 2, Name: "w1", Addresses: []string{address}}
	if _, err := Listen(Config{Self: self, Identity: witnesses[0].id, Boot: 1, Incarnation: 2, Mux: mux}); err == nil || !strings.Contains(err.Error(), "use another port") {
		t.Errorf("the same cluster twice: %v", err)
	}
	outsider := founder(t, "other", "x")
	conn, err := tls.Dial("tcp", address, outsider.ClientTLS(PeerProtocol, func(string, []byte) error { return nil }))
	if err == nil {
		conn.Close()
		t.Error("a node of a cluster that is not served here was let in")
	}
	book.await(t, "refused a connection", outsider.ClusterID(), "not served here")

	if err := witnesses[0].Close(); err != nil {
		t.Fatal(err)
	}
	talkBothWays(t, nodes[1], witnesses[1])
	if err := witnesses[1].Close(); err != nil {
		t.Fatal(err)
	}
	free, err := net.Listen("tcp", address)
	if err != nil {
		t.Errorf("the last one left, and the address is still in use: %v", err)
	} else {
		free.Close()
	}
}

// A caller who says nothing must not keep the address from being closed.
func TestMuxEndsWithSilentCallers(t *testing.T) {
	mux := NewMux(nil)
	w := openBehind(t, mux, quick(), founder(t, "prod", "w1"), 1, 1, 1, "127.0.0.1:0")
	if err := w.Start(w.ear); err != nil {
		t.Fatal(err)
	}
	var d net.Dialer
	conn, err := d.DialContext(context.Background(), "tcp", w.peer.Addresses[0])
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if err := w.Close(); err != nil {
		t.Error(err)
	}
}
