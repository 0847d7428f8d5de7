// Package settings defines the configuration's coordination block, which configures the key-value store. The
// configuration decoder, the replicated state and the store share these types.
package settings

import (
	"cmp"
	"net/netip"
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
	Spaces []Space `json:"spaces,omitempty"` // no prefix begins with another one

	ZooKeeper *ZooKeeper `json:"zookeeper,omitempty"`
}

// ZooKeeper says where its protocol is served.
type ZooKeeper struct {
	Local             string `json:"local,omitempty"`               // a loopback address, whose clients end with their node
	Port              int    `json:"port,omitempty"`                // on the addresses of the node's links
	TLSPort           int    `json:"tls-port,omitempty"`            // the same, for clients with a certificate
	MaxSessionTimeout int32  `json:"max-session-timeout,omitempty"` // milliseconds
}

// The timeouts of ZooKeeper's sessions, in milliseconds.
const (
	MinSessionTimeout     = 4_000
	usualSessionTimeout   = 40_000 // the most, unless configured
	LongestSessionTimeout = 3_600_000
)

// MaxSessionTimeout is the longest that a client of ZooKeeper gets.
func (c *Coordination) MaxSessionTimeout() int32 {
	if c.ZooKeeper == nil {
		return usualSessionTimeout
	}
	return cmp.Or(c.ZooKeeper.MaxSessionTimeout, usualSessionTimeout)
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
	MaxQuota  = 256 << 20 // a snapshot with the history must stay below what a member takes from its leader
	MaxSpaces = 256
	MaxDomain = 128 // bytes; the rest of a name's 253 is for the service and its address
)

// DefaultDomain is below the top-level domain that is reserved for private use.
const DefaultDomain = "holdfast.internal"

// Zone is the domain of the names, with the final dot.
func (c *Coordination) Zone() string { return cmp.Or(c.Domain, DefaultDomain) + "." }

// Service is what answers at an address.
type Service int

// The services.
const (
	Etcd Service = iota
	DNS
	ZooKeeperLocal
	ZooKeeperPlain
	ZooKeeperTLS
)

// Endpoint is one place at which a node listens for applications.
type Endpoint struct {
	Service Service
	Address string
}

// Endpoints are all those of a node whose links have some addresses.
func (c *Coordination) Endpoints(links []netip.Addr) (all []Endpoint) {
	for _, address := range c.Listen {
		all = append(all, Endpoint{Etcd, address})
	}
	for _, address := range c.DNS {
		all = append(all, Endpoint{DNS, address})
	}
	z := cmp.Or(c.ZooKeeper, &ZooKeeper{})
	if z.Local != "" {
		all = append(all, Endpoint{ZooKeeperLocal, z.Local})
	}
	for _, link := range links {
		if address := netip.AddrPortFrom(link, uint16(z.Port)).String(); z.Port != 0 && address != z.Local {
			all = append(all, Endpoint{ZooKeeperPlain, address})
		}
		if z.TLSPort != 0 {
			all = append(all, Endpoint{ZooKeeperTLS, netip.AddrPortFrom(link, uint16(z.TLSPort)).String()})
		}
	}
	return all
}

// Whole is the limits of the whole store, with defaults that an ordinary disk carries beside the cluster's own work.
func (c *Coordination) Whole() Limits {
	return Limits{Quota: cmp.Or(c.Quota, 64<<20), WritesPerSecond: cmp.Or(c.WritesPerSecond, 2000), BytesPerSecond: cmp.Or(c.BytesPerSecond, 4<<20)}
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
