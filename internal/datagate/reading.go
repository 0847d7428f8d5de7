package datagate

import "context"

// Reading is what a node's server says of its data.
type Reading struct {
	Position string `json:"position,omitempty"` // in the database's own notation
	Lineage  string `json:"lineage,omitempty"`  // whatever else the agent needs to compare positions
	Empty    bool   `json:"empty,omitempty"`    // the directory holds no database
}

// Reader is the agent of a database.
type Reader interface {
	// Position queries this node's server of a resource.
	Position(ctx context.Context, resource string) (Reading, error)
	// Covers reports whether a includes every write of b. Both have a position.
	Covers(a, b Reading) bool
	// IsDatabase reports whether a directory holds a database.
	IsDatabase(dir string) bool
}
