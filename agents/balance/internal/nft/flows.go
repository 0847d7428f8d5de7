package nft

import (
	"errors"
	"net/netip"
	"slices"
	"sync"

	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
)

// flow is a tracked connection of a virtual server.
type flow struct {
	protocol                table.Protocol
	client, virtual, server netip.AddrPort
	open                    bool // not yet closed by both ends
	answered                bool
	masqueraded             bool // its server sees another client
}

func (f flow) translated() bool { return f.server != f.virtual }

// flowOf interprets an entry of connection tracking, and reports whether it concerns the table.
func flowOf(t table.Table, e entry) (flow, bool) {
	f := flow{protocol: table.TCP, open: !e.closed, answered: e.status&statusReplied != 0}
	if e.protocol == table.UDP.Number() {
		f.protocol = table.UDP
	}
	virtual := func(a netip.AddrPort) bool { return a.Addr() == t.Address && t.Listens(f.protocol, a.Port()) }
	server := func(target table.Target) bool {
		return table.Serves(target.Address, e.original.from) && (target.Address.Port() != 0 || t.Listens(table.TCP, e.original.from.Port()))
	}
	switch {
	case e.protocol != f.protocol.Number():
		return f, false
	case virtual(e.original.to):
		f.client, f.virtual, f.server = e.original.from, e.original.to, e.reply.from
		f.masqueraded = e.reply.to != e.original.from
	case virtual(e.reply.to): // the director first saw a packet of the server
		f.client, f.virtual, f.server = e.reply.from, e.reply.to, e.original.from
	case t.Return == table.Route && f.protocol == table.TCP && e.original.from == e.reply.to && slices.ContainsFunc(t.Targets, server):
		// The same while this node had no table. The entry would keep the connection from being translated.
		f.client, f.virtual, f.server = e.reply.from, e.reply.to, e.original.from
	default:
		return f, false
	}
	return f, true
}

// forget deletes the table's translated flows for which match is true. The kernel leaves out the
// others, such as the many of the checks.
func (k *Kernel) forget(t table.Table, match func(flow) bool) error {
	visit := func(e entry) bool {
		f, ours := flowOf(t, e)
		return ours && f.translated() && match(f)
	}
	err := k.sweep(newBuilder(t).family, selection{statusDNAT, statusDNAT}, visit)
	if err != nil || t.Return != table.Route {
		return err
	}
	return k.sweep(newBuilder(t).family, selection{statusSNAT, statusSNAT | statusDNAT}, visit) // those that a server began
}

// forgetUntranslated deletes the flows that began while there was no table, so that it applies to them.
func (k *Kernel) forgetUntranslated(t table.Table) error {
	return k.sweep(newBuilder(t).family, selection{}, func(e entry) bool {
		f, ours := flowOf(t, e)
		return ours && !f.translated()
	})
}

// Count counts the open connections of a table, and those through other ports of its address, in one pass.
func (k *Kernel) Count(t table.Table, other []table.Listen) (table.Census, error) {
	census := table.Census{Open: map[netip.AddrPort]int{}, Other: map[netip.AddrPort]int{}, Answered: map[netip.AddrPort]bool{}}
	slots, wide := sync.OnceValue(t.Slots), t
	wide.Listen = slices.Concat(t.Listen, other)
	err := k.forget(wide, func(f flow) bool {
		if f.answered {
			census.Answered[f.server] = true
		}
		switch {
		case !f.open:
		case !t.Listens(f.protocol, f.virtual.Port()):
			census.Other[f.server]++
		default:
			census.Open[f.server]++
			if t.Return == table.Route && f.protocol == table.TCP && (f.masqueraded || displaced(t, slots(), f)) {
				census.Displaced++
			}
		}
		return false
	})
	return census, err
}

// ForgetUnanswered deletes the attempts to connect to some servers that have had no answer.
func (k *Kernel) ForgetUnanswered(t table.Table, servers []netip.AddrPort) error {
	return k.sweep(newBuilder(t).family, selection{statusDNAT, statusDNAT | statusReplied}, func(e entry) bool {
		f, ours := flowOf(t, e)
		return ours && (e.opening || f.protocol == table.UDP) && slices.Contains(servers, f.server)
	})
}

// Cut ends the connections of servers that have no slots any more. The next datagram of a UDP
// client goes to another server, and a TCP client gets a reset.
func (k *Kernel) Cut(t table.Table, cuts []table.Cut) error {
	var waiting []flow
	err := k.forget(t, func(f flow) bool {
		cut := slices.ContainsFunc(cuts, func(c table.Cut) bool {
			return t.Serves(c.Server, f.server) && (!c.OnlyUDP || f.protocol == table.UDP)
		})
		if cut && f.open && f.protocol == table.TCP {
			waiting = append(waiting, f)
		}
		return cut
	})
	if len(waiting) == 0 {
		return err
	}
	return errors.Join(err, k.provokeResets(t.Address, waiting))
}
