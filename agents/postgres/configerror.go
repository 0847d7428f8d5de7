package postgres

import (
	"context"
	"fmt"

	"github.com/holdfast-ha/holdfast/agents"
)

// A running server ignores a reload as a whole if a configuration file has a syntax error or an unknown
// name (PostgreSQL's manual, pg_file_settings). The agent then cannot choose the synchronous replica or
// the primary to follow.

// configError describes the first such error, or is "". A single value that cannot be applied,
// such as one that needs a restart, does not hold the others back.
func (c session) configError(ctx context.Context) string {
	rows, err := c.rows(ctx, "SELECT concat(sourcefile, ':', sourceline, ': ', error, ' ' || name) FROM pg_file_settings "+
		"WHERE error = 'syntax error' OR error LIKE 'unrecognized%' OR error LIKE 'could not open%' ORDER BY seqno LIMIT 1")
	if err != nil || len(rows) == 0 {
		return ""
	}
	return fmt.Sprintf("%s: until that is corrected the server %s, and cannot reload settings, so commits will hang after a failover or the loss of a replica", rows[0][0], agents.CannotRestart)
}

// reloadIfStale repeats a reload that the server has ignored, once its files are valid again.
func (c session) reloadIfStale(ctx context.Context, name string) error {
	_, err := c.rows(ctx, "SELECT pg_reload_conf() FROM pg_file_settings WHERE name = '"+name+"' AND applied AND setting <> current_setting('"+name+"')")
	return err
}
