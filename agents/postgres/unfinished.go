package postgres

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// A shutdown rolls transactions back at once. It does wait for its checkpoint and for the archiver, and it
// breaks off base backups.

const (
	archiverBusy   = 5 * time.Second // a segment that has waited so long shows an archiver that fails or lags
	longCheckpoint = 4 << 30         // bytes
)

// Unfinished names the work that a demotion of this node's primary would wait for or break off. It is "" if there is
// none, or if that is not known. It changes nothing, and may run beside an operation.
func (a *Agent) Unfinished(ctx context.Context, resource string) string {
	s := a.holds.Of(replicated.BaseName(resource)).latest.Load()
	if s == nil {
		return ""
	}
	r, err := look(s.data)
	if err != nil || r == nil {
		return ""
	}
	c, err := s.local(ctx, r)
	if err != nil {
		return ""
	}
	defer c.close()
	// A checkpoint writes at most the buffers, and about as much as the WAL since the last one.
	row, err := c.row(ctx, 3, "SELECT current_setting('archive_mode'), "+
		"(SELECT min(pid) FROM pg_stat_progress_basebackup JOIN pg_stat_replication USING (pid) WHERE application_name <> '"+copier+"'), "+
		"least(pg_current_wal_lsn() - redo_lsn, pg_size_bytes(current_setting('shared_buffers')))::bigint FROM pg_control_checkpoint()")
	if err != nil { // as on a replica
		return ""
	}
	if waiting := unarchived(s.data); row[0] != "off" && len(waiting) > 0 && time.Since(waiting[0].since) > archiverBusy {
		return fmt.Sprintf("WAL archiving is failing or slow, and is %v behind", time.Since(waiting[0].since).Round(time.Second))
	}
	if row[1] != "" {
		return "process " + row[1] + " is sending a base backup, which would be interrupted"
	}
	if dirty, _ := strconv.ParseUint(row[2], 10, 64); dirty >= longCheckpoint {
		return fmt.Sprintf("a checkpoint may have %d GB to write (run CHECKPOINT first)", dirty>>30)
	}
	return ""
}
