package mariadb

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// copyFrom replaces the data by a copy of the primary's: a new database, and a dump of the
// primary's with all accounts and its position.
func (a *Agent) copyFrom(ctx context.Context, op operation, j *job, n Node) error {
	j.Now(true, "the data is copied from %s", n.Name)
	o, err := replicated.OwnerOf(op.s.user)
	if err != nil {
		return err
	}
	moved, err := replicated.SetAside(ctx, op.s.data, sign, ownFile)
	if err != nil {
		return err
	}
	if moved != "" {
		op.log.Warn(moved)
		j.Now(true, "the data is copied from %s; %s", n.Name, moved)
	}
	if err := replicated.Empty(op.s.data, sign, o); err != nil {
		return err
	}
	if out, err := o.Tell(ctx, op.s.program("mariadb-install-db"), "--defaults-file="+op.s.configFile(), "--datadir="+op.s.data,
		"--auth-root-authentication-method=socket", "--auth-root-socket-user=root", "--skip-test-db"); err != nil {
		return fmt.Errorf("%w (%s)", err, out)
	}
	inner := op.s
	inner.socket = filepath.Join(a.cfg.RunDir, op.s.name, "copy.sock") // nobody else connects
	ended, err := a.launch(inner, a.options(inner, op.Node, "--skip-networking", "--skip-log-bin", "--sync-binlog=0", "--innodb-flush-log-at-trx-commit=0"))
	if err != nil {
		return err
	}
	quiet := op
	quiet.s = inner
	if err := a.awaitReady(ctx, quiet, ended); err != nil {
		return err
	}
	if err := a.load(ctx, op.s, inner.socket, n); err != nil {
		return errors.Join(err, a.end(context.WithoutCancel(ctx), inner, 0))
	}
	if err := a.end(ctx, inner, time.Hour); err != nil {
		return err
	}
	op.hold.view.stray("", false)
	op.log.Info("the data was copied", "from", n.Name)
	return errors.Join(replicated.RemoveIfThere(unloggedFile(op.s)), os.Remove(op.s.data+".holdfast-copy"))
}

// ownFile says whether an entry of a data folder is the server's: one of its files, or a schema's folder.
func ownFile(path string) bool {
	if replicated.Named(path, "ibdata[0-9]*", "ib_logfile[0-9]*", "ibtmp[0-9]*", "ib_buffer_pool", "undo[0-9][0-9][0-9]", "aria_log[._]*", "tc.log", "ddl_recovery*.log",
		"holdfast-*", "holdfast.replicated", "*-bin.[0-9][0-9][0-9][0-9][0-9][0-9]*", "*-bin.index", "*-bin.state", "master.info", "multi-master.info", "relay-log.info",
		"*_upgrade_info", "debian-*.flag", "*.pid", "#rocksdb") {
		return true
	}
	entries, _ := os.ReadDir(path) // a file has none
	return slices.ContainsFunc(entries, func(e os.DirEntry) bool { return replicated.Named(e.Name(), "db.opt", "*.frm", "*.ibd") })
}

// load brings the primary's dump into a new server.
func (a *Agent) load(ctx context.Context, s settings, socket string, n Node) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	dump := exec.CommandContext(ctx, s.program("mariadb-dump"), "--no-defaults", "--host="+n.Address, "--port="+s.port, "--user="+s.replUser,
		"--all-databases", "--single-transaction", "--gtid", "--master-data=1", "--routines", "--events", "--triggers", "--hex-blob")
	dump.Env = []string{"PATH=/usr/bin:/bin", "MYSQL_PWD=" + s.replPass}
	into := exec.CommandContext(ctx, s.program("mariadb"), "--no-defaults", "--socket="+socket, "--user=root")
	into.Env = []string{"PATH=/usr/bin:/bin"}
	var said, told bytes.Buffer
	dump.Stderr, into.Stderr = &said, &told
	pipe, err := dump.StdoutPipe()
	if err != nil {
		return err
	}
	into.Stdin = pipe
	if err := dump.Start(); err != nil {
		return err
	}
	failed := into.Run()
	if failed != nil {
		cancel() // nobody reads what the other one writes
	}
	if err := dump.Wait(); err != nil || failed != nil {
		return fmt.Errorf("the data of %s can not be copied: %s", n.Name, strings.TrimSpace(plain.LastLines(said.String(), 1)+" "+plain.LastLines(told.String(), 1)))
	}
	return nil
}
