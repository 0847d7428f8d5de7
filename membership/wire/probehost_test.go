package wire

import (
	"net"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/membership/core"
)

// Whatever answers at a member's address is a machine that has power: the member, whether it
// still knows this node or not, and also a daemon that hangs behind a port that accepts.
func TestProbeHost(t *testing.T) {
	nodes := cluster(t, 3, 2)
	n1, n2, n3 := nodes[0], nodes[1], nodes[2]
	probe := func(what string, words ...string) {
		t.Helper()
		got := n3.ProbeHost(t.Context(), 1)
		if len(words) == 0 && got != "" || !containsAll(got, words) {
			t.Errorf("%s: %q, want %q", what, got, words)
		}
	}
	probe("a member", "it answers at "+n1.peer.Addresses[0], "it answers at "+n1.peer.Addresses[1])
	if n3.Refused(1) {
		t.Error("a member that lets this node in refuses it")
	}

	n1.SetPeers(n1.peer, []core.Peer{n1.peer, n2.peer})
	probe("a member that has removed this node", "refuses this node's certificate")
	n3.log.awaitWhile(t, func() { n3.SendMessage(1, []byte("hello")) }, "all links to a peer are down")
	if !n3.Refused(1) || n3.Refused(2) {
		t.Errorf("refused by n1: %v, by n2: %v", n3.Refused(1), n3.Refused(2))
	}

	if err := n1.Close(); err != nil {
		t.Fatal(err)
	}
	probe("nobody, on this very machine")
	if !n3.Refused(1) {
		t.Error("that it was refused is forgotten as soon as the other one is silent")
	}
	l, err := net.Listen("tcp", n1.peer.Addresses[0])
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	short := n3.ProbeHost(t.Context(), 1)
	if !strings.HasPrefix(short, "an unidentified service answers at "+n1.peer.Addresses[0]) {
		t.Errorf("a port behind which nobody speaks: %q", short)
	}
}
