package db

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/internal/datagate"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// The codes of 'crm db'.
const (
	WritesDiscarded finding.Code = "writes-discarded"
	OtherSiteNewer  finding.Code = "other-site-newer"
)

// Copy is one node's data of a database. The other site also counts as one.
type Copy struct {
	Node string
	datagate.Reading
	Error string              // why there is no reading
	Held  datagate.Comparison // the zero value unless the gate is closed
}

// Survey compares the copies of a database, to tell an operator which writes a command discards.
type Survey struct {
	Copies []Copy
	Covers func(a, b datagate.Reading) bool
}

// Of returns a node's copy.
func (s Survey) Of(node string) Copy {
	if at := slices.IndexFunc(s.Copies, func(c Copy) bool { return c.Node == node }); at >= 0 {
		return s.Copies[at]
	}
	return Copy{Node: node, Error: "it has no instance"}
}

// Where returns the position, or "". The server of a held copy may be stopped.
func (c Copy) Where() string { return cmp.Or(c.Position, c.Held.Position) }

func (c Copy) String() string {
	switch {
	case c.Empty:
		return c.Node + " has no data"
	case c.Where() == "":
		return fmt.Sprintf("the position of %s is unknown (%s)", c.Node, cmp.Or(c.Error, "the server reports none"))
	}
	return c.Node + " is at " + c.Where()
}

// has reports whether copy a is known to have every write of copy b. A source that went back in time reuses positions,
// so a held copy's positions do not compare with those of a copy that follows the source.
func (s Survey) has(a, b Copy) bool {
	if b.Empty {
		return true
	}
	if a.Held.Source != b.Held.Source {
		return false
	}
	return a.Held.Position != "" && a.Held.Position == b.Held.Position || s.Covers(a.Reading, b.Reading)
}

// lacks describes the writes of one copy that another may lack, or returns "".
func (s Survey) lacks(c, other Copy) string {
	switch {
	case s.has(other, c):
		return ""
	case c.Held.Source == other.Node:
		return c.Held.Describe(c.Node)
	}
	return fmt.Sprintf("%s may have writes that %s lacks: %s, and %s", c.Node, other.Node, c, other)
}

// Rebuild says which writes are discarded if a node's data is replaced with the source's.
func (s Survey) Rebuild(node, source string) []string {
	own := s.Of(node)
	lost := s.lacks(own, s.Of(source))
	if lost == "" {
		return nil
	}
	var holders []string
	for _, c := range s.Copies {
		if c.Node != node && s.has(c, own) {
			holders = append(holders, c.Node)
		}
	}
	if holders == nil {
		return []string{lost + "; no other node is known to have these writes"}
	}
	return []string{lost + "; these writes are also on " + strings.Join(holders, ", ")}
}

// Promote says which writes of the other nodes a new primary may lack.
func (s Survey) Promote(node string) (all []string) {
	for _, c := range s.Copies {
		if lost := s.lacks(c, s.Of(node)); c.Node != node && lost != "" {
			all = append(all, lost)
		}
	}
	return all
}

// Restore says how far the data goes that a backup replaces.
func (s Survey) Restore() []string {
	where := lists.Strings(s.Copies)
	return []string{"the database loses all writes that were made after the backup: " + strings.Join(where, "; ")}
}
