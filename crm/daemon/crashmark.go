package daemon

import (
	"os"
	"path/filepath"
)

// markRunning leaves a mark in the run directory, and returns the function that removes it. A mark
// that is there already is from a daemon of this boot that was killed or has crashed, which the next
// join tells the history. Nothing else depends on it.
func (d *Daemon) markRunning() (unmark func()) {
	path := filepath.Join(d.cfg.RunDir, "running")
	_, err := os.Stat(path)
	d.afterCrash.Store(err == nil)
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		d.log.Warn("the history will not tell a crash of this daemon from a restart", "error", err)
	}
	return func() { _ = os.Remove(path) }
}
