package settings

import (
	"cmp"
	"slices"
	"strings"
)

// ZooKeeper says where its protocol is served.
type ZooKeeper struct {
	Local             string `json:"local,omitempty"`               // a loopback address, whose clients end with their node
	Port              int    `json:"port,omitempty"`                // on the addresses of the node's links
	TLSPort           int    `json:"tls-port,omitempty"`            // the same, for clients with a certificate
	MaxSessionTimeout int32  `json:"max-session-timeout,omitempty"` // milliseconds

	FourLetterWords string `json:"four-letter-words,omitempty"` // separated by spaces; "*" enables all
	SASL            *SASL  `json:"sasl,omitempty"`

	TLS *ZooKeeperAccess `json:"tls,omitempty"` // nil if all its settings have their defaults
}

// ZooKeeperAccess says who may use ZooKeeper's TLS port.
type ZooKeeperAccess struct {
	TLSFiles
	Clients   []string `json:"clients,omitempty"`   // names of certificates; if empty, all that have no role
	Anonymous bool     `json:"anonymous,omitempty"` // clients need no certificate
}

// ZooKeeperTLS returns the settings of the TLS port, which are empty by default. c may be nil.
func (c *Coordination) ZooKeeperTLS() ZooKeeperAccess {
	if c == nil || c.ZooKeeper == nil || c.ZooKeeper.TLS == nil {
		return ZooKeeperAccess{}
	}
	return *c.ZooKeeper.TLS
}

// SASL configures password logins of ZooKeeper clients.
type SASL struct {
	Users    map[string]string `json:"users,omitempty"` // each user's reference to a secret, never the password itself
	Required bool              `json:"required,omitempty"`
}

// SASL returns the login settings, which are empty by default.
func (c *Coordination) SASL() SASL {
	if c.ZooKeeper == nil || c.ZooKeeper.SASL == nil {
		return SASL{}
	}
	return *c.ZooKeeper.SASL
}

// The supported four-letter commands. The restricted ones disclose session IDs and paths, or reset statistics.
var (
	PublicWords     = []string{"conf", "dirs", "envi", "gtmk", "hash", "isro", "mntr", "ruok", "srvr", "stat", "wchs"}
	RestrictedWords = []string{"cons", "crst", "dump", "srst", "wchc", "wchp"}
)

// EnablesWord reports whether a restricted four-letter command is enabled on the network ports.
func (c *Coordination) EnablesWord(word string) bool {
	return c.ZooKeeper != nil && slices.ContainsFunc(strings.Fields(c.ZooKeeper.FourLetterWords), func(w string) bool { return w == word || w == "*" })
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
