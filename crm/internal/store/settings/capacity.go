package settings

import "cmp"

// Capacity holds the limits that cannot be set for a single space. A zero field selects the default.
type Capacity struct {
	MaxRequestSize int64 `json:"max-request-size,omitempty"` // bytes
	MaxTxnOps      int   `json:"max-txn-ops,omitempty"`
	MaxLeases      int   `json:"max-leases,omitempty"`
	MaxWatches     int   `json:"max-watches,omitempty"` // on each node
	History        int64 `json:"history,omitempty"`     // seconds; by default, changes are kept while there is room
}

// Defaults and upper bounds of the limits on one request. The defaults are etcd's, and are also the lower bounds.
const (
	DefaultRequestLimit = 1536 << 10
	MaxRequestLimit     = 5 << 20 // an import encodes values in base64, and a log entry or API request holds 8 MiB
	DefaultTxnLimit     = 128
	MaxTxnLimit         = 65536
)

// RequestLimit returns the maximum size of one request in bytes.
func (c *Coordination) RequestLimit() int { return int(cmp.Or(c.MaxRequestSize, DefaultRequestLimit)) }

// TxnLimit returns the maximum number of operations in a branch of a transaction, including the enclosing branches.
func (c *Coordination) TxnLimit() int { return cmp.Or(c.MaxTxnOps, DefaultTxnLimit) }

// LeaseLimit returns the maximum number of leases that applications can hold.
func (c *Coordination) LeaseLimit() int64 { return int64(cmp.Or(c.MaxLeases, 100_000)) }

// WatchLimit returns the maximum number of etcd watches that applications can have on one node.
func (c *Coordination) WatchLimit() int64 { return int64(cmp.Or(c.MaxWatches, 100_000)) }

// HasTenants reports whether several applications share the quota: the block declares a space, or serves both protocols.
func (c *Coordination) HasTenants() bool {
	return len(c.Spaces) > 0 || c.ZooKeeper != nil && (len(c.Listen) > 0 || c.Etcd != nil)
}
