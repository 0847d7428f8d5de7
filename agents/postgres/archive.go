package postgres

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// With archive_mode = on, a server archives only the WAL that it has written itself. The segments that a primary has
// not archived when it loses its role would be missing for ever. The record therefore says how far the archive is
// complete, and the agents of the new and the former primary run archive_command for the rest. The server's own
// archiver cannot do that: it stops at a command that refuses a file which is already archived.

// archiveState is the part of the record that describes the archive.
type archiveState struct {
	Complete  position `json:"complete"`  // no segment before this position is missing
	Own       position `json:"own"`       // the primary's archiver is responsible from this position onward
	Histories uint64   `json:"histories"` // no history file up to this timeline is missing
}

// commandLimit is how long archive_command or restore_command may take for one file.
const commandLimit = 30 * time.Second

// spool holds copies of the segments that could not be archived yet, which a rewind or a checkpoint would remove.
func spool(data string) string { return data + ".holdfast-archive" }

// archivedAttribute is where a node reports up to which position it has completed the archive, with the record's timeline.
func (s *settings) archivedAttribute() string { return s.name + "-archived" }

// completed is how far the archive is complete, including what the nodes have reported since the record was written.
func (a *Agent) completed(op operation, rec Record) position {
	nodes := lists.Map(a.cfg.Cluster.Nodes(), func(n Node) string { return n.Name })
	return max(rec.Archive.Complete, a.reported(op.s.archivedAttribute(), rec.Timeline, nodes))
}

// archiveAfter is the state for the first record of a new primary.
func (a *Agent) archiveAfter(op operation, rec Record, w *wal, system string) *archiveState {
	state := archiveState{Own: w.forkSegment(), Histories: w.lineage.timeline() - 1}
	if rec.Handover != nil { // the skipped timelines need history files, or a recovery stops before them
		state.Histories = min(state.Histories, rec.Timeline)
	}
	if rec.Primary == "" && op.s.setting("restore_command") != "" { // a recovery outside the cluster has not archived its timeline, and the next one would reuse it
		state.Histories = 0
	}
	state.Complete = state.Own
	if rec.Primary == "" || rec.Handover != nil {
		rec = op.s.storedRecord()
	}
	if rec.Archive != nil && rec.System == system {
		if rec.Primary == op.Node && rec.Data == identity(op.s.data) { // its archiver goes on with what was waiting
			state.Own = min(state.Own, rec.Archive.Own)
		}
		state.Complete, state.Histories = min(state.Complete, a.completed(op, rec)), min(state.Histories, rec.Archive.Histories)
	}
	return &state
}

// archiveNow advances the state of a primary. current is the segment that it was writing before this call.
func (a *Agent) archiveNow(op operation, rec Record, current, segment position) *archiveState {
	state := *rec.Archive
	if state.Complete = a.completed(op, rec); state.Complete < state.Own {
		state.Complete = max(state.Complete, op.s.lastBackup(rec.Timeline, segment))
	}
	historyWaits := false
	for _, waiting := range unarchived(op.s.data) {
		if _, at, ok := parseSegment(waiting.segment, segment); ok {
			current = min(current, at)
		}
		historyWaits = historyWaits || strings.HasSuffix(waiting.segment, ".history")
	}
	if state.Complete >= state.Own {
		state.Complete = max(current, state.Own)
	}
	if !historyWaits && (state.Histories+1 >= rec.Timeline || op.hold.histories.Load() == rec.Timeline) {
		state.Histories = rec.Timeline
	}
	return &state
}

// lastBackup is the first segment of the latest base backup from this server on a timeline, or 0. A recovery of that
// backup needs no earlier WAL or history file. A replica's copy is no backup.
func (s *settings) lastBackup(timeline uint64, segment position) (start position) {
	files, _ := filepath.Glob(filepath.Join(s.data, "pg_wal", fmt.Sprintf("%08X*.backup", timeline)))
	for _, path := range files {
		name, _, _ := strings.Cut(filepath.Base(path), ".")
		text, err := os.ReadFile(path)
		if _, at, ok := parseSegment(name, segment); ok && err == nil && !strings.Contains(string(text), "LABEL: "+copier+"\n") {
			start = max(start, at)
		}
	}
	return start
}

