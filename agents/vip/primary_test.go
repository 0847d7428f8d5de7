package vip

import (
	"net"
	"testing"

	"github.com/vishvananda/netlink"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/testenv"
)

// 'networkctl reconfigure' removes all addresses, and adds the node's own after the floating ones are back.
func TestTheNodeKeepsItsSourceAddress(t *testing.T) {
	s, a := newSegment(t), newAgent(t)
	link, err := netlink.LinkByName("lan0")
	s.check(err)
	events := map[string]<-chan agents.Event{}
	for _, ip := range []string{"10.77.0.81", "10.77.0.82"} {
		req := request(map[string]string{"ip": ip})
		expectRun(t, a, req, agents.Start, "ok")
		events[ip] = watching(t, a, req)
	}
	s.check(changeAddress(netlink.AddrDel, link, "10.77.0.1/24"))
	for ip, repaired := range events {
		s.check(changeAddress(netlink.AddrDel, link, ip+"/24"))
		next(t, repaired)
	}
	s.check(changeAddress(netlink.AddrAdd, link, "10.77.0.1/24"))
	testenv.Await(t, "the node's address is the source, and the floating addresses are present", func() bool {
		routes, err := netlink.RouteGet(net.ParseIP("10.77.0.2"))
		return err == nil && routes[0].Src.String() == "10.77.0.1" && here(t, "lan0", "10.77.0.81") && here(t, "lan0", "10.77.0.82")
	})
}
