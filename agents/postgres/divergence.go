package postgres

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// Timelines and positions do not show every divergence. A restored primary can begin a timeline again at the same
// position, and a replica that was started manually as a primary stays on its timeline. So the records themselves are
// compared as well.

// suspectFile marks WAL that may differ from the source's although the histories agree. The source recycles its WAL,
// and without this file the evidence would go with it. The file is removed when the source proves to have the WAL.
const suspectFile = "holdfast.diverged"

// divergence describes the local WAL beside that of a source.
type divergence struct {
	source    peer
	theirs    lineage
	timeline  uint64
	end       position  // of the local WAL
	shared    branch    // the source has the local WAL up to this position
	rewritten bool      // the source has other records on the same timeline, so pg_rewind cannot help
	commit    walRecord // the last one that the source lacks, if any
	whole     bool      // pg_wal has all that the source lacks
	restarted bool      // a server was started as a primary after the shared position, and has committed since
}

// none reports whether the local WAL is a prefix of the source's.
func (d divergence) none() bool { return !d.rewritten && d.end <= d.shared.end }

// extra describes the writes that the source lacks, or is "". Only a commit makes a write visible.
func (d divergence) extra() string {
	switch {
	case d.none():
	case !d.whole:
		return fmt.Sprintf("an unknown number of transactions up to %s", d.end)
	case d.commit.at != 0:
		return fmt.Sprintf("transactions committed between %s and %s", d.shared.end, d.commit.end)
	}
	return ""
}

// compare reads the local WAL and that of another node's server. wasPrimary says that a primary wrote the local WAL.
func (a *Agent) compare(ctx context.Context, op operation, n Node, w *wal, wasPrimary bool) (d divergence, err error) {
	d.timeline, d.end = w.lineage.timeline(), w.last(0, endless, anyRecord).end // first, because both may advance
	conn, err := op.s.remote(ctx, n.Address, a.port(op.s))
	if err != nil {
		return d, err
	}
	defer conn.close()
	if d.source, err = conn.identify(ctx); err != nil {
		return d, err
	}
	if d.theirs, err = conn.lineage(ctx, d.source.timeline); err != nil {
		return d, err
	}
	d.shared = w.lineage.shared(d.theirs)
	d.shared.end = min(d.shared.end, d.source.end)
	d.commit = w.last(d.shared.end, d.end, isCommit)
	proved, err := a.findShared(ctx, op, n, w, &d)
	if err == nil && !proved && !d.rewritten {
		d.rewritten, err = a.reused(ctx, op, n, w, d.shared.timeline)
	}
	if err != nil {
		return d, err
	}
	// A former primary has all WAL up to the fork. If it has less, it was not the cluster's primary.
	d.rewritten = d.rewritten || !proved && (op.s.has(suspectFile) || wasPrimary && d.end < d.shared.end)
	d.whole = (proved || !d.rewritten) && w.hasFrom(d.shared.end)
	d.restarted = w.last(d.shared.end, d.commit.at, isShutdown).at != 0
	switch path := filepath.Join(op.s.data, suspectFile); {
	case d.rewritten && !op.s.has(suspectFile):
		err = replicated.WriteNote(path, "", op.s.user)
	case d.none():
		err = replicated.RemoveIfThere(path)
	}
	return d, err
}

// findShared checks that the source has the WAL that the histories share, and otherwise goes back until it finds a
// record that both have. proved is false if the WAL of either side ends before that.
func (a *Agent) findShared(ctx context.Context, op operation, n Node, w *wal, d *divergence) (proved bool, err error) {
	for before := min(d.shared.end, d.end); ; {
		r := w.last(0, before, func(r walRecord) bool { return isTimed(r) && r.end <= d.shared.end })
		if r.at == 0 {
			return false, nil
		}
		next := w.start(r.at) + w.segment
		mine := w.read(r.at, min(r.end, r.at+128, next)-r.at) // it includes the checksum
		theirs, err := a.fetchWAL(ctx, op, n, d.theirs.timelineAt(next-1), r.at, len(mine))
		if err != nil || theirs == nil {
			return false, err
		}
		if bytes.Equal(mine, theirs) {
			if d.rewritten {
				d.shared.end = r.end
			}
			return true, nil
		}
		d.rewritten, before = true, r.at
		if d.commit.at == 0 && isCommit(r) {
			d.commit = r
		}
		if d.commit.at != 0 { // the exact position no longer matters
			before = w.start(r.at)
		}
	}
}

// fetchWAL reads WAL from another node's server. The result is nil if the segment has been removed.
func (a *Agent) fetchWAL(ctx context.Context, op operation, n Node, timeline uint64, at position, length int) (data []byte, err error) {
	c, err := op.s.remote(ctx, n.Address, a.port(op.s))
	if err != nil {
		return nil, err
	}
	defer c.close()
	c.Frontend().SendQuery(&pgproto3.Query{String: fmt.Sprintf("START_REPLICATION %s TIMELINE %d", at, timeline)})
	if err := c.Frontend().Flush(); err != nil {
		return nil, err
	}
	for len(data) < length {
		msg, err := c.ReceiveMessage(ctx)
		if err != nil {
			return nil, err
		}
		switch m := msg.(type) {
		case *pgproto3.ErrorResponse:
			if m.Code == undefinedFile {
				return nil, nil
			}
			return nil, pgconn.ErrorResponseToPgError(m)
		case *pgproto3.CopyData:
			if header := 25; len(m.Data) > header && m.Data[0] == 'w' { // XLogData
				data = append(data, m.Data[header:]...)
			}
		case *pgproto3.CopyDone, *pgproto3.ReadyForQuery:
			return nil, errors.New("the server has ended the WAL stream")
		}
	}
	return data[:length], nil
}

// undefinedFile is the SQLSTATE for a segment that has been removed.
const undefinedFile = "58P01"

// visit connects to another node's server as the user for replication.
func (a *Agent) visit(ctx context.Context, op operation, n Node) (session, error) {
	cfg, err := base(n.Address, a.port(op.s), op.s.replUser, op.s.verification())
	if err != nil {
		return session{}, err
	}
	cfg.Password = op.s.replPass
	cfg.RuntimeParams["default_transaction_isolation"] = isolation
	return open(ctx, cfg)
}
