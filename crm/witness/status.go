package witness

import (
	"context"
	"fmt"
)

// turns reports whether the loops of all memberships respond.
func (d *Daemon) turns(ctx context.Context) bool {
	for _, s := range d.all() {
		if err := s.turns(ctx); err != nil {
			d.log.Error("the membership service of a cluster is not responding", "error", err)
			return false
		}
	}
	return true
}

func (d *Daemon) summary() string {
	clusters := d.all()
	troubled := 0
	for _, s := range clusters {
		if v := s.vote(); !v.Quorum {
			troubled++
		}
	}
	if troubled > 0 {
		return fmt.Sprintf("witness of %d clusters, %d of them without quorum", len(clusters), troubled)
	}
	return fmt.Sprintf("witness of %d clusters", len(clusters))
}
