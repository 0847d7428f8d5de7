package postgres

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/proc"
)

// A server that shuts down waits for all that stream from it, and then for its archiver. Meanwhile no node takes
// writes. A backup or a subscriber that came through the service address never answers, as that is gone first;
// nor does a replica whose node has just died.
//
// Invariant: a replica that may take over is waited for, so that a planned switch loses nothing.

const (
	senderLimit   = time.Second      // how long the others have, from the beginning of the shutdown
	archiverLimit = 10 * time.Second // how long the archiver has for one segment, when all else has ended
	archiveLate   = time.Minute      // how long a segment may wait for the archiver of a healthy server
)

// shutDown ends the server. The error may be a mere remark: see [replicated.Refused].
func (a *Agent) shutDown(ctx context.Context, op operation, grace time.Duration) error {
	var dispensable []int
	if op.hold.hung.Swap(false) {
		grace = min(grace, hangLimit/10)
	} else {
		dispensable = a.dispensable(ctx, op)
	}
	how, err := end(ctx, op.s.data, grace, dispensable)
	if err != nil {
		return err
	}
	if how.killed != 0 && !how.archiving {
		return a.tellKilled(op, how.killed)
	}
	if waiting := unarchived(op.s.data); op.Action == agents.Demote && len(waiting) > 0 { // a replica does not archive
		op.log.Warn("the archiver has not finished", "from", waiting[0].segment, "segments", len(waiting))
		return replicated.Says(agents.OK, "the archiver has not finished, so the WAL from %s onward will be archived after the next promotion", waiting[0].segment)
	}
	return nil
}

// dispensable are the processes that stream to anybody but a replica that may take over. An isolated node waits for
// no replica: it cannot reach them, and would be reset meanwhile.
func (a *Agent) dispensable(ctx context.Context, op operation) (pids []int) {
	r, err := look(op.s.data)
	if err != nil || r == nil || a.cfg.Cluster == nil {
		return nil
	}
	rec, err := a.record(op.s)
	if err != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, min(op.Timeout/16, 2*time.Second))
	defer cancel()
	c, err := op.s.local(ctx, r)
	if err != nil {
		return nil
	}
	defer c.close()
	rows, _ := c.rows(ctx, "SELECT pid, application_name FROM pg_stat_replication") // without an answer all are waited for
	node, known := a.cfg.Cluster.(interface{ RisksReset() bool })
	isolated := known && node.RisksReset()
	for _, row := range rows {
		if pid, err := strconv.Atoi(row[0]); err == nil && (isolated || !rec.allows(row[1])) {
			pids = append(pids, pid)
		}
	}
	return pids
}

// dismiss ends those of the processes that still are the server's, as pg_terminate_backend does. It has to be
// repeated: one whose client does not read blocks again in sending its last message.
func (r *running) dismiss(pids []int) {
	for _, pid := range pids {
		if p, err := proc.Read(pid); err == nil && p.Parent == r.pid {
			_ = syscall.Kill(pid, syscall.SIGTERM) // it may have ended by itself
		}
	}
}

// onlyArchives says whether the server has written and sent all, and waits for its archiver alone. Its other
// children say nothing: some outlive the archiver, by version, and each refused connection has one for a moment.
func (r *running) onlyArchives() (yes bool) {
	if !isShutDown(r.data) {
		return false
	}
	all, _ := r.processes() // without them it is waited for
	for _, p := range all {
		title := strings.Join(proc.Arguments(p.PID), " ")
		if strings.Contains(title, ": walsender") {
			return false
		}
		yes = yes || strings.Contains(title, ": archiver")
	}
	return yes
}

// isShutDown says whether the last checkpoint of a shutdown is written. The state follows the identifier and
// two version numbers in pg_control (ControlFileData).
func isShutDown(data string) bool {
	const stateAt, shutDown, shutDownInRecovery = 16, 1, 2
	file, _ := os.ReadFile(filepath.Join(data, sign))
	if len(file) < stateAt+4 {
		return false
	}
	state := binary.NativeEndian.Uint32(file[stateAt:])
	return state == shutDown || state == shutDownInRecovery
}

// readySegment is one that waits for the archiver.
type readySegment struct {
	segment string
	since   time.Time
}

// unarchived lists them, the oldest first.
func unarchived(data string) []readySegment { return unarchivedIn(filepath.Join(data, "pg_wal")) }

func unarchivedIn(dir string) (waiting []readySegment) {
	entries, _ := os.ReadDir(filepath.Join(dir, "archive_status")) // what is not there does not wait
	for _, e := range entries {
		if segment, ready := strings.CutSuffix(e.Name(), ".ready"); ready {
			if info, err := e.Info(); err == nil {
				waiting = append(waiting, readySegment{segment, info.ModTime()})
			}
		}
	}
	slices.SortFunc(waiting, func(a, b readySegment) int {
		return cmp.Or(a.since.Compare(b.since), cmp.Compare(a.segment, b.segment))
	})
	return waiting
}

// archiveBehind describes a primary whose archiver fails or hangs, or is "".
func (a *Agent) archiveBehind(ctx context.Context, op operation, c session) string {
	waiting := unarchived(op.s.data)
	if len(waiting) == 0 || time.Since(waiting[0].since) < archiveLate {
		return ""
	}
	if row, err := c.row(ctx, 1, "SHOW archive_mode"); err != nil || row[0] == "off" {
		return ""
	}
	return fmt.Sprintf("WAL archiving is more than a minute behind: pg_wal is growing, and a restore would lack the latest commits; check archive_command and %s", a.serverLog(op).Path)
}
