package settings

import "cmp"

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
