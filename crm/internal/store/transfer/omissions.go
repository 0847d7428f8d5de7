package transfer

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// Kind is a kind of data that an import does not copy. The values appear in JSON output.
type Kind string

// The kinds.
const (
	V2Keys       Kind = "v2-keys"
	LeasedKeys   Kind = "leased-keys"
	Leases       Kind = "leases"
	Users        Kind = "users"
	Roles        Kind = "roles"
	History      Kind = "history"
	Alarms       Kind = "alarms"
	RecentWrites Kind = "recent-writes"
	Znodes       Kind = "znodes"
	Ephemerals   Kind = "ephemeral-znodes"
	Quotas       Kind = "quotas"
	Ensemble     Kind = "ensemble-configuration"
	Expiry       Kind = "znode-expiry"
)

// wording has a noun to count, if the kind can be counted, and a message with a placeholder for the count.
var wording = map[Kind]struct{ noun, message string }{
	V2Keys:       {"v2 key", "Warning: %s NOT imported. Holdfast does not serve etcd's v2 API; switch its clients to v3."},
	LeasedKeys:   {"key", "Skipped: %s with a lease. Applications recreate their leased keys when they connect."},
	Leases:       {"lease", "Skipped: %s."},
	Users:        {"user", "Warning: %s NOT imported. To copy users and roles, import a snapshot file without --prefix."},
	Roles:        {"role", "Warning: %s NOT imported."},
	History:      {"", "Skipped: past revisions. Clients must read the keys again before they watch."},
	Alarms:       {"alarm", "Warning: the source has %s, so its data may be outdated or damaged."},
	RecentWrites: {"recent write", "Warning: %s NOT imported."},
	Znodes:       {"znode", "Skipped: %s. A snapshot contains no ZooKeeper data; use 'crm cluster backup'."},
	Ephemerals:   {"ephemeral znode", "Skipped: %s. The applications that created them may still be running."},
	Quotas:       {"ZooKeeper quota", "Skipped: %s. Only the store's own quota applies."},
	Ensemble:     {"", "Skipped: the list of ZooKeeper servers in /zookeeper/config."},
	Expiry:       {"", "Skipped: the expiry of any container and TTL znodes, which the protocol does not identify."},
}

const (
	maxNames   = 100
	shownNames = 3
)

// Omission describes data of one kind that stays at the source.
type Omission struct {
	Kind      Kind     `json:"kind"`
	Count     int      `json:"count,omitempty"`
	Names     []string `json:"names,omitempty"`     // the first 100
	Unchecked string   `json:"unchecked,omitempty"` // why it is unknown whether the source has such data
}

// String returns a message, with some of the names on a second line.
func (o Omission) String() string {
	w := wording[o.Kind]
	switch {
	case o.Unchecked != "":
		return fmt.Sprintf("Skipped: %ss, if the source has any (%s).", w.noun, o.Unchecked)
	case w.noun == "":
		return w.message
	}
	text := fmt.Sprintf(w.message, plain.Count(o.Count, w.noun))
	if len(o.Names) == 0 {
		return text
	}
	names := lists.Map(o.Names[:min(len(o.Names), shownNames)], func(name string) string { return fmt.Sprintf("%.40q", name) })
	if o.Count > len(names) {
		names = append(names, "...")
	}
	return text + "\n  " + strings.Join(names, ", ")
}

// Omissions has at most one entry of each kind.
type Omissions []Omission

// of returns the entry of a kind, and adds the entry if necessary.
func (all *Omissions) of(kind Kind) *Omission {
	i := slices.IndexFunc(*all, func(o Omission) bool { return o.Kind == kind })
	if i < 0 {
		i, *all = len(*all), append(*all, Omission{Kind: kind})
	}
	return &(*all)[i]
}

func (all *Omissions) count(kind Kind, n int) {
	if n > 0 {
		all.of(kind).Count += n
	}
}

// Add records objects by name.
func (all *Omissions) Add(kind Kind, names ...string) {
	for _, name := range names {
		o := all.of(kind)
		if o.Count++; len(o.Names) < maxNames {
			o.Names = append(o.Names, name)
		}
	}
}

// Unchecked records that the source could not be examined for a kind of data.
func (all *Omissions) Unchecked(kind Kind, why string) {
	all.of(kind).Unchecked = fmt.Sprintf("%.100s", plain.OneLine(why))
}
