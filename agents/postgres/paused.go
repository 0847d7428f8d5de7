package postgres

import "context"

// A replica pauses its replay when somebody calls pg_wal_replay_pause(), and since version 14 when the
// primary has a higher max_connections or a similar limit ("Hot Standby", "Administrator's Overview").

const pausedReplay = "replay is paused, so this replica's rows are stale: if its log names a setting that is lower than the primary's, " +
	"such as max_connections, raise it and %s; otherwise run SELECT pg_wal_replay_resume()"

// paused says whether a replica's replay is paused.
func (c session) paused(ctx context.Context) bool {
	row, err := c.row(ctx, 1, "SELECT pg_is_wal_replay_paused()")
	return err == nil && row[0] == "t"
}

// delayed describes a replica that applies commits late on purpose, or is "".
func (c session) delayed(ctx context.Context) string {
	row, err := c.row(ctx, 1, "SHOW recovery_min_apply_delay")
	if err != nil || row[0] == "0" {
		return ""
	}
	return "recovery_min_apply_delay = " + row[0] + " keeps this replica's rows stale, so it serves no readers; a promotion applies all that it has"
}
