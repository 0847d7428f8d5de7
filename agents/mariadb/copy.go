package mariadb

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// copyFrom replaces the data by a copy of the primary's: a new database, loaded with the
// primary's accounts, tables and position.
func (a *Agent) copyFrom(ctx context.Context, op operation, j *job, n Node) error {
	j.Now(true, "the data is being copied from %s", n.Name)
	if err := op.s.copyable(ctx, n); err != nil {
		return notCopied(n, err)
	}
	o, err := op.s.owner()
	if err != nil {
		return err
	}
	if err := linkOwnLogs(op.s.data, op.hold.view.ownLog.String()); err != nil {
		return err
	}
	moved, err := replicated.SetAside(ctx, op.s.data, sign, ownFile)
	if err != nil {
		return err
	}
	op.hold.view.ownLog.Set(ctx, "")
	if moved != "" {
		op.log.Warn(moved)
		j.Now(true, "the data is being copied from %s; %s", n.Name, moved)
	}
	if err := replicated.Replace(op.s.data, sign, o, func() error { return a.build(ctx, op, o, n) }); err != nil {
		return err
	}
	op.hold.view.stray("", false)
	op.log.Info("the data was copied", "from", n.Name)
	a.accept(ctx, op)
	return replicated.RemoveIfThere(unloggedFile(op.s))
}

// loadsCopy is the last option of a server that is being filled.
const loadsCopy = "--skip-networking"

// build makes a new database in the data folder, and loads it through a server that nobody else reaches.
func (a *Agent) build(ctx context.Context, op operation, o replicated.Owner, n Node) error {
	o.Mark = op.s.family.Mark
	if out, err := o.Tell(ctx, op.s.program("mariadb-install-db"), op.s.ownOptions("--datadir="+op.s.data,
		"--auth-root-authentication-method=socket", "--auth-root-socket-user=root", "--skip-test-db")...); err != nil {
		return fmt.Errorf("%w (%s)", err, out)
	}
	if filepath.Dir(op.s.socket) == op.s.data { // as on Red Hat: local clients have to get there
		if err := os.Chmod(op.s.data, 0o755); err != nil {
			return err
		}
	}
	inner := op.s
	inner.socket = op.s.besideSocket("copy") // nobody else connects
	ended, err := a.launch(inner, op.Node, "--skip-log-bin", "--sync-binlog=0", "--innodb-flush-log-at-trx-commit=0",
		largePackets, "--secure-timestamp=NO", "--max-statement-time=0", "--autocommit=1", loadsCopy)
	if err != nil {
		return err
	}
	quiet := op
	quiet.s = inner
	if err = a.awaitReady(ctx, quiet, ended); err == nil {
		err = load(ctx, inner, n)
	}
	if err == nil {
		err = a.end(ctx, inner, time.Hour)
	}
	if err != nil {
		return errors.Join(notCopied(n, err), a.end(context.WithoutCancel(ctx), inner, 0))
	}
	return nil
}

func notCopied(n Node, why error) error {
	return fmt.Errorf("cannot copy the data from %s: %w", n.Name, why)
}

// ownFile says whether an entry of a data folder is the server's: one of its files, or a schema's folder.
func ownFile(path string) bool {
	if replicated.Named(path, "ibdata[0-9]*", "ib_logfile[0-9]*", "ibtmp[0-9]*", "ib_buffer_pool", "undo[0-9][0-9][0-9]", "aria_log[._]*", "tc.log", "ddl_recovery*.log",
		"holdfast-*", "holdfast.replicated", "*-bin.[0-9][0-9][0-9][0-9][0-9][0-9]*", "*-bin.index", "*-bin.state", "master.info", "multi-master.info", "relay-log.info",
		"*_upgrade_info", "debian-*.flag", "*.pid", "*.sock", "#rocksdb", "#binlog_cache_files") {
		return true
	}
	entries, _ := os.ReadDir(path) // a file has none
	return slices.ContainsFunc(entries, func(e os.DirEntry) bool { return replicated.Named(e.Name(), "db.opt", "*.frm", "*.ibd") })
}
