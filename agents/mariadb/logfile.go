package mariadb

import (
	"cmp"
	"context"
	"os"
	"path/filepath"

	"github.com/holdfast-ha/holdfast/agents/internal/logfile"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// Under its unit a server logs to the journal, unless its configuration names a file. The cluster's server logs to a file
// in the package's folder for logs, which outlives a fencing. AppArmor allows no other.

// logFiles are where the server's output goes by default: to Red Hat's folder if only that exists, and else to Debian's.
// The spare one is for a disk that is full or read-only.
func (a *Agent) logFiles(s settings) (lasting, spare string) {
	dir := "/var/log/mysql"
	if _, err := os.Stat(dir); err != nil {
		if _, err := os.Stat("/var/log/mariadb"); err == nil {
			dir = "/var/log/mariadb"
		}
	}
	return filepath.Join(dir, s.name+".log"), filepath.Join(a.cfg.RunDir, s.name+".log")
}

// lastOutput is the file that the last server's output went to.
func (a *Agent) lastOutput(s settings) string {
	lasting, spare := a.logFiles(s)
	return logfile.Latest(cmp.Or(s.log, lasting), spare)
}

// nextOutput chooses that file for a launch. reopens says that the server could open it by itself, after a rotation.
func (a *Agent) nextOutput(s settings, o replicated.Owner) (file string, reopens bool, err error) {
	lasting, spare := a.logFiles(s)
	if s.log != "" {
		return logfile.Choose(s.log, spare), false, os.MkdirAll(a.cfg.RunDir, 0o755)
	}
	_ = makeFolder(filepath.Dir(lasting), 0o750, o) // without it the spare one is chosen
	if logfile.Choose(lasting, spare) == spare {
		return spare, false, os.MkdirAll(a.cfg.RunDir, 0o755)
	}
	_ = logfile.Trim(lasting) // the watch tries again
	return lasting, o.Command(context.Background(), "test", "-w", filepath.Dir(lasting)).Run() == nil, nil
}

// tendLog bounds the default log, and brings the server's log to the disk, since a fencing cuts the power. It does not
// wait for the disk.
func (a *Agent) tendLog(op operation) {
	if !op.hold.tending.TryLock() {
		return
	}
	go func() {
		defer op.hold.tending.Unlock()
		if op.s.log == "" {
			if err := logfile.Trim(a.lastOutput(op.s)); err != nil {
				op.log.Debug("cannot truncate the server log", "error", err)
			}
		}
		logfile.Sync(a.serverLog(op).Path)
	}()
}
