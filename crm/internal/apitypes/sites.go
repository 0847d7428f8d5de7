package apitypes

import (
	"cmp"
	"fmt"
	"slices"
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
	Vacant    bool                    `json:"vacant,omitempty"`   // it is the primary site, but cannot promote a database; a takeover may ask it to yield
	Active    []string                `json:"active,omitempty"`   // what may be running under the ticket
	Obstacle  string                  `json:"obstacle,omitempty"` // why it cannot do its part of a switchover
	Databases map[string]SiteDatabase `json:"databases,omitempty"`

	// CallerRole is set if the other site has asked with a certificate that allows more than the role site.
	CallerRole Role `json:"caller-role,omitempty"`

	// Only a standby site's answer to a precheck has these.
	Stopped  []string `json:"stopped,omitempty"`  // the resources that would not run even with the ticket
	Warnings []string `json:"warnings,omitempty"` // about degraded replicas
}

// SiteDatabase is one site's part of a replicated database.
type SiteDatabase struct {
	Servers []SiteServer `json:"servers,omitempty"` // those that run, the most advanced first
	End     *WALPosition `json:"end,omitempty"`     // the shutdown checkpoint of a demoted primary
	Fork    *WALPosition `json:"fork,omitempty"`    // in a drill: the end of the primary site's data
}

// Newest returns the end of the site's production data. known is false if no server runs.
func (d SiteDatabase) Newest() (at WALPosition, known bool) {
	if d.Fork != nil {
		return *d.Fork, true
	}
	if len(d.Servers) == 0 {
		return at, false
	}
	at = d.Servers[0].Replayed
	at.Offset = max(at.Offset, d.Servers[0].Received)
	return at, true
}

// incompleteRecord is the WAL that a replica may have received beyond the last complete record. A primary that has
// crashed does not count such WAL as its own.
const incompleteRecord = 1 << 20

// exceeds reports whether d is known to have WAL beyond a position of the same database.
func (d SiteDatabase) exceeds(other WALPosition) bool {
	at, known := d.Newest()
	if !known || at.System != other.System || at.Timeline != other.Timeline || d.Fork != nil {
		return known && at.System == other.System && cmp.Or(cmp.Compare(at.Timeline, other.Timeline), cmp.Compare(at.Offset, other.Offset)) > 0
	}
	return at.Offset > other.Offset+incompleteRecord || slices.ContainsFunc(d.Servers, func(s SiteServer) bool {
		return s.Replayed.Timeline == other.Timeline && s.Replayed.Offset > other.Offset
	})
}

// NewerThan describes how this site's data of a database is ahead of all running servers at another site, or is "".
func (r SiteReport) NewerThan(other SiteReport, resource string) string {
	mine, have := r.Databases[resource].Newest()
	db, replicated := other.Databases[resource]
	switch theirs, known := db.Newest(); {
	case !have || !replicated:
	case !known:
		return fmt.Sprintf("site %s has data of %s (%s), but no server runs at site %s", r.Name, resource, mine, other.Name)
	case r.Databases[resource].exceeds(theirs):
		return fmt.Sprintf("site %s has newer data of %s (%s) than site %s (%s)", r.Name, resource, mine, other.Name, theirs)
	}
	return ""
}

// Newer describes how the other site's data of a database is ahead of this site's, or is "".
func (s *Sites) Newer(resource string) string { return s.Other.NewerThan(s.Local, resource) }

// WALPosition is a place in the history of a PostgreSQL database.
type WALPosition struct {
	System   string `json:"system"`
	Timeline uint64 `json:"timeline"`
	Offset   uint64 `json:"offset"`
}

func (p WALPosition) String() string {
	return fmt.Sprintf("%X/%X on timeline %d", p.Offset>>32, uint32(p.Offset), p.Timeline)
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
	Rival      string      `json:"rival,omitempty"`       // found by a primary: a host at the other site that also accepts writes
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
	Yield     bool `json:"yield,omitempty"`     // the sender takes over, so this site gives up the ticket if it is vacant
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
	Force      bool   `json:"force,omitempty"`       // accept that newer data is discarded, or that the writes of a drill remain
}

// DrillRequest starts or ends a drill at the standby site.
type DrillRequest struct {
	End bool `json:"end,omitempty"`
}

// DrillChange is the plan or the acceptance of a [DrillRequest].
type DrillChange struct {
	Site    string   `json:"site"`
	Changed bool     `json:"changed"` // false if the drill has already started or ended
	Effects []string `json:"effects,omitempty"`
}

// SiteChange is the plan or the acceptance of a switchover or takeover.
type SiteChange struct {
	To       string   `json:"to"`
	Changed  bool     `json:"changed"`            // false if that site is the primary site already, or is becoming it
	Effects  []string `json:"effects,omitempty"`  // what stops, and what may be lost
	Revision uint64   `json:"revision,omitempty"` // for the takeover request
	Silent   string   `json:"silent,omitempty"`   // the site that must be confirmed to be off
}
