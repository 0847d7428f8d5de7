package daemon

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/google/renameio/v2"
	"github.com/holdfast-ha/holdfast/crm/state"
	"golang.org/x/sys/unix"
)

// fenceLock opens a file that every fence agent of this daemon inherits. Once this daemon has
// locked it, a later daemon can lock it only after this one and all its fence agents have
// ended.
func fenceLock(runDir string) (*os.File, error) {
	f, err := os.OpenFile(filepath.Join(runDir, "fence-agents.lock"), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, fmt.Errorf("lock of the fence agents: %w", err)
	}
	return f, nil
}

// oldAgentsLimit is how long an earlier daemon's fence agents are waited for at a time.
const oldAgentsLimit = time.Minute

// awaitOldAgents waits until the fence agents of earlier daemons have ended.
func (d *Daemon) awaitOldAgents(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, oldAgentsLimit)
	defer cancel()
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for {
		err := unix.Flock(int(d.fenceLock.Fd()), unix.LOCK_EX|unix.LOCK_NB)
		switch {
		case err == nil:
			return nil
		case !errors.Is(err, unix.EWOULDBLOCK) && !errors.Is(err, unix.EINTR):
			return fmt.Errorf("%s: %w", d.fenceLock.Name(), err)
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return fmt.Errorf("a fence agent that an earlier daemon started does not end: 'fuser %s' names it; end it, or reboot this machine", d.fenceLock.Name())
		}
	}
}

// A fencing note is a file in the state directory which says that a node may have been
// switched off. Package fenceloop decides when one is written and removed.
const notePrefix, noteSuffix = "shot-", ".json"

func notePath(dir, target string) string { return filepath.Join(dir, notePrefix+target+noteSuffix) }

func writeNote(dir string, f state.Fencing) error {
	data, err := json.Marshal(f)
	if err != nil {
		return err
	}
	return renameio.WriteFile(notePath(dir, f.Target), data, 0o600)
}

func removeNote(dir, target string) error {
	if err := os.Remove(notePath(dir, target)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// readNotes returns the notes in dir, and removes those that can not be read.
func readNotes(dir string) []state.Fencing {
	var notes []state.Fencing
	names, _ := fs.Glob(os.DirFS(dir), notePrefix+"*"+noteSuffix) // the pattern is well formed
	for _, name := range names {
		var f state.Fencing
		path := filepath.Join(dir, name)
		data, err := os.ReadFile(path)
		if err != nil || json.Unmarshal(data, &f) != nil || notePath(dir, f.Target) != path {
			_ = os.Remove(path) // if it stays, the next start skips it again
			continue
		}
		notes = append(notes, f)
	}
	return notes
}
