package balance

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
)

// Advice lists what on this node would keep the service from working well, each with its remedy.
// The agent changes no setting of the machine itself.
func Advice(s Service) []string {
	var advice, unreachable []string
	remote := s.Clone != ""
	servers := s.Servers
	if s.Sorry != nil {
		servers = append([]Server{*s.Sorry}, servers...)
	}
	for _, server := range servers {
		routes, err := netlink.RouteGet(server.Address.AsSlice())
		if isUnreachable(err) {
			unreachable = append(unreachable, fmt.Sprintf("%s (%s)", server.Name, server.Address))
		}
		remote = remote || len(routes) == 0 || routes[0].Type != unix.RTN_LOCAL
	}
	if n := len(unreachable); n > 3 {
		unreachable = append(unreachable[:3], fmt.Sprintf("and %d more", n-3))
	}
	if len(unreachable) > 0 {
		advice = append(advice, "this node has no route to the server "+strings.Join(unreachable, ", ")+": correct the address or add a route; ignore this if a vip in the group adds the route")
	}
	if s.Sorry != nil && s.AllFailed == Refuse {
		advice = append(advice, `the sorry (fallback) server is never used while all-failed is "refuse": remove all-failed`)
	}
	return slices.Concat(advice, sharesAdvice(s), settingsAdvice(s, remote, os.DirFS("/proc/sys")))
}

func isUnreachable(err error) bool {
	return errors.Is(err, unix.ENETUNREACH) || errors.Is(err, unix.EHOSTUNREACH)
}

// sharesAdvice names uneven shares that more slots would mend.
func sharesAdvice(s Service) []string {
	const fewServers, tolerable = 16, 0.2
	t := s.tableFor(s.Decide(s.Servers, nil, nil))
	if s.Method != table.NAT || !t.Pins() || s.Slots != 0 || len(s.Servers) <= fewServers {
		return nil
	}
	now := t.Skew()
	if now <= tolerable {
		return nil
	}
	t.Size = table.MaxSize
	return []string{fmt.Sprintf("the load per server is uneven by up to %.0f %%; slots = %d reduces that to %.0f %%. Changing slots later moves clients between servers",
		now*100, t.Size, t.Skew()*100)}
}

// settingsAdvice judges the kernel's settings. remote says that some server is on another machine.
// A setting that does not exist belongs to a module that is not loaded yet, and is passed over.
func settingsAdvice(s Service, remote bool, sysctl fs.FS) []string {
	number := func(name string) int {
		text, _ := fs.ReadFile(sysctl, strings.ReplaceAll(name, ".", "/"))
		n, err := strconv.Atoi(strings.TrimSpace(string(text)))
		if err != nil {
			return -1
		}
		return n
	}
	var advice []string
	needs := func(needed bool, name, otherwise string) {
		if needed && number(name) == 0 {
			advice = append(advice, fmt.Sprintf("%s: set %s = 1", otherwise, name))
		}
	}
	nat := s.Method == table.NAT
	if why := forwardingOff(s, sysctl); remote && why != "" {
		advice = append(advice, why)
	}
	needs(nat && !s.Adopts(), "net.netfilter.nf_conntrack_tcp_loose", "clients of a failed server will hang") // otherwise see strictTracking
	needs(!nat, "net.ipv4.vs.expire_nodest_conn", "clients of a failed server will hang instead of getting a reset")
	const limit = "net.netfilter.nf_conntrack_max"
	if used, most := number("net.netfilter.nf_conntrack_count"), number(limit); nat && most > 0 && used*5 >= most*4 {
		advice = append(advice, fmt.Sprintf("the conntrack table is %d %% full, and drops new connections when it is full: raise %s above %d", used*100/most, limit, most))
	}
	return advice
}
