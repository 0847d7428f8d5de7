package ocf

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

// systemSbin is what HA_SBIN_DIR is where the cluster's commands are installed beside
// the system's.
const systemSbin = "/usr/sbin"

// sbin is HA_SBIN_DIR. Agents look there for the commands that they call back, and for
// programs of the system as well: nfsnotify for sm-notify, clvm for clvmd. So it is a
// folder of links to both, and a command of the cluster hides a program of the same name.
func (a *Agent) sbin() string {
	if a.cfg.SbinDir == "" {
		return a.cfg.ShimDir
	}
	if err := a.link(); err != nil {
		a.log.Warn("cannot make the system's programs available to agents in HA_SBIN_DIR", "directory", a.cfg.SbinDir, "error", err)
		return a.cfg.ShimDir
	}
	return a.cfg.SbinDir
}

// link makes the folder's links, and makes them again when a program was installed or removed.
func (a *Agent) link() error {
	a.linking.Lock()
	defer a.linking.Unlock()
	from := [...]string{a.cfg.ShimDir, systemSbin}
	var changed [len(from)]time.Time
	for i, dir := range from {
		info, err := os.Stat(dir)
		if err != nil {
			return err
		}
		changed[i] = info.ModTime()
	}
	if changed == a.linked {
		return nil
	}
	want := map[string]string{}
	for i := len(from) - 1; i >= 0; i-- {
		programs, err := os.ReadDir(from[i])
		if err != nil {
			return err
		}
		for _, p := range programs {
			want[p.Name()] = filepath.Join(from[i], p.Name())
		}
	}
	if err := linkAll(a.cfg.SbinDir, want); err != nil {
		return err
	}
	a.linked = changed
	return nil
}

// linkAll makes a folder have these links and nothing else. One that is right is not
// touched: an agent may be calling it.
func linkAll(dir string, want map[string]string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	have, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, h := range have {
		path := filepath.Join(dir, h.Name())
		if to, err := os.Readlink(path); err == nil && to == want[h.Name()] {
			delete(want, h.Name())
		} else if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	for name, to := range want {
		if err := os.Symlink(to, filepath.Join(dir, name)); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	return nil
}
