package postgres

import (
	"cmp"
	"context"
)

// tryCommit commits a logical message, because a transaction without WAL would wait for neither the disk nor a replica.
func (a *Agent) tryCommit(ctx context.Context, op operation, c session, r *running) string {
	return op.hold.view.trial.Run(ctx, a.instance(op), func(ctx context.Context) map[string]position {
		if rec, err := a.record(op.s); err != nil || rec.Primary != op.Node || len(rec.May) == 0 {
			return nil
		}
		received := map[string]position{}
		rows, _ := c.rows(ctx, "SELECT application_name, coalesce(flush_lsn, '0/0') FROM pg_stat_replication WHERE state = 'streaming'") // the next monitor asks again
		for _, row := range rows {
			at, err := parsePosition(row[1])
			if n, member := a.node(row[0]); err == nil && member && n.Online {
				received[n.Name] = max(received[n.Name], at)
			}
		}
		return received
	}, func(ctx context.Context) (position, error) {
		c, err := op.s.local(ctx, r)
		if err != nil {
			return 0, err
		}
		defer c.close()
		row, err := c.row(ctx, 1, "SET synchronous_commit = "+cmp.Or(op.s.commitLevel(), "on")+"; SELECT pg_logical_emit_message(true, 'holdfast', '')")
		if err != nil {
			return 0, err
		}
		return parsePosition(row[0])
	})
}
