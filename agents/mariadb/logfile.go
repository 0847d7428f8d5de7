package mariadb

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// Under its unit a server logs to the journal, unless its configuration names a file. The cluster's server logs to a file
// in the package's folder for logs, which outlives a fencing, and which AppArmor and the package's logrotate know.

// logFolders are Debian's and Red Hat's. The first is made where there is none.
var logFolders = []string{"/var/log/mysql", "/var/log/mariadb"}

// longestLog is the size at which the agent begins its log anew.
const longestLog = 4 << 20

// logFile is where the server's output goes until its configuration says otherwise.
func (s *settings) logFile(runDir string) string {
	if s.log != "" {
		return s.log
	}
	dir := runDir // a server starts even where /var/log is read-only
	for _, folder := range slices.Backward(logFolders) {
		if _, err := os.Stat(folder); err == nil {
			dir = folder
		}
	}
	return filepath.Join(dir, s.name+".log")
}

// prepareLog makes the default log ready. options name it to the server, which otherwise would not reopen it after a rotation.
func (a *Agent) prepareLog(s settings, o replicated.Owner) (options []string, err error) {
	if s.log != "" {
		return nil, nil
	}
	if filepath.Dir(s.logFile(a.cfg.RunDir)) == filepath.Clean(a.cfg.RunDir) && makeFolder(logFolders[0], 0o750, o) != nil {
		return nil, os.MkdirAll(a.cfg.RunDir, 0o755)
	}
	file := s.logFile(a.cfg.RunDir)
	_ = boundLog(file, longestLog, o) // the watch tries again
	if a.errorLog(s, o) == file && o.Command(context.Background(), "test", "-w", filepath.Dir(file)).Run() == nil {
		options = []string{"--log-error=" + file}
	}
	return options, nil
}

// tendLog brings the server's log to the disk, since a fencing cuts the power, and bounds the default one. It does not
// wait for the disk.
func (a *Agent) tendLog(op operation) {
	if !op.hold.tending.TryLock() {
		return
	}
	go func() {
		defer op.hold.tending.Unlock()
		if f, err := os.OpenFile(a.serverLog(op).Path, os.O_RDONLY|syscall.O_NONBLOCK, 0); err == nil {
			_ = errors.Join(f.Sync(), f.Close()) // it may be no file
		}
		if o, err := op.s.owner(); err == nil && op.s.log == "" {
			if err := boundLog(op.s.logFile(a.cfg.RunDir), longestLog, o); err != nil {
				op.log.Debug("the server's log is not shortened", "error", err)
			}
		}
	}()
}

// boundLog moves the lines of a log that has passed a size into FILE.1. The server keeps the file open, and appends.
// The folder is the server's, so no link in it is followed.
func boundLog(path string, limit int64, o replicated.Owner) error {
	if info, err := os.Lstat(path); err != nil || info.Size() <= limit {
		return nil
	}
	log, err := os.OpenFile(path, os.O_RDWR|syscall.O_NOFOLLOW, 0)
	if err != nil {
		return err
	}
	defer log.Close()
	if err := replicated.RemoveIfThere(path + ".1"); err != nil {
		return err
	}
	old, err := os.OpenFile(path+".1", os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o640)
	if err != nil {
		return err
	}
	defer old.Close()
	_ = old.Chown(int(o.UID), -1) // only root may
	if _, err := io.Copy(old, log); err != nil {
		return err
	}
	return errors.Join(log.Truncate(0), old.Sync())
}
