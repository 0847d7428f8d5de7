package postgres

import (
	"context"
	"fmt"
	"strings"
)

// A query on a replica, such as pg_dump, can hold up the replay for max_standby_streaming_delay, which is
// 30 s by default and may be endless (PostgreSQL's manual, "Handling Query Conflicts"). The replica still
// confirms commits, but can neither be promoted nor follow another primary.
//
// The query is left alone, and reported, until writes depend on this replica. Then its session is ended.

// conflicts finds a session for which the replay waits. Only one that holds a lock is known for certain
// (pg_blocking_pids does not answer for the startup process). In other conflicts it is taken to be the one
// with the oldest snapshot, and the next one once that has ended.
const conflicts = `SELECT c.pid, c.usename, c.application_name FROM pg_stat_activity s, LATERAL (
	SELECT * FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid() AND CASE
		WHEN s.wait_event_type = 'Lock' THEN pid IN (
			SELECT held.pid FROM pg_locks held JOIN pg_locks wanted USING (database, relation) WHERE held.granted AND wanted.pid = s.pid AND NOT wanted.granted)
		WHEN s.wait_event_type = 'BufferPin' OR s.wait_event LIKE 'RecoveryConflict%' THEN backend_xmin IS NOT NULL END
	ORDER BY age(backend_xmin) DESC NULLS LAST, xact_start LIMIT 1) c
WHERE s.backend_type = 'startup'`

// conflict is a session that holds up the replay. The zero value is none.
type conflict struct{ pid, user, program string }

func (c session) conflict(ctx context.Context) conflict {
	rows, err := c.rows(ctx, conflicts)
	if err != nil || len(rows) == 0 {
		return conflict{}
	}
	return conflict{rows[0][0], rows[0][1], rows[0][2]}
}

// String is the reason of a degraded replica, "" without a conflict.
func (k conflict) String() string {
	if k.pid == "" {
		return ""
	}
	return fmt.Sprintf("session %s (%s) is blocking the replay, so this replica's rows are stale: let it finish, or run SELECT pg_terminate_backend(%[1]s) on this node",
		k.pid, strings.TrimSuffix(k.user+", "+k.program, ", "))
}

// resolve ends the session of a conflict.
func (c session) resolve(ctx context.Context, op operation, k conflict, why string) {
	if k.pid == "" {
		return
	}
	op.log.Warn("terminating a session that is blocking WAL replay", "why", why, "pid", k.pid, "user", k.user, "program", k.program)
	_, _ = c.rows(ctx, "SELECT pg_terminate_backend("+k.pid+")") // it may have gone by itself
}
