package balance

import (
	"net/netip"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
)

// trackingTime is how long Linux tracks a silent TCP connection by default
// (nf_conntrack_tcp_timeout_established). After that no director would know of it.
const trackingTime = 5 * 24 * time.Hour

// Takeover says that the director may lack connections that an earlier one had. It learns of each
// only with its next packet.
type Takeover struct {
	At    int64 `json:"at"`    // connections that have been silent since then are not counted; Unix milliseconds
	Until int64 `json:"until"` // when any director would have forgotten them

	// Reshuffled says that slots have moved since then, so that the next director would reset some of those connections.
	Reshuffled bool `json:"reshuffled,omitempty"`
}

// Adopts reports whether connections outlive a change of director.
func (s Service) Adopts() bool {
	return s.Method == table.NAT && s.Return == table.Route && slices.ContainsFunc(s.Listen, func(l Listen) bool { return l.Protocol == table.TCP })
}

// takeover is nil if the director knows all connections. The agent cannot tell whether a start is the first.
func (d *director) takeover(now time.Time) *Takeover {
	until := d.started + trackingTime.Milliseconds()
	if !d.service.Adopts() || len(d.former) == 0 || now.UnixMilli() >= until {
		return nil
	}
	return &Takeover{At: d.started, Until: until, Reshuffled: !slices.Equal(d.former, d.applied.Targets)}
}

// withFormer adds the targets of the start to a table, so that later drains and weights do not send
// a connection that the director has yet to see to another server.
//
// A server that has failed or is gone leaves them for good: it may never answer, and its clients
// need the reset of a live one.
func (d *director) withFormer(t table.Table, now time.Time) table.Table {
	d.former = slices.DeleteFunc(slices.Clone(d.former), func(old table.Target) bool { return !hasTarget(t.Targets, old.Address) })
	if d.takeover(now) != nil {
		t.Former = d.former
	}
	return t
}

func hasTarget(targets []table.Target, address netip.AddrPort) bool {
	return slices.ContainsFunc(targets, func(t table.Target) bool { return t.Address == address })
}
