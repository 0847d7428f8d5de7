package nft

import (
	"net/netip"
	"slices"

	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
)

// Handshakes are the clients of one server's tracked connections.
type Handshakes struct {
	Waiting, Answered []netip.AddrPort
	Unrouted          netip.Addr // a client that waits because the director cannot pass the answer on

	// Answered are only those of TCP. These say that some of Waiting are UDP flows, or that it has answered such a flow.
	OwesUDP, AnswersUDP bool
}

// Survey is a question about the connections of one table.
type Survey struct {
	Found map[netip.AddrPort]Handshakes // by server

	table table.Table
	udp   *datagrams
}

// NewSurvey asks about each server that has yet to answer a connection, and about some more.
func NewSurvey(t table.Table, more []netip.AddrPort) *Survey {
	s := &Survey{Found: map[netip.AddrPort]Handshakes{}, table: t, udp: newDatagrams()}
	for _, server := range more {
		s.Found[server] = Handshakes{}
	}
	return s
}

// Survey answers all questions in at most two passes for each family. While they find no server, the kernel passes
// on next to nothing of TCP. An answer does not count if this machine has no route to its client.
func (k *Kernel) Survey(all []*Survey, noRoute func(netip.Addr) bool) error {
	err := k.sweepFor(all, selection{statusDNAT, statusDNAT | statusAssured}, func(s *Survey, f flow, e entry) {
		if e.opening || e.halfOpen && noRoute(f.client.Addr()) {
			h := s.Found[f.server]
			if h.Waiting = append(h.Waiting, f.client); e.halfOpen {
				h.Unrouted = f.client.Addr()
			}
			s.Found[f.server] = h
		} else if f.protocol == table.UDP && !f.answered {
			s.udp.unanswered = append(s.udp.unanswered, f)
		}
	})
	if err != nil {
		return err
	}
	all = slices.DeleteFunc(slices.Clone(all), func(s *Survey) bool { return len(s.Found)+len(s.udp.unanswered) == 0 })
	err = k.sweepFor(all, selection{statusDNAT | statusReplied, statusDNAT | statusReplied}, func(s *Survey, f flow, e entry) {
		if f.protocol == table.UDP {
			s.udp.answered(f)
		} else if h, wanted := s.Found[f.server]; wanted && !(e.halfOpen && noRoute(f.client.Addr())) {
			h.Answered = append(h.Answered, f.client)
			s.Found[f.server] = h
		}
	})
	for _, s := range all {
		s.udp.addTo(s.Found)
	}
	return err
}

// sweepFor shows each selected connection that a client began to the survey of its table.
func (k *Kernel) sweepFor(all []*Survey, which selection, visit func(*Survey, flow, entry)) error {
	at, families := map[netip.Addr][]*Survey{}, map[byte]bool{}
	for _, s := range all {
		at[s.table.Address], families[newBuilder(s.table).family] = append(at[s.table.Address], s), true
	}
	for family := range families {
		err := k.sweep(family, which, func(e entry) bool {
			for _, s := range at[e.original.to.Addr()] {
				if f, ours := flowOf(s.table, e); ours {
					visit(s, f, e)
				}
			}
			return false
		})
		if err != nil {
			return err
		}
	}
	return nil
}
