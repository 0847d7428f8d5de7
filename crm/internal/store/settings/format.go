package settings

import (
	"reflect"
	"slices"
)

// ExtendedFormat is the log format from which the store has authentication, etcd's limits and per-space accounting.
const ExtendedFormat = 10

// AccessFormat is the log format from which tokens expire, and the store refuses the writes of revoked certificates.
const AccessFormat = 11

// NeedsExtendedFormat reports whether the block, which may be nil, has a setting that log format 9 lacks.
func (c *Coordination) NeedsExtendedFormat() bool {
	if c == nil {
		return false
	}
	limits := func(l Limits) Limits {
		return Limits{Quota: min(l.Quota, 256<<20), WritesPerSecond: l.WritesPerSecond, BytesPerSecond: l.BytesPerSecond}
	}
	known := Coordination{Listen: c.Listen, DNS: c.DNS, Domain: c.Domain, Limits: limits(c.Limits), Spaces: slices.Clone(c.Spaces)}
	for i, s := range c.Spaces {
		known.Spaces[i] = Space{Prefix: s.Prefix, Limits: limits(s.Limits), Clients: s.Clients}
	}
	if z := c.ZooKeeper; z != nil {
		known.ZooKeeper = &ZooKeeper{Local: z.Local, Port: z.Port, TLSPort: z.TLSPort, MaxSessionTimeout: z.MaxSessionTimeout}
	}
	return !reflect.DeepEqual(&known, c)
}
