package nft

import (
	"net/netip"
	"testing"
)

func TestWhichUnansweredDatagramsCount(t *testing.T) {
	to := func(virtual, server string) flow {
		return flow{virtual: netip.MustParseAddrPort("10.0.0.100:" + virtual), server: netip.MustParseAddrPort("10.0.1." + server)}
	}
	d, found := newDatagrams(), map[netip.AddrPort]Handshakes{}
	ignored, lost, oneWay := to("53", "1:53"), to("53", "2:53"), to("514", "2:514")
	d.unanswered = []flow{ignored, lost, oneWay}
	d.answered(to("53", "1:53"))
	if d.addTo(found); len(found) != 1 || len(found[lost.server].Waiting) != 1 {
		t.Errorf("got %v", found)
	}
}
