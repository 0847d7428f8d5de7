package history

import (
	"cmp"
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
)

// Kind is what an event is about.
type Kind string

// The kinds of events.
const (
	Node     Kind = "node"     // came, left, or was lost
	Fencing  Kind = "fencing"  // begun, confirmed or failed
	Resource Kind = "resource" // an operation that changed something, or a failure
	Change   Kind = "change"   // a person or an agent asked for something
	Quorum   Kind = "quorum"   // a node has lost it, or has it again
	Job      Kind = "job"      // a run has failed, was missed or is late
	Link     Kind = "link"     // a link between two members is down, or up again
)

// Turn is what an event has made of its node.
type Turn string

// The turns of a node.
const (
	Joined     Turn = "joined"
	Rebooted   Turn = "rebooted" // it is back from a crash that nobody saw, as when all nodes lose power
	Lost       Turn = "lost"
	Left       Turn = "left"
	Fenced     Turn = "fenced"
	StandbyOn  Turn = "standby-on"
	StandbyOff Turn = "standby-off"
)

// TaskTakeOver is the task of the event by which a node goes on without the one that it has fenced.
const TaskTakeOver = "take-over"

// Place is where an event stands in the log. Every member finds the same events at the
// same places, so they tell two copies of one event from two events.
type Place struct {
	Term  uint64 `json:"term"`
	Index uint64 `json:"index"`
}

// Compare orders places as the log does. A cluster that goes on without a lost majority may
// use an index again, in a later term.
func (p Place) Compare(other Place) int {
	return cmp.Or(cmp.Compare(p.Term, other.Term), cmp.Compare(p.Index, other.Index))
}

// Event is something that happened.
type Event struct {
	Place
	Part     int       `json:"part,omitempty"` // of the events of one entry
	At       time.Time `json:"at"`
	Kind     Kind      `json:"kind"`
	By       string    `json:"by"` // the user, or the node where it happened
	What     string    `json:"what"`
	Why      string    `json:"why,omitempty"`
	Node     string    `json:"node,omitempty"`
	Resource string    `json:"resource,omitempty"` // the instance
	Task     string    `json:"task,omitempty"`
	Failed   bool      `json:"failed,omitempty"`
	Result   string    `json:"result,omitempty"` // of an operation that has failed

	// Ran are the resources of a node that is lost or has rebooted, separated by spaces. Not a slice,
	// so that events stay comparable.
	Ran string `json:"ran,omitempty"`
	// Promoted are those of them that were promoted there.
	Promoted string `json:"promoted,omitempty"`

	Action state.AuditAction `json:"action,omitempty"` // the kind of a change

	Turn          Turn  `json:"turn,omitempty"`
	ConfigVersion int64 `json:"config-version,omitempty"` // version of the configuration that became active

	Ordered   time.Time `json:"ordered,omitzero"`    // when the operation or the fencing was ordered
	TookMS    int64     `json:"took-ms,omitempty"`   // how long it ran until At, or how long there was no quorum
	LastHeard time.Time `json:"last-heard,omitzero"` // the last heartbeat of a node that is lost

	// Version is set for a configuration change, and identifies the configuration that became active.
	Version *state.Version `json:"version,omitempty"`
}

// Compare orders events as they happened.
func (e Event) Compare(other Event) int {
	return cmp.Or(e.Place.Compare(other.Place), cmp.Compare(e.Part, other.Part))
}

// Cursor is a position between two events: after the one with this place and part. It means the
// same on every member. The zero value is the beginning of what is kept.
type Cursor struct {
	Place
	Part int
}

// Cursor is the position right after an event.
func (e Event) Cursor() Cursor { return Cursor{e.Place, e.Part} }

// pastEntry is the position after all events of an entry, of which this member may not know how many
// there are.
func pastEntry(p Place) Cursor { return Cursor{p, 999999} }

// Compare orders cursors as their events happened.
func (c Cursor) Compare(other Cursor) int {
	return cmp.Or(c.Place.Compare(other.Place), cmp.Compare(c.Part, other.Part))
}

// String is "TERM.INDEX.PART".
func (c Cursor) String() string { return fmt.Sprintf("%d.%d.%d", c.Term, c.Index, c.Part) }

// ParseCursor reads what String wrote. "0" is the zero value.
func ParseCursor(text string) (c Cursor, ok bool) {
	if text == "0" {
		return c, true
	}
	_, err := fmt.Sscanf(text, "%d.%d.%d", &c.Term, &c.Index, &c.Part)
	return c, err == nil && c.Part >= 0 && c.String() == text
}
