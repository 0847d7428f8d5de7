package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// Every server starts as a standby, and a standby replays all that restore_command finds. A plain start does not
// (PostgreSQL's manual, "Continuous Archiving and Point-in-Time Recovery").
//
// Invariant: while no primary answers, data that may be a restored backup replays only the WAL that it came with.

// restoredFile marks such data until it has been promoted or has followed a primary: a start removes the other signs.
const restoredFile = "holdfast.restored"

// archiveCommands are the settings by which a standby reads and cleans the archive.
var archiveCommands = []string{"restore_command", "archive_cleanup_command", "recovery_end_command"}

// markRestored decides before a start whether the data may be a restored backup. It refuses one that needs the archive.
func (a *Agent) markRestored(ctx context.Context, op operation) error {
	rec, err := a.record(op.s)
	if err != nil {
		return err
	}
	c, err := op.s.control(ctx)
	if err != nil {
		return a.wayOut(ctx, op, err)
	}
	unexpected := c.wasPrimary()
	if rec.Primary == op.Node {
		unexpected = rec.Data != "" && rec.Data != identity(op.s.data)
	}
	if rec.Primary != "" && !unexpected && !op.s.has(restoredFile) && !op.s.has("backup_label") && !op.s.has("recovery.signal") {
		return nil
	}
	mark := filepath.Join(op.s.data, restoredFile)
	if _, _, err := a.primary(ctx, op, rec); err == nil { // the data is to catch up with it
		return replicated.RemoveIfThere(mark)
	}
	if why := op.s.wantsArchive(rec.Primary == "" || rec.Primary == op.Node); why != "" {
		return fmt.Errorf(`%s: recover this backup manually first, as in "Restoring a backup" in the manual`, why)
	}
	if op.s.has(restoredFile) {
		return nil
	}
	return replicated.WriteNote(mark, "", op.s.user)
}

// has says whether a file is in the data folder.
func (s *settings) has(name string) bool { return isFile(filepath.Join(s.data, name)) }

var firstSegment = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^START WAL LOCATION: \S+ \(file ([0-9A-F]{24})\)`) })

// wantsArchive says how a backup asks to be recovered from the archive, or is "". Only a person knows how far that
// should go. alone says that no other node's server will send WAL.
func (s *settings) wantsArchive(alone bool) string {
	if s.has("recovery.signal") {
		return "recovery.signal requests archive recovery with restore_command"
	}
	label, _ := os.ReadFile(filepath.Join(s.data, "backup_label")) // only a backup that was never started has it
	m := firstSegment().FindSubmatch(label)
	if m == nil {
		return ""
	}
	for _, setting := range needed {
		if name := setting[0]; strings.HasPrefix(name, "recovery_target") && setting[1] == "" && s.has("standby.signal") && s.setting(name) != "" {
			return "standby.signal and " + name + " request a point-in-time recovery"
		}
	}
	if alone && !s.has("pg_wal/"+string(m[1])) {
		return "pg_wal lacks the backup's WAL, so recovery requires restore_command"
	}
	return ""
}

// withoutArchive are the arguments that keep restored or held data from the archive. Arguments override every file.
func (s *settings) withoutArchive(held bool) (args []string) {
	for _, name := range archiveCommands {
		if (held || s.has(restoredFile)) && s.setting(name) != "" {
			args = append(args, "-c", name+"=")
		}
	}
	return args
}

// A restored backup may be older than some failovers. Its promotion must not use their timelines again, or it would
// overwrite their WAL in the archive, and replicas would read the wrong one. A server takes the first timeline for
// which restore_command finds no history file. Each node may have its own archive, so the cluster also remembers
// the highest timeline of each database.

// highestTimeline is the cluster's attribute for that. It outlasts the record.
func highestTimeline(system string) string { return lastName(system) + "-timeline" }

func (a *Agent) usedTimeline(system string) uint64 {
	used, _ := strconv.ParseUint(a.cfg.Cluster.Attribute("", highestTimeline(system)), 10, 32) // 0 if none is known
	return used
}

// noteTimeline brings the attribute up to date. No promotion waits for that.
func (a *Agent) noteTimeline(ctx context.Context, op operation) error {
	rec, err := a.record(op.s)
	if err != nil || rec.Timeline <= a.usedTimeline(rec.System) {
		return err
	}
	return a.cfg.Cluster.SetAttribute(ctx, "", highestTimeline(rec.System), strconv.FormatUint(rec.Timeline, 10))
}

// historyOnly is a restore_command that finds no WAL. It finds the history files of the timelines after own up to
// used, and those that another command finds.
func historyOnly(command string, own, used uint64) string {
	return fmt.Sprintf(`t=%%f; case $t in *.history) t=$((0x${t%%%%.*})) ;; *) exit 1 ;; esac; [ $t -gt %d ] && [ $t -le %d ] && exec touch %%p; %s`,
		own, used, cmp.Or(command, "false"))
}

// promoteRestored promotes data that an operator has chosen, by a restore or a takeover for example,
// to a timeline that was never used.
// It does nothing, and says so, where a plain promotion does the same.
func (a *Agent) promoteRestored(ctx context.Context, op operation, c session, system string) (done bool, err error) {
	rec, err := a.record(op.s)
	takeover := rec.Handover != nil && rec.Handover.Skip > 0
	if err != nil || !takeover && rec.Primary != "" {
		return false, err
	}
	own, err := c.timeline(ctx)
	command, used := op.s.setting("restore_command"), a.usedTimeline(system)
	if takeover {
		used = max(used, own) + rec.Handover.Skip
	}
	if err != nil || command == "" && used <= own {
		return false, err
	}
	op.log.Info("promoting the server without replaying WAL from the archive", "timeline", own)
	c.close()
	if _, err := end(ctx, op.s.data, op.Timeout/4, nil); err != nil {
		return true, err
	}
	if err := a.launchReplica(ctx, op, "-c", "restore_command="+historyOnly(command, own, used), "-c", fmt.Sprint("recovery_target_timeline=", own)); err != nil {
		return true, err
	}
	c, _, err = a.connect(ctx, op)
	if err != nil {
		return true, err
	}
	defer c.close()
	if err := turn(ctx, op, c); err != nil {
		return true, err
	}
	now, err := c.timeline(ctx)
	if err := errors.Join(err, op.s.fillHistory(cmp.Or(rec.Timeline, own), now)); err != nil {
		return true, err
	}
	return true, a.restartAsPrimary(ctx, op)
}

// fillHistory writes empty history files for the timelines that a promotion has skipped. A replica that streams
// asks for each of them.
func (s *settings) fillHistory(from, to uint64) (err error) {
	for timeline := from + 1; timeline < to; timeline++ {
		if name := fmt.Sprintf("pg_wal/%08X.history", timeline); !s.has(name) {
			err = errors.Join(err, replicated.WriteNote(filepath.Join(s.data, name), "# skipped by a restore or a site takeover\n", s.user))
		}
	}
	return err
}
