package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/internal/proc"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// A shutdown may take minutes for its checkpoint, but the postmaster writes "stopping" into postmaster.pid
// as soon as it has the signal. A server that does not, or that has a stopped process, would never end, and
// would hold up the failover for the whole timeout.

const (
	hangLimit = 5 * time.Second // how long a server may look hung before it is killed
	quitLimit = 2 * time.Second // how long an immediate shutdown may take before SIGKILL
)

// ending is how a server has ended. The zero value is in order.
type ending struct {
	killed    time.Duration // after how long it was ended as in a crash
	archiving bool          // only its archiver was left by then, so the data is as after any shutdown
}

// end stops the server: in order while there is time and it does not hang, and then as in a crash, from
// which it recovers at its next start. It soon stops waiting for the senders that are dispensable.
func end(ctx context.Context, data string, grace time.Duration, dispensable []int) (how ending, err error) {
	began := time.Now()
	alive, busy, unit, pid, ready := began, began, "", 0, 0
	for pause := 2 * time.Millisecond; ; pause = min(pause*3/2, 50*time.Millisecond) {
		r, err := look(data)
		if err == nil && r == nil {
			r, err = young(data)
		}
		if err == nil && r == nil && unit != "" {
			awaitUnit(ctx, unit, pid, min(unitTimeout, grace/6))
		}
		if err != nil {
			return how, err
		}
		if r == nil {
			return how, endLeftovers(ctx, data)
		}
		if how.killed == 0 && time.Since(alive) > hangLimit/10 && r.shutsDown() { // most shutdowns end before that, without a search of /proc
			alive = time.Now()
			how.archiving = r.onlyArchives()
			if left := len(unarchived(data)); !how.archiving || left != ready { // an archiver that works is waited for
				busy, ready = alive, left
			}
		}
		switch waited := time.Since(began); {
		case pid == 0:
			unit, pid = foreignUnit(r.pid), r.pid
			err = syscall.Kill(r.pid, syscall.SIGINT) // "fast": clients are sent away, replicas get the rest
		case how.killed == 0 && (waited > grace || time.Since(alive) > hangLimit || how.archiving && time.Since(busy) > archiverLimit):
			how.killed = waited
			err = syscall.Kill(r.pid, syscall.SIGQUIT) // "immediate"
		case how.killed != 0 && waited > how.killed+min(quitLimit, grace/6):
			err = r.kill()
		case waited > senderLimit:
			r.dismiss(dispensable)
		}
		if err != nil && !errors.Is(err, syscall.ESRCH) {
			return how, fmt.Errorf("server %d cannot be signalled: %w", r.pid, err)
		}
		if err := sleep.For(ctx, pause); err != nil {
			return how, fmt.Errorf("server %d is still running: %w", r.pid, err)
		}
	}
}

// processes are the postmaster and its children, as far as they live.
func (r *running) processes() ([]proc.Stat, error) {
	all, err := proc.All()
	return slices.DeleteFunc(all, func(p proc.Stat) bool { return p.PID != r.pid && p.Parent != r.pid }), err
}

// shutsDown says whether the server has begun to shut down, and can go on with it.
func (r *running) shutsDown() bool {
	all, _ := r.processes() // without them the status decides
	return r.status == "stopping" && !slices.ContainsFunc(all, func(p proc.Stat) bool { return p.State == 'T' })
}

// kill takes the next step of ending a server with SIGKILL. A child would go on serving its client without
// the postmaster. So the postmaster is stopped, lest it make new children, and is killed when none is left.
func (r *running) kill() error {
	if err := syscall.Kill(r.pid, syscall.SIGSTOP); err != nil {
		return err
	}
	all, err := r.processes()
	if err != nil {
		return err
	}
	if len(all) == 1 {
		return syscall.Kill(r.pid, syscall.SIGKILL)
	}
	for _, p := range all {
		if p.PID != r.pid { // it may have ended by itself
			_ = syscall.Kill(-p.PID, syscall.SIGKILL) // a child leads a group, with programs such as archive_command
			_ = syscall.Kill(p.PID, syscall.SIGKILL)
		}
	}
	return nil
}
