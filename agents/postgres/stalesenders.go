package postgres

import (
	"context"
	"slices"
)

// endStaleSenders ends the WAL sender of a replica's earlier connection. If that connection was never closed, as when
// an address is removed, the sender remains the synchronous one, and commits wait for it until wal_sender_timeout.
func (c session) endStaleSenders(ctx context.Context, op operation, replicas []replica) {
	for i, r := range replicas {
		if !slices.ContainsFunc(replicas[:i], func(other replica) bool { return other.name == r.name }) {
			continue
		}
		ended, err := c.rows(ctx, "SELECT pg_terminate_backend(a.pid) FROM pg_stat_replication a JOIN pg_stat_replication b USING (application_name) "+
			"WHERE application_name = E"+literal(r.name)+" AND a.backend_start < b.backend_start AND a.flush_lsn < b.flush_lsn "+
			"AND a.reply_time < b.reply_time - interval '1 second'")
		if err != nil || len(ended) > 0 {
			op.log.Info("ending a replica's earlier connection", "replica", r.name, "error", err)
		}
	}
}
