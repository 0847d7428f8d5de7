package apitypes

import (
	"cmp"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/sites/protocol"
)

// Sites describes this site and the other one.
type Sites struct {
	Ticket string     `json:"ticket"`
	Local  SiteReport `json:"local"`
	Other  SiteReport `json:"other"` // its last answer; only the name is set if there was none

	Heard time.Time `json:"heard,omitzero"`  // the time of that answer
	Error string    `json:"error,omitempty"` // why the other site does not answer now
}

// SiteReport is what a site says about itself.
type SiteReport struct {
	protocol.Site
	Revision  uint64                  `json:"revision"`
	Serving   bool                    `json:"serving,omitempty"`  // it is the primary site, and has finished its promotions and starts
	Active    []string                `json:"active,omitempty"`   // what may be running under the ticket
	Obstacle  string                  `json:"obstacle,omitempty"` // why it cannot do its part of a switchover
	Databases map[string]SiteDatabase `json:"databases,omitempty"`

	// Only a standby site's answer to a precheck has these.
	Stopped  []string `json:"stopped,omitempty"`  // the resources that would not run even with the ticket
	Warnings []string `json:"warnings,omitempty"` // about degraded replicas
}

// SiteDatabase is one site's part of a replicated database.
type SiteDatabase struct {
	Servers []SiteServer `json:"servers,omitempty"` // those that run, the most advanced first
	End     *WALPosition `json:"end,omitempty"`     // the shutdown checkpoint of a demoted primary
}

// WALPosition is a place in the history of a PostgreSQL database.
type WALPosition struct {
	System   string `json:"system"`
	Timeline uint64 `json:"timeline"`
	Offset   uint64 `json:"offset"`
}

// SiteServer is the progress of one PostgreSQL server.
type SiteServer struct {
	Node       string      `json:"node"`
	Replayed   WALPosition `json:"replayed"`
	Received   uint64      `json:"received"`
	LastCommit time.Time   `json:"last-commit,omitzero"` // of the last transaction that a replica has replayed
	Primary    bool        `json:"primary,omitempty"`
	Streaming  bool        `json:"streaming,omitempty"`
	StandbyLag *Lag        `json:"standby-lag,omitempty"` // measured by a primary, if the standby site is connected
}

// SiteServers are the servers on one node, by resource.
type SiteServers map[string]SiteServer

// Primary returns the primary, or the zero value.
func (d SiteDatabase) Primary() SiteServer {
	for _, s := range d.Servers {
		if s.Primary {
			return s
		}
	}
	return SiteServer{}
}

// Lag is that of the standby site's most advanced replica. It is nil unless that replica is known to be connected.
func (s *Sites) Lag(resource string) *Lag {
	lag := s.Local.Databases[resource].Primary().StandbyLag
	if s.Error != "" {
		return lag
	}
	return cmp.Or(lag, s.Other.Databases[resource].Primary().StandbyLag)
}

// SiteQuestion is a request of the other site for this site's report.
type SiteQuestion struct {
	From   string `json:"from"`
	To     string `json:"to"`
	Ticket string `json:"ticket"`

	Acquiring bool `json:"acquiring,omitempty"` // the sender is about to acquire the ticket, so the question is written to the log
	Precheck  bool `json:"precheck,omitempty"`  // the sender wants to know whether this site could accept a switchover
	Switching bool `json:"switching,omitempty"` // the sender has begun a switchover, so this site should act immediately
}

// SwitchoverRequest asks the sites to exchange their roles.
type SwitchoverRequest struct {
	To    string `json:"to,omitempty"`    // the new primary site; default: the standby site
	Force bool   `json:"force,omitempty"` // accept a large lag, a busy primary, or a resource that would run at neither site
}

// TakeoverRequest makes this site the primary site.
type TakeoverRequest struct {
	Revision   uint64 `json:"revision"`              // from the dry run
	ConfirmOff string `json:"confirm-off,omitempty"` // the other site's name, to confirm that all its nodes are off
}

// SiteChange is the plan or the acceptance of a switchover or takeover.
type SiteChange struct {
	To       string   `json:"to"`
	Changed  bool     `json:"changed"`            // false if that site is the primary site already, or is becoming it
	Effects  []string `json:"effects,omitempty"`  // what stops, and what may be lost
	Revision uint64   `json:"revision,omitempty"` // for the takeover request
	Silent   string   `json:"silent,omitempty"`   // the site that must be confirmed to be off
}
