package settings

import (
	"cmp"
	"slices"
	"strings"
)

// Coordination says where applications reach the store, and how much they may take. The zero
// value is a cluster without that block: nothing listens, and the default limits hold.
type Coordination struct {
	Listen []string `json:"listen,omitempty"` // loopback addresses for clients without a certificate
	DNS    []string `json:"dns,omitempty"`    // addresses at which names are served
	Domain string   `json:"domain,omitempty"` // in lower case, without the final dot; "" is DefaultDomain
	Limits
	Capacity
	Spaces []Space `json:"spaces,omitempty"` // no prefix begins with another one

	ZooKeeper *ZooKeeper `json:"zookeeper,omitempty"`
	Etcd      *EtcdPorts `json:"etcd,omitempty"`
}

// Limits bound the whole store or one space. Zero is the default, or for a space no limit of its own.
type Limits struct {
	Quota           int64 `json:"quota,omitempty"` // bytes
	WritesPerSecond int64 `json:"writes-per-second,omitempty"`
	BytesPerSecond  int64 `json:"bytes-per-second,omitempty"`
}

// Space is the keys with one prefix.
type Space struct {
	Prefix string `json:"prefix"`
	Limits
	Clients []string `json:"clients,omitempty"` // the names of certificates that may read and write it
}

// Bounds of the block's arguments.
const (
	MinQuota  = 4 << 10
	MaxQuota  = 1 << 30 // every member keeps the whole store in memory
	MaxSpaces = 256
	MaxDomain = 128 // bytes; the rest of a name's 253 is for the service and its address
)

// DefaultDomain is below the top-level domain that is reserved for private use.
const DefaultDomain = "holdfast.internal"

// Zone is the domain of the names, with the final dot.
func (c *Coordination) Zone() string { return cmp.Or(c.Domain, DefaultDomain) + "." }

// Whole is the limits of the whole store, with the default quota. A rate of zero is unlimited.
func (c *Coordination) Whole() Limits {
	return Limits{Quota: cmp.Or(c.Quota, 64<<20), WritesPerSecond: c.WritesPerSecond, BytesPerSecond: c.BytesPerSecond}
}

// SpaceOf returns the index of the space that holds a key, or -1.
func (c *Coordination) SpaceOf(key []byte) int {
	for i := range c.Spaces {
		if p := c.Spaces[i].Prefix; len(key) >= len(p) && string(key[:len(p)]) == p {
			return i
		}
	}
	return -1
}

// HasClient says whether a certificate's name opens something: a space, or ZooKeeper's TLS port. Without the block none does.
func (c *Coordination) HasClient(name string) bool {
	return c != nil && (c.ZooKeeper != nil && c.ZooKeeper.TLSPort != 0 || slices.ContainsFunc(c.Spaces, func(s Space) bool { return slices.Contains(s.Clients, name) }))
}

// Overlaps says whether a key can be in both spaces.
func (s Space) Overlaps(o Space) bool {
	return strings.HasPrefix(s.Prefix, o.Prefix) || strings.HasPrefix(o.Prefix, s.Prefix)
}
