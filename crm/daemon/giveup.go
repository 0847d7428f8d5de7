package daemon

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/holdfast-ha/holdfast/crm/executor"
	"github.com/holdfast-ha/holdfast/membership/identity"
	"github.com/holdfast-ha/holdfast/membership/storage"
)

// GiveUp ends the membership of a node that no majority can let go: it never got into
// its cluster, or the cluster is gone. With a majority it is [Daemon.Leave].
//
// Invariant: nothing that the cluster started here goes on without a daemon. A node
// that can not show this stays a member.
func (d *Daemon) GiveUp(ctx context.Context) error {
	if d.member.View().Quorum {
		return d.Leave(ctx)
	}
	idle := d.leave()
	if d.member.View().Quorum { // the majority has returned meanwhile
		return d.Leave(ctx)
	}
	if !idle && !d.startedNothing() {
		d.leaving.Store(false)
		return errors.New("this node can not tell that all services have ended here, so it stays a member: see 'crm status', or stop its daemon and what still runs, and say 'crm cluster leave -F' again")
	}
	d.dissolved <- struct{}{}
	return nil
}

// startedNothing reports whether the cluster has started no resource here since the machine booted. A node
// that was fenced and removed never joins in its new boot, and its log still describes the old one.
func (d *Daemon) startedNothing() bool {
	n := d.machine.State().Nodes[d.name]
	started, err := LeftRunning(d.cfg.RunDir)
	return n != nil && n.Boot < d.member.View().Boot && err == nil && len(started) == 0
}

// ErrRuns is returned by [Abandon] while a daemon works with the files.
var ErrRuns = errors.New("a daemon works with these files")

// Abandon is [Daemon.GiveUp] where no daemon runs: it sets the node's files aside.
func Abandon(stateDir string) error {
	used, err := storage.InUse(MembershipDir(stateDir))
	if err != nil {
		return err
	}
	if used {
		return fmt.Errorf("%s: %w", stateDir, ErrRuns)
	}
	return errors.Join(setAside(stateDir), identity.Remove(stateDir))
}

// LeftRunning are the resources that a daemon which has ended left running here.
func LeftRunning(runDir string) ([]string, error) {
	return executor.Started(startedDir(runDir))
}

// startedDir is where the executor keeps what it has started.
func startedDir(runDir string) string { return filepath.Join(runDir, "started") }
