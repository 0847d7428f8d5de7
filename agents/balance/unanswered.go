package balance

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/vishvananda/netlink"

	"github.com/holdfast-ha/holdfast/agents/balance/internal/nft"
	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// A server can pass its checks and serve no client: its way back does not lead through the director, or its firewall
// admits only the checks. Connection tracking shows that, as connections whose first packet gets no answer.
// The director's own lack of a route to the clients has the same effect. So has a closed port that no check asks; see refused.go.
//
// Invariant: a server that has answered any connection of that protocol since is not named. It stays in rotation either way, since
// only further connections can show that it is mended.

const (
	unansweredEvery = 3 * time.Second // longer than a first retransmission takes
	fewestHung      = 3
	fewestRefusals  = 2
)

// clients are the addresses and ports from which connections came.
type clients map[netip.AddrPort]bool

// suspect is what is known of a server since a connection to it was first seen without an answer.
type suspect struct {
	answered clients    // the connections that it had answered before
	old      clients    // those that may have met an earlier outage
	waiting  clients    // those without an answer at the last look
	hung     clients    // those that were so at two looks, up to fewestHung
	unrouted netip.Addr // one of them to which the director has no route
	refusals int        // looks in a row at which it has refused the director
	udp      bool       // it is about UDP, for which an answer by TCP says nothing
}

func (s *suspect) clearedBy(h nft.Handshakes) bool {
	if s.udp {
		return h.AnswersUDP
	}
	return slices.ContainsFunc(h.Answered, func(client netip.AddrPort) bool { return !s.answered[client] })
}

func (s *suspect) refuses() bool { return s.refusals >= fewestRefusals }

// suspects are by the address and port of a server. They are pure.
type suspects map[netip.AddrPort]*suspect

// see takes in the tracked connections of the servers that have unanswered ones, or had, or have just refused one.
func (all suspects) see(now map[netip.AddrPort]nft.Handshakes, refused map[netip.AddrPort]bool) {
	for server, s := range all {
		if s.clearedBy(now[server]) || len(now[server].Waiting) == 0 && len(s.hung) < fewestHung && !refused[server] {
			delete(all, server)
		}
	}
	for server, h := range now {
		s, waiting := all[server], setOf(h.Waiting)
		if s == nil && len(waiting) == 0 && !refused[server] {
			continue
		}
		if s == nil {
			s = &suspect{answered: setOf(h.Answered), hung: clients{}, udp: h.OwesUDP}
			if all[server] = s; len(h.Answered) > 0 {
				s.old = waiting
			}
		}
		if s.refusals++; !refused[server] {
			s.refusals = 0
		}
		for client := range waiting {
			if s.waiting[client] && !s.old[client] && len(s.hung) < fewestHung {
				s.hung[client] = true
			}
		}
		if s.waiting = waiting; len(waiting) > 0 {
			s.unrouted = h.Unrouted
		}
	}
}

func setOf(list []netip.AddrPort) clients {
	set := make(clients, len(list))
	for _, client := range list {
		set[client] = true
	}
	return set
}

// silent are the servers that answer no client, sorted.
func (all suspects) silent() []netip.AddrPort {
	return slices.DeleteFunc(slices.SortedFunc(maps.Keys(all), netip.AddrPort.Compare), func(server netip.AddrPort) bool {
		return len(all[server].hung) < fewestHung && !all[server].refuses()
	})
}

func hasSlots(t *table.Table, server netip.AddrPort) bool {
	return slices.ContainsFunc(t.Targets, func(to table.Target) bool { return to.Weight > 0 && t.Serves(to.Address, server) })
}

// forgetAttempts drops the unanswered attempts at servers that were out of rotation at two looks, so none whose answer is
// on its way. The kernel keeps one for two minutes, and passes a new connection from its port to the same server.
func (d *director) forgetAttempts(before, t *table.Table, now map[netip.AddrPort]nft.Handshakes) {
	out := slices.DeleteFunc(slices.Collect(maps.Keys(now)), func(server netip.AddrPort) bool {
		return len(now[server].Waiting) == 0 || hasSlots(before, server) || hasSlots(t, server)
	})
	if len(out) == 0 {
		return
	}
	if err := d.agent.nft.ForgetUnanswered(*t, out); err != nil {
		d.agent.log.Warn("cannot delete the tracking entries of unanswered connections", "resource", d.name, "error", err)
	}
}

func noRoute(to netip.Addr) bool {
	_, err := netlink.RouteGet(to.AsSlice())
	return isUnreachable(err)
}

// isSilent says whether a server gets connections and answers none.
func (d *director) isSilent(s ServerStatus) bool {
	silent := d.silent.Load()
	return silent != nil && s.InRotation && slices.ContainsFunc(*silent, func(at netip.AddrPort) bool { return d.applied.Serves(s.addrPort(), at) })
}

// unanswered names such servers and the likely cause, or is "". all says that no other server is in rotation.
func (d *director) unanswered() (text string, all bool) {
	var names []string
	all = true
	for _, s := range d.status.Servers {
		if d.isSilent(s) && s.State != Failed {
			names = append(names, s.Name)
		} else if s.InRotation {
			all = false
		}
	}
	if len(names) == 0 {
		return "", false
	}
	if client := d.unrouted.Load(); client != nil {
		return fmt.Sprintf("clients sent to %s get no answer: this node has no route to the client %s; add a route, or set the vip's routes parameter", plain.Few(names, 4), client), all
	}
	cause := "check that the server is running and that its firewall allows the traffic"
	if d.refused.Load() {
		cause = `the server's port refuses connections, and no check tests that port; add a check "tcp"`
	} else if d.service.Return == table.Route {
		cause = "each server must route replies to clients through this group's address, and its firewall must allow the clients"
	}
	if slices.ContainsFunc(d.service.Listen, func(l Listen) bool { return l.Protocol == table.UDP }) && !d.refused.Load() {
		cause += "; a UDP server must reply from the address and port that received the request"
	}
	return fmt.Sprintf("clients sent to %s get no answer: %s ('crm lb drain %s %s' drains the server)", plain.Few(names, 4), cause, d.name, names[0]), all
}

// silentServers is what a director has seen of that.
type silentServers struct {
	endpoints []string // of the servers that answer no client
	all       bool     // no other is in rotation
}

// noteSilent stores what [Agent.Silent] and [Agent.Unanswered] tell.
func (d *director) noteSilent(all bool) {
	now := silentServers{all: all}
	for _, s := range d.status.Servers {
		if d.isSilent(s) {
			now.endpoints = append(now.endpoints, s.Endpoint())
		}
	}
	d.silence.Store(&now)
}

// Silent lists, by resource, the endpoints of the servers that answer no client. It does not wait.
func (a *Agent) Silent() map[string][]string {
	found := map[string][]string{}
	for _, r := range a.named("") {
		if s := r.silence.Load(); s != nil && len(s.endpoints) > 0 {
			found[r.name] = s.endpoints
		}
	}
	return found
}

// Unanswered names the virtual servers here that get no answer from any server, sorted. It does not wait.
func (a *Agent) Unanswered() (names []string) {
	for _, r := range a.named("") {
		if s := r.silence.Load(); s != nil && s.all {
			names = append(names, r.name)
		}
	}
	slices.Sort(names)
	return names
}
