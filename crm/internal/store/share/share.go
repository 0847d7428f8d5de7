package share

import (
	"fmt"
	"maps"
	"net/netip"
)

// Kind says how a holder is identified. The values are stored in the log.
type Kind string

// The kinds of holders.
const (
	Cluster     Kind = ""
	Space       Kind = "space"
	Certificate Kind = "certificate"
	User        Kind = "user"
	Anonymous   Kind = "anonymous"
	OtherKeys   Kind = "other-keys"
	ZooKeeper   Kind = "zookeeper"
)

// Holder identifies the tenant to which a resource is charged. The zero value is the cluster itself.
type Holder struct {
	Kind    Kind       `json:"kind,omitempty"`
	Name    string     `json:"name,omitempty"`
	Address netip.Addr `json:"address,omitzero"` // of anonymous clients, if known
}

// At returns the holder for anonymous clients at an address.
func At(address netip.Addr) Holder { return Holder{Kind: Anonymous, Address: address.Unmap()} }

// String names the holder in messages.
func (h Holder) String() string {
	switch {
	case h.Kind == Cluster:
		return "the cluster"
	case h.Kind == OtherKeys:
		return "keys outside spaces"
	case h.Kind == ZooKeeper:
		return "ZooKeeper's tree"
	case h.Address.IsValid():
		return "clients at " + h.Address.String()
	case h.Kind == Anonymous:
		return "anonymous clients"
	}
	return fmt.Sprintf("%s %.40q", h.Kind, h.Name)
}

// Usage describes one holder's use of a limited resource.
type Usage struct {
	Holder Holder
	Held   int64 // by this holder
	Total  int64 // by all holders
	Limit  int64
}

// Allowed returns the amount that the holder may use while the other holders keep theirs.
func (u Usage) Allowed() int64 {
	left := u.Limit - (u.Total - u.Held)
	if u.Holder.Kind == Cluster {
		return max(0, left) + (u.Limit+9)/10
	}
	return max(0, left-left/10)
}

// Fits reports whether the holder may take an additional amount.
func (u Usage) Fits(more int64) bool { return more <= 0 || u.Held+more <= u.Allowed() }

// Ledger counts the use of one resource by holder. The zero value is empty.
type Ledger struct {
	total int64
	held  map[Holder]int64
}

// Add charges an amount to a holder. A negative amount releases it.
func (l *Ledger) Add(h Holder, amount int64) {
	if l.held == nil {
		l.held = map[Holder]int64{}
	}
	l.total += amount
	if l.held[h] += amount; l.held[h] == 0 {
		delete(l.held, h)
	}
}

// Clone returns an independent copy.
func (l *Ledger) Clone() Ledger { return Ledger{l.total, maps.Clone(l.held)} }

// Of returns the usage of one holder.
func (l *Ledger) Of(h Holder, limit int64) Usage { return Usage{h, l.held[h], l.total, limit} }

// Largest returns the usage of the largest holder, which is the first to be refused.
func (l *Ledger) Largest(limit int64) Usage {
	u := Usage{Total: l.total, Limit: limit}
	for h, held := range l.held {
		if held > u.Held || held == u.Held && h.String() < u.Holder.String() {
			u.Holder, u.Held = h, held
		}
	}
	return u
}
