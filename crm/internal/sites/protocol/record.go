package protocol

// Role is a site's relation to the ticket.
type Role string

// The roles.
const (
	Standby     Role = "standby"     // follows the other site
	Primary     Role = "primary"     // holds the ticket
	Unconfirmed Role = "unconfirmed" // held the ticket before a full outage, and promotes nothing
	Releasing   Role = "releasing"   // is stopping or demoting what depends on the ticket
	Released    Role = "released"    // has finished that, and offers the ticket
)

// Switching reports whether the role belongs to a switchover in progress.
func (r Role) Switching() bool { return r == Releasing || r == Released }

// Record is the durable state of one site.
type Record struct {
	Role Role `json:"role"`
	// Epoch increases whenever the ticket changes hands. It is 0 at a site that has never seen a primary site.
	Epoch uint64 `json:"epoch"`
	// Forced marks a takeover that the other site has not acknowledged yet.
	Forced bool `json:"forced,omitempty"`
	// Declined marks a released site that returns the ticket unused.
	Declined bool `json:"declined,omitempty"`
}

// Site is a record with the facts on which the next step depends.
type Site struct {
	Name string `json:"name"`
	Record
	// Promoted reports whether a database still has a primary here, whatever the role.
	Promoted bool `json:"promoted,omitempty"`
	// Agreed means that the site got the ticket through this protocol, and not through a manual grant.
	Agreed bool `json:"agreed,omitempty"`
	// Starting means that a database server is about to report its position.
	Starting bool `json:"starting,omitempty"`
	// Behind means that the other site has data that no running server at this site has.
	Behind bool `json:"behind,omitempty"`
	// Drill is set while the standby site is in a drill.
	Drill DrillPhase `json:"drill,omitempty"`
}

// Writable reports whether a database accepts production writes at the site.
func (s Site) Writable() bool { return s.Promoted && s.Drill == "" }

// Acquires reports whether a step allows a site to promote again.
func Acquires(from, to Record) bool { return from.Role != Primary && to.Role == Primary }
