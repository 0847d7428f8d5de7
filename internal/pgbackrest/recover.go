package pgbackrest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/program"
)

// Recovery is a point-in-time recovery in a directory of its own, beside the running database.
type Recovery struct {
	Dir, Config, PgCtl string // an empty directory, the database's postgresql.conf, and the program
	Until              time.Time
	Progress           func(format string, args ...any)
}

// isolation keeps the temporary server away from clients, the archive, publishers and the running server's files.
func isolation(dir string) []string {
	return []string{
		"--data-directory=" + dir, "--external-pid-file=" + dir + "/postmaster.pid.copy", "--unix-socket-directories=" + dir, "--listen-addresses=",
		"--archive-mode=off", "--hot-standby=off", "--max-worker-processes=0", "--max-logical-replication-workers=0",
		"--shared-buffers=128MB", "--huge-pages=off", "--log-destination=stderr", "--logging-collector=off",
	}
}

// Recover leaves a database that is shut down, and has exactly the commits from before a time.
func (r Repository) Recover(ctx context.Context, job Recovery) error {
	_, _ = r.command(ctx, "check") // on the primary, this archives the latest commits
	c, err := r.contents(ctx)
	if err != nil {
		return err
	}
	timeline := c.timelineAt(job.Until)
	b, err := r.newest(ctx, c, timeline, job.Until)
	if err != nil {
		return err
	}
	job.Progress("restoring the backup %s into %s", b.Label, job.Dir)
	followed := fmt.Sprint(timeline)
	if timeline == b.timeline() { // its history file need not exist
		followed = "current"
	}
	if _, err := r.command(ctx, "restore", "--pg1-path="+job.Dir, "--set="+b.Label, "--type=time", "--target-action=promote",
		"--target="+job.Until.UTC().Format("2006-01-02 15:04:05.999999-07"), "--target-timeline="+followed); err != nil {
		return err
	}
	job.Progress("replaying the WAL of timeline %d", timeline)
	if err := r.replay(ctx, job); err != nil {
		return err
	}
	job.Progress("the backup now has all commits up to %s", job.Until.Format(time.DateTime+" MST"))
	return r.dropRecoverySettings(ctx, job.Dir)
}

// replay runs a server until it has promoted itself.
func (r Repository) replay(ctx context.Context, job Recovery) (err error) {
	log, options := filepath.Join(job.Dir, "recovery.log"), program.Line(append(isolation(job.Dir), "--config-file="+job.Config))
	pgCtl := func(ctx context.Context, args ...string) error {
		_, err := r.Run(ctx, job.PgCtl, append(args, "--pgdata="+job.Dir, "--timeout=86400")...)
		return err
	}
	defer func() {
		if err != nil {
			_ = pgCtl(context.WithoutCancel(ctx), "stop", "--mode=immediate") // the server has probably exited
		}
	}()
	for err = pgCtl(ctx, "start", "--log="+log, "--options="+options); err == nil; err = ctx.Err() {
		state, gone := os.ReadFile(filepath.Join(job.Dir, "postmaster.pid"))
		if strings.Contains(string(state), "\nready") {
			return errors.Join(pgCtl(ctx, "stop", "--mode=fast"), os.Remove(log))
		} else if gone != nil {
			break
		}
		time.Sleep(100 * time.Millisecond)
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	text, _ := os.ReadFile(log) // without a log, pg_ctl's error has the cause
	return errors.Join(fmt.Errorf("the recovery has failed; the archive must have a commit from after that time: %s", plain.LastLines(string(text), 6)), err)
}
