package postgres

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// rewind runs pg_rewind, which needs data that was shut down in order: after a crash the
// server recovers first, with nobody connected.
func (a *Agent) rewind(ctx context.Context, op operation, n Node, c control) error {
	o, err := op.s.writer()
	if err != nil {
		return err
	}
	if _, err := a.order(op.s, orders{waits: ""}); err != nil { // for the recovery, which waits for nobody
		return err
	}
	if err := errors.Join(forgetOld(op.s.data), replicated.RemoveIfThere(filepath.Join(op.s.data, "standby.signal")),
		replicated.RemoveIfThere(filepath.Join(op.s.data, "recovery.signal")), dropOverrides(op, o)); err != nil {
		return err
	}
	if !strings.HasPrefix(c.state, "shut down") {
		if err := a.recoverAlone(ctx, op); err != nil {
			return err
		}
	}
	if err := markRewind(op.s.data); err != nil {
		return err
	}
	restore := keepSettings(op.s.data, o, alteredFile, "postgresql.conf", "pg_hba.conf", "pg_ident.conf")
	out, err := a.runRewind(ctx, op, o, n)
	unusable := rewindBrokeOff(out, err)
	if err == nil && !rewindBegan(out) && op.hold.view.lost() && !c.wasPrimary() {
		out, err = a.rewindTorn(ctx, op, o, n)
		unusable = err != nil
	}
	if missing := op.s.missingSegment(); err == nil && missing != "" { // the server would wait for it for ever
		err, unusable = fmt.Errorf("%s no longer has the WAL segment %s, which the rewound data needs", n.Name, missing), true
	}
	if err = errors.Join(err, restore()); !unusable {
		err = errors.Join(err, unmarkRewind(op.s.data))
	}
	if err != nil {
		return err
	}
	op.hold.view.found()
	op.log.Info("the data was rewound", "to", n.Name, "output", plain.LastLines(out, 1))
	return nil
}

// missingSegment names a segment that the recovery of rewound data needs, and that pg_rewind could not copy from the
// source. It is "" if there is none, or if an archive may have it.
func (s *settings) missingSegment() string {
	var text string
	label, _ := os.ReadFile(filepath.Join(s.data, "backup_label")) // without it, nothing was rewound
	_, _ = fmt.Sscanf(string(label), "START WAL LOCATION: %s", &text)
	start, err := parsePosition(text)
	if err != nil || settingIn(s.configFile(), "restore_command", 0)+settingIn(filepath.Join(s.data, alteredFile), "restore_command", 0) != "" {
		return ""
	}
	w, err := openWAL(s)
	if err != nil { // the server reports that
		return ""
	}
	defer w.close()
	for at := w.start(start); at < w.newest; at += w.segment {
		if !s.has("pg_wal/" + w.name(at)) {
			return w.name(at)
		}
	}
	return ""
}

// rewindTorn is for a replica whose log goes beyond the primary's fork, and in which pg_rewind finds nothing to
// undo. Its log ends in the first part of a record, as when the last primary had no room for the next segment,
// and it would ask for the rest for ever. A recovery closes that log with a checkpoint, which pg_rewind does undo.
//
// Invariant: data with that checkpoint is started only after a rewind that has removed it.
func (a *Agent) rewindTorn(ctx context.Context, op operation, o owner, n Node) (string, error) {
	if err := a.recoverAlone(ctx, op); err != nil {
		return "", err
	}
	out, err := a.runRewind(ctx, op, o, n)
	if err == nil && !rewindBegan(out) {
		err = fmt.Errorf("the data has diverged from that of %s, but pg_rewind reports that no rewind is required", n.Name)
	}
	return out, err
}

// recoverAlone replays the data's own log to its end, and shuts it down as a primary's.
func (a *Agent) recoverAlone(ctx context.Context, op operation) error {
	o, err := op.s.readyOwner(ctx)
	if err != nil {
		return err
	}
	_, err = o.Tell(ctx, op.s.program("postgres"), "--single", "-F", "-D", op.s.data, "-c", "config_file="+a.ownConfig(op.s), "template1")
	return err
}

// runRewind turns JIT off, because the primary would spend far more time compiling the query that lists its files than running it.
func (a *Agent) runRewind(ctx context.Context, op operation, o owner, n Node) (output string, err error) {
	return o.Tell(ctx, op.s.program("pg_rewind"), "--target-pgdata="+op.s.data, "--no-ensure-shutdown", "--source-server="+a.copySource(op, n)+" dbname=postgres options=--jit=off")
}
