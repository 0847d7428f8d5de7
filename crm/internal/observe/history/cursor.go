package history

import (
	"cmp"
	"fmt"
)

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
