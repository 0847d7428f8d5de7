package daemon

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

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