// tendArchive runs beside a watch, which must not wait for the archive.
func (a *Agent) tendArchive(ctx context.Context, op operation) {
	for {
		op.s = *op.hold.latest.Load()
		pause := time.Second
		if j := op.hold.jobs.Current(); j == nil || j.Ended() {
			if err := errors.Join(op.s.storeOrigins(false), a.tendArchiveOnce(ctx, op), a.instance(op).ReportKept(ctx, time.Now())); err != nil && ctx.Err() == nil {
				op.log.Debug("cannot maintain the WAL archive or the kept data", "error", err)
				pause *= 3
			}
		}
		if sleep.For(ctx, pause) != nil {
			return
		}
	}
}

func (a *Agent) tendArchiveOnce(ctx context.Context, op operation) error {
	rec, err := a.record(op.s)
	if r, _ := look(op.s.data); err != nil || r == nil || rec.Data == "" && !rec.standby || a.held(op) != "" || op.hold.view.lost() || a.upstream(op.s.name).Drill {
		return err
	}
	primary := rec.Primary == op.Node
	if rec.standby {
		from := op.hold.source.get()
		if from.err != nil || !from.fits || op.s.setting("archive_mode") == "" {
			return nil
		}
		brief, cancel := context.WithTimeout(ctx, searchLimit)
		defer cancel()
		if rec, err = a.sourceRecord(brief, op, from.Node); err != nil || rec.Timeline != from.peer.timeline {
			return err
		}
		rec.Primary = "site " + a.upstream(op.s.name).Site // both sites may use the same node names
	}
	stored := op.s.storeRecord(rec)
	if rec.Archive == nil && primary {
		op.hold.view.gap.Is("")
		return stored
	}
	if err = a.fillArchive(ctx, op, rec, endless); primary {
		err = cmp.Or(err, a.fillHistories(ctx, op, rec))
	}
	if gap := ""; ctx.Err() == nil {
		if err != nil && primary {
			gap = fmt.Sprintf("the WAL archive has a gap, so a restore would lack later commits (%v): correct the archiving, or take a new base backup from this server", err)
		}
		op.hold.view.gap.Is(gap)
	}
	return errors.Join(stored, err)
}

// errNotSpooled is the failure to copy a segment that the archive lacks.
var errNotSpooled = errors.New("the WAL that is waiting to be archived cannot be set aside")

// fillArchive archives, in order, the segments before fork for which the primary's archiver is not responsible. The
// primary tries all that the archive may lack, and another node those that were waiting there.
func (a *Agent) fillArchive(ctx context.Context, op operation, rec Record, fork position) error {
	op.hold.archiving.Lock()
	defer op.hold.archiving.Unlock()
	primary, complete, own := rec.Primary == op.Node, position(0), endless
	if rec.Archive != nil {
		complete, own = a.completed(op, rec), rec.Archive.Own
	}
	due := unarchivedIn(spool(op.s.data))
	if !primary {
		due = append(due, unarchived(op.s.data)...)
	}
	if len(due) == 0 && (!primary || complete >= own) || !primary && op.s.setting("archive_mode") == "always" {
		return nil
	}
	w, err := openWAL(&op.s)
	if err != nil {
		return err
	}
	defer w.close()
	if rec.Archive == nil && fork == endless { // a primary of release 0.4 does not say what it archives
		own = w.forkSegment()
	}
	names := lists.Map(due, func(waiting readySegment) string { return waiting.segment })
	for at := complete; primary && at < own; at += w.segment {
		names = append(names, w.name(at))
	}
	slices.Sort(names)
	var failed error
	for _, name := range slices.Compact(names) {
		timeline, at, isSegment := parseSegment(name, w.segment)
		if _, err := fmt.Sscanf(name, "%8X.history", &timeline); err != nil && !isSegment || timeline > rec.Timeline || at >= w.start(fork) {
			continue // the files of an unfinished promotion, or a tail
		}
		if isSegment && at >= complete && at < own {
			if failed == nil {
				failed = op.s.archive(ctx, name)
			}
			if failed != nil {
				if err := op.s.spoolSegment(ctx, name, w.segment); err != nil {
					return errors.Join(failed, fmt.Errorf("%w: %w", errNotSpooled, err))
				}
			} else if op.log.Info("archived a WAL segment of an earlier primary", "segment", name); at == complete && name == w.name(at) {
				complete += w.segment
				_ = a.report(ctx, op, op.s.archivedAttribute(), rec.Timeline, complete) // otherwise the primary archives it again
			}
		}
		if failed == nil || at < complete {
			_ = os.Remove(filepath.Join(spool(op.s.data), name)) // most segments are never spooled
			_ = os.Remove(statusFile(spool(op.s.data), name, ".ready"))
		}
		if !primary { // after a later promotion, the archiver would stop at a file that the archive has already
			_ = os.Rename(statusFile(w.dir, name, ".ready"), statusFile(w.dir, name, ".done"))
		}
	}
	return failed
}

