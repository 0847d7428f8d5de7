package postgres

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/pgbackrest"
)

// archivePause is how long a replica may get no WAL from the repository before it depends on the primary's WAL.
const archivePause = 30 * time.Second

// copyFromRepository fills an empty data directory without reading the primary's, and reports whether that worked.
// Data that cannot catch up afterwards is replaced from the primary, like that of any other replica.
func (a *Agent) copyFromRepository(ctx context.Context, op operation, j *job, n Node, p peer) bool {
	o, err := op.s.writer()
	if op.s.stanza == "" || err != nil || hasData(op.s.data) || a.checkTablespaces(ctx, op, n) != nil {
		return false
	}
	j.Now(true, "the data is being restored from the repository")
	if err := replicated.Replace(op.s.data, sign, o, func() error {
		return intoEmpty(op.s.data, func(dir string) error {
			return pgbackrest.Repository{Stanza: op.s.stanza, Run: o.Tell}.Copy(ctx, dir, p.system, p.timeline)
		})
	}); err != nil {
		op.log.Warn("cannot restore the data from the repository; copying it from the primary instead", "error", errors.Join(err, replicated.Empty(op.s.data, sign, o)))
		return false
	}
	op.hold.view.found()
	op.log.Info("the data was restored from the repository")
	return true
}
