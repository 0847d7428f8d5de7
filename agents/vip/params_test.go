package vip

import (
	"fmt"
	"strings"
	"testing"

	"github.com/vishvananda/netlink"

	"github.com/holdfast-ha/holdfast/agents"
)

// typos are mistakes in every parameter, and what is said of each.
var typos = []struct{ params, want string }{
	{"ip=10.77.0.320/24", `parameter ip: "10.77.0.320/24" is not an IPv4 or IPv6 address, such as 192.0.2.10 or 192.0.2.10/24`},
	{"ip=10.77.0", `parameter ip: "10.77.0" is not an IPv4 or IPv6 address, such as 192.0.2.10 or 192.0.2.10/24`},
	{"ip=10.77.0.5/33", `parameter ip: "33" is not a prefix length from 1 to 32`},
	{"ip=fd00:77::10g", `parameter ip: "fd00:77::10g" is not an IPv4 or IPv6 address, such as 192.0.2.10 or 192.0.2.10/24`},
	{"ip=10.77.0.255/24", `parameter ip: 10.77.0.255 is a broadcast address, which no machine can have`},
	{"ip=224.0.0.5", `parameter ip: 224.0.0.5 cannot be moved between machines`},
	{"prefix=24", `parameter ip is missing: specify the address, such as 192.0.2.10`},
	{"ip=10.77.0.5 prefix=255.255.255.0", `parameter prefix: "255.255.255.0" is not a prefix length from 1 to 32`},
	{"ip=10.77.0.5/24 prefix=25", `parameter prefix: "25" contradicts ip "10.77.0.5/24"`},
	{"ip=fd00:77::100/64 label=eth0:x", `parameter label: the label "eth0:x" cannot be set on fd00:77::100: only IPv4 addresses have labels; remove the parameter`},
	{"ip=10.77.0.5 label=lan0:web-address", `parameter label: "lan0:web-address" is longer than 15 characters`},
	{"ip=10.77.0.5 label=a\x1b[2J", `parameter label: "a\x1b[2J" has a character that cannot be printed`},
	{"ip=10.77.0.5 interface=eth0:1", `parameter interface: "eth0:1" is a label; write interface = "eth0" and label = "eth0:1"`},
	{"ip=10.77.0.5 interface=/dev/eth0", `parameter interface: "/dev/eth0" is not a valid interface name`},
	{"ip=fe80::5", `parameter interface: an interface is required for fe80::5, because every interface has the network fe80::/64`},
	{"ip=10.77.0.5 check-link=ture", `parameter check-link: "ture" is neither true nor false`},
	{"ip=10.77.0.5 check-duplicate=never", `parameter check-duplicate: "never" is neither true nor false`},
	{"ip=10.77.0.5/24 interface=lan0 label=lan0:web check-link=y prefix=24", ""},
}

// written reads "name=value name=value".
func written(text string) map[string]string {
	params := map[string]string{}
	for pair := range strings.SplitSeq(text, " ") {
		name, value, _ := strings.Cut(pair, "=")
		params[name] = value
	}
	return params
}

func TestTypos(t *testing.T) {
	for _, c := range typos {
		if got := agents.Sentence(Check(written(c.params))); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.params, got, c.want)
		}
	}
}

// What a node lacks has another code than a mistake, and is no failure when it
// is only odd. The check changes nothing.
func TestValidate(t *testing.T) {
	newSegment(t)
	a := newAgent(t)
	for params, want := range map[string]string{
		"ip=10.77.0.30":                 "ok",
		"ip=10.77.0.30 interface=lan1":  `not installed: parameter interface: there is no lan1 on this node (it has lo, lan0); did you mean "lan0"?`,
		"ip=10.78.0.30":                 "not installed: parameter ip: no interface of this node has an address in the network of 10.78.0.30; correct the address, or set the parameter interface (one of lo, lan0)",
		"ip=10.77.0.255":                "not installed: parameter ip: 10.77.0.255 is the broadcast address of the network of lan0; use another address",
		"ip=10.77.0.30 label=eth0:x":    `ok: parameter label: "eth0:x" does not begin with the interface's name; ifconfig and others expect a label such as "lan0:1"`,
		"ip=10.77.0.0":                  "ok: parameter ip: 10.77.0.0 is the address of the network itself, which older machines cannot connect to",
		"ip=10.77.0.1 interface=lan0":   "ok: parameter ip: 10.77.0.1 is on lan0 already; if it is this machine's own address, stopping the resource disconnects the machine",
		"ip=10.77.0.1/24 interface=lo":  "ok: 10.77.0.1 is already assigned to lan0 on this node; if it is the machine's own address, use another address; if it is a leftover, remove it",
		"ip=10.77.0.300":                `not configured: vip-10.77.0.300: parameter ip: "10.77.0.300" is not an IPv4 or IPv6 address, such as 192.0.2.10 or 192.0.2.10/24`,
		"ip=10.77.0.30 interface=lan0 ": "ok",
	} {
		before := addresses(t)
		expectRun(t, a, request(written(params)), agents.ValidateAll, want)
		if after := addresses(t); after != before {
			t.Errorf("the check of %s changed %s into %s", params, before, after)
		}
	}
}

// addresses are all IPv4 addresses of this host.
func addresses(t *testing.T) string {
	t.Helper()
	all, err := netlink.AddrList(nil, netlink.FAMILY_V4)
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprint(all)
}
