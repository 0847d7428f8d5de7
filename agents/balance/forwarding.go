package balance

import (
	"context"
	"io/fs"
	"net/netip"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// awaitPoll is how often a node that could not start a virtual server looks at its settings.
const awaitPoll = time.Second

// forwardingOff says which setting keeps a node from passing the service's connections to other
// machines, or "". Forwarding may be on for single interfaces only; then it counts as on, since
// the interfaces on which clients arrive are not known.
func forwardingOff(s Service, sysctl fs.FS) string {
	if s.Method != table.NAT {
		return ""
	}
	return familyUnforwarded(s.Address.Is6(), sysctl)
}

func familyUnforwarded(ipv6 bool, sysctl fs.FS) string {
	setting, single := "net.ipv4.ip_forward", "net/ipv4/conf/*/forwarding"
	if ipv6 {
		setting, single = "net.ipv6.conf.all.forwarding", "net/ipv6/conf/*/force_forwarding"
	}
	off := func(file string) bool {
		text, _ := fs.ReadFile(sysctl, file)
		return strings.TrimSpace(string(text)) == "0"
	}
	if !off(strings.ReplaceAll(setting, ".", "/")) {
		return ""
	}
	files, _ := fs.Glob(sysctl, single) // the pattern is well formed
	for _, file := range files {
		if link := path.Base(path.Dir(file)); link != "default" && link != "lo" && !off(file) {
			return ""
		}
	}
	return "forwarding is off, so servers on other machines get no connections: set " + setting + " = 1"
}

// Forwarding says whether this node forwards IPv4, and IPv6. What [Unforwarded] finds changes with it.
func Forwarding() [2]bool {
	sysctl := os.DirFS("/proc/sys")
	return [2]bool{familyUnforwarded(false, sysctl) == "", familyUnforwarded(true, sysctl) == ""}
}

// Unforwarded says whose clients would hang on this node because it does not forward. The checks pass all the same.
func Unforwarded(sites []Site) []Objection {
	return unforwarded(sites, os.DirFS("/proc/sys"), isLocal)
}

func unforwarded(sites []Site, sysctl fs.FS, local func(netip.Addr) bool) (out []Objection) {
	for _, site := range sites {
		s, problems := Parse(site.Params)
		why := forwardingOff(s, sysctl)
		if problems != nil || why == "" {
			continue
		}
		var unreached []string
		serves := false
		for _, server := range s.Members(site.Instances) {
			if !local(server.Address) && !slices.Contains(site.Floating, server.Address) {
				unreached = append(unreached, server.Endpoint())
			} else if !slices.Contains(site.Idle, server.Endpoint()) {
				serves = true
			}
		}
		if len(unreached) == 0 {
			continue
		}
		i := slices.IndexFunc(out, func(o Objection) bool { return o.Text == why })
		if i < 0 {
			i, out = len(out), append(out, Objection{Text: why, Certain: true, Unreached: map[string][]string{}})
		}
		o := &out[i]
		o.Resources, o.Stops, o.Unreached[site.Resource] = append(o.Resources, site.Resource), append(o.Stops, site.Resource), unreached
		if !serves {
			o.Ends = append(o.Ends, site.Resource)
		}
	}
	return out
}

// cannotForward says why this node cannot pass connections to all of these servers, or "". A server
// at one of the node's own addresses needs no forwarding.
func cannotForward(s Service, servers []Server) string {
	why := forwardingOff(s, os.DirFS("/proc/sys"))
	if why == "" || !slices.ContainsFunc(servers, func(m Server) bool { return s.reaches(m) && !isLocal(m.Address) }) {
		return ""
	}
	return why
}

// cannotStart is cannotForward for all servers that the service may get. A clone that runs only on this
// node now, as during a failover, may start on others at any time.
func cannotStart(s Service) string {
	if s.Clone != "" {
		return forwardingOff(s, os.DirFS("/proc/sys"))
	}
	return cannotForward(s, s.Servers)
}

func isLocal(a netip.Addr) bool {
	routes, _ := netlink.RouteGet(a.AsSlice())
	return len(routes) > 0 && routes[0].Type == unix.RTN_LOCAL
}

// cannotForward is about the servers that the director has now, and a sorry server that is in use.
func (d *director) cannotForward() string {
	servers := d.service.Members(d.instances)
	if d.status.Fallback == Sorry {
		servers = append(slices.Clone(servers), d.status.Sorry.Server)
	}
	return cannotForward(d.service, servers)
}

// members are the servers that a service would have if it started now.
func (a *Agent) members(s Service) []Server {
	if c := a.cluster(); c != nil && s.Clone != "" {
		return s.Members(c.Instances(s.Clone))
	}
	return s.Servers
}

// Await returns when this node could start the virtual server, as after forwarding was turned on.
func (a *Agent) Await(ctx context.Context, req agents.Request) bool {
	s, problems := Parse(req.Params)
	if problems != nil {
		return false
	}
	for ctx.Err() == nil {
		if sleep.For(ctx, awaitPoll) == nil && a.lacks(s).Code == agents.OK {
			return true
		}
	}
	return false
}
