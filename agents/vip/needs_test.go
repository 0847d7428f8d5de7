package vip

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/vishvananda/netlink"

	"github.com/holdfast-ha/holdfast/agents"
)

// The kernel is the second opinion: validate-all refuses just those with which a start fails.
func TestValidateForeseesAFailedStart(t *testing.T) {
	s := newSegment(t)
	link, err := netlink.LinkByName("lan0")
	s.check(err)
	for _, to := range []string{"10.60.0.0/24", "fd60::/64"} {
		s.check(netlink.RouteAdd(&netlink.Route{Dst: ipNet(netip.MustParsePrefix(to)), LinkIndex: link.Attrs().Index, Scope: netlink.SCOPE_LINK}))
	}
	a := newAgent(t)
	a.Join(func() []netip.Addr { return []netip.Addr{testAddr("10.77.0.2")} })
	for _, c := range [][3]string{
		{"routes", "10.77.0.0/24 via 10.77.0.9", "would divert cluster traffic destined for the node at 10.77.0.2"},
		{"routes", "blackhole 10.77.0.0/25", "would divert"},
		{"routes", "10.77.0.0/24 via 10.77.0.9 metric 5", ""},
		{"routes", "10.77.0.0/24 via 10.77.0.9 table 7", ""},
		{"routes", "10.77.0.2/32; 10.77.0.0/25 via 10.77.0.200", ""},
		{"routes", "default via 10.77.0.9", ""},
		{"routes", "10.9.0.0/16 via 10.77.9.200", "the gateway 10.77.9.200 is not in any network of this node"},
		{"routes", "10.9.0.0/16 via 10.77.9.200 onlink", ""},
		{"routes", "10.9.0.0/16 via 10.77.0.2 src 10.78.0.5", ""},
		{"routes", "10.9.0.0/16 via 10.78.0.2 dev lan0", ""},
		{"routes", "10.9.0.0/16 via 10.60.0.2", ""},
		{"routes", "10.61.0.0/24; 10.9.0.0/16 via 10.61.0.2", ""},
		{"routes", "10.9.0.0/16 via 10.61.0.2; 10.61.0.0/24", "is not in any network"},
		{"routes", "10.9.0.0/16 dev lna0", "there is no lna0"},
		{"routes", "10.9.0.0/16 src 10.77.0.9", "is not an address of this node"},
		{"routes", "fd88::/64 via fd79::2", "is not in any network"},
		{"routes", "fd88::/64 via fd77::1", "is an address of this node"},
		{"routes", "fd88::/64 via fe80::2", ""},
		{"routes", "fd60::/64 via fd77::2", "use another metric"},
		{"track-interfaces", "lan0 lan1", `there is no lan1 on this node (it has lo, lan0); did you mean "lan0"?`},
		{"namespace", "absent", "there is no network namespace"},
	} {
		req := request(map[string]string{"ip": "10.78.0.5/24", "interface": "lan0", "check-duplicate": "false", "link-wait": "1ms", c[0]: c[1]})
		r := run(a, req, agents.ValidateAll)
		refused := r.Code == agents.ErrInstalled && !r.Lasting && strings.HasPrefix(r.Reason, "parameter "+c[0])
		if c[2] == "" && r.Code != agents.OK || c[2] != "" && (!refused || !strings.Contains(r.Reason, c[2])) {
			t.Errorf("%s = %q: got %v, want %q", c[0], c[1], r, c[2])
		}
		if started := run(a, req, agents.Start); (started.Code == agents.OK) != (c[2] == "") {
			t.Errorf("%s = %q: the start gives %v", c[0], c[1], started)
		}
		expectRun(t, a, req, agents.Stop, "ok")
	}
}

func TestValidateAChangeOfARunningAddress(t *testing.T) {
	s := newSegment(t)
	link, err := netlink.LinkByName("lan0")
	s.check(err)
	a := newAgent(t)
	expectRun(t, a, request(everything), agents.Start, "ok")
	defer expectRun(t, a, request(everything), agents.Stop, "ok")
	expectRun(t, a, request(everything), agents.ValidateAll, "ok")
	for _, c := range [][3]string{
		{"rules", "iif lan1 table 7", `not installed: parameter rules: "iif lan1 table 7": there is no lan1`},
		{"routes", "default via 10.77.9.2", "not installed: parameter routes"},
		{"mac", link.Attrs().HardwareAddr.String(), "not configured: parameter mac"},
	} {
		req := request(map[string]string{"ip": everything["ip"], "interface": "lan0", "mac": everything["mac"], c[0]: c[1]})
		if got := run(a, req, agents.ValidateAll).String(); !strings.HasPrefix(got, c[2]) {
			t.Errorf("%s = %q: got %s, want %s", c[0], c[1], got, c[2])
		}
	}
}
