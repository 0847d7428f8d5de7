package wire

import (
	"testing"

	"github.com/holdfast-ha/holdfast/membership/core"
)

// Link 0 is dead and is being removed. A peer that has not applied that yet must still be heard.
func TestALaggingPeerIsHeardOnARenumberedLink(t *testing.T) {
	nodes := cluster(t, 2, 2)
	n1, n2 := nodes[0], nodes[1]
	switched := n2.peer
	switched.Addresses, switched.Spare, switched.Revision = n2.Addresses()[1:], n2.Addresses(), 2
	n2.SetPeers(switched, []core.Peer{n1.peer})
	n1.SendDatagram(n2.peer.ID, 1, []byte("heartbeat"))
	if got := next(t, n2.ear.datagrams, "the heartbeat"); got.link != 0 {
		t.Errorf("it was delivered on link %d, which no longer exists", got.link)
	}
}