func statusFile(dir, name, status string) string {
	return filepath.Join(dir, "archive_status", name+status)
}

// fillHistories archives the history files of earlier timelines. A recovery takes the timeline before the first missing
// file for the latest one. The oldest file comes last, so that this is never a skipped timeline.
func (a *Agent) fillHistories(ctx context.Context, op operation, rec Record) error {
	for timeline := rec.Timeline - 1; op.hold.histories.Load() != rec.Timeline && timeline > max(rec.Archive.Histories, 1); timeline-- {
		name := historyName(timeline)
		if op.s.has("pg_wal/"+name) && !isFile(statusFile(filepath.Join(op.s.data, "pg_wal"), name, ".ready")) {
			if err := op.s.archive(ctx, name); err != nil && op.s.lastBackup(rec.Timeline, 1) == 0 {
				return err
			}
		}
	}
	op.hold.histories.Store(rec.Timeline)
	return nil
}

// archive returns nil when the archive has a file. It leaves alone a file that restore_command finds.
func (s *settings) archive(ctx context.Context, name string) error {
	path := filepath.Join(spool(s.data), name)
	if !isFile(path) {
		path = filepath.Join(s.data, "pg_wal", name)
	}
	o, err := s.readyOwner(ctx)
	if err != nil {
		return err
	}
	run := func(setting, path string) error {
		command := s.setting(setting)
		if command == "" {
			return fmt.Errorf("%s is not set", setting)
		}
		ctx, cancel := context.WithTimeout(ctx, commandLimit)
		defer cancel()
		command = strings.NewReplacer("%%", "%", "%f", name, "%p", path, "%r", strings.Repeat("0", 24)).Replace(command)
		_, err := o.Tell(ctx, "sh", "-c", `cd "$0" && exec sh -c "$1"`, s.data, command)
		return err
	}
	fetched := filepath.Join(s.data, "pg_stat_tmp", "holdfast.fetched")
	defer os.Remove(fetched)
	if run("restore_command", fetched) == nil && (strings.HasSuffix(name, ".history") || !isFile(path) || sameFile(fetched, path)) {
		return nil
	}
	if !isFile(path) {
		return fmt.Errorf("%s is not on this node", name)
	}
	if err := run("archive_command", path); err != nil {
		return fmt.Errorf("archive_command fails for %s: %w", name, err)
	}
	return nil
}

func sameFile(a, b string) bool {
	first, err1 := os.ReadFile(a)
	second, err2 := os.ReadFile(b)
	return cmp.Or(err1, err2) == nil && bytes.Equal(first, second)
}

// spoolSegment copies a segment into the spool, if this node has it. Some archive programs look for its status file.
func (s *settings) spoolSegment(ctx context.Context, name string, size position) error {
	dir, from := spool(s.data), filepath.Join(s.data, "pg_wal", name)
	if isFile(statusFile(dir, name, ".ready")) || !isFile(from) {
		return nil
	}
	o, err := s.writer()
	if err != nil {
		return err
	}
	var disk unix.Statfs_t
	if err := errors.Join(os.MkdirAll(dir, 0o700), os.Lchown(dir, int(o.UID), int(o.GID)), unix.Statfs(dir, &disk)); err != nil {
		return err
	}
	if disk.Blocks > 0 && position(disk.Bavail)*position(disk.Bsize) < 16*size { // the server needs room too
		return fmt.Errorf("the disk of %s is almost full", dir)
	}
	// A segment that no longer exists after the copy may have been recycled during it.
	_, err = o.Tell(ctx, "sh", "-ec", `cd "$0"; mkdir -p archive_status; cp "$1" new; test -e "$1"; sync new; mv new "$2"; sync .; : >"archive_status/$2.ready"; sync archive_status`, dir, from, name)
	return err
}
