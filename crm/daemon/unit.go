package daemon

import (
	"context"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"time"

	sd "github.com/coreos/go-systemd/v22/daemon"
	"github.com/hashicorp/go-hclog"
	"golang.org/x/sys/unix"
)

// runNotify reports the daemon's status to systemd. If the membership loop hangs, systemd's
// watchdog restarts the daemon.
func (d *Daemon) runNotify(ctx context.Context) {
	Notify(ctx, d.log, d.summary, func(ctx context.Context) bool { return d.answers(ctx) == nil })
}

// Notify reports a daemon's status to systemd until ctx ends. It feeds systemd's watchdog only
// while turns confirms in time that the daemon's loops are running.
func Notify(ctx context.Context, log hclog.Logger, summary func() string, turns func(context.Context) bool) {
	interval, err := sd.SdWatchdogEnabled(false)
	if err != nil {
		log.Warn("systemd's watchdog", "error", err)
	}
	tell := func(text string) {
		if _, err := sd.SdNotify(false, text); err != nil {
			log.Debug("cannot notify systemd", "error", err)
		}
	}
	every := time.Second
	if interval > 0 {
		every = interval / 3
	}
	tick := time.NewTicker(every)
	defer tick.Stop()
	last := ""
	for {
		if text := summary(); text != last {
			last = text
			tell("STATUS=" + text)
		}
		select {
		case <-tick.C:
			if interval > 0 && inTime(ctx, every, turns) {
				tell(sd.SdNotifyWatchdog)
			}
		case <-ctx.Done():
			return
		}
	}
}

func inTime(ctx context.Context, limit time.Duration, turns func(context.Context) bool) bool {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	return turns(ctx)
}

// summary is one line about this node for systemctl status.
func (d *Daemon) summary() string {
	v := d.member.View()
	switch {
	case d.leaving.Load():
		return "draining"
	case !v.Quorum:
		return fmt.Sprintf("cluster %s: no quorum", v.ClusterName)
	case v.Leading:
		return fmt.Sprintf("cluster %s: this node is the DC, term %d", v.ClusterName, v.Term)
	}
	return fmt.Sprintf("cluster %s: DC is %s", v.ClusterName, v.LeaderName)
}

// markRunning leaves a mark in the run directory, and returns the function that removes it. A mark
// that is there already is from a daemon of this boot that was killed or has crashed, which the next
// join tells the history. Nothing else depends on it.
func (d *Daemon) markRunning() (unmark func()) {
	path := filepath.Join(d.cfg.RunDir, "running")
	_, err := os.Stat(path)
	d.afterCrash.Store(err == nil)
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		d.log.Warn("cannot record the daemon's run state, so the history will not show whether the daemon crashed or was restarted", "error", err)
	}
	return func() { _ = os.Remove(path) }
}

// lockMemory keeps this process from being swapped out, which would delay heartbeats and the
// feeding of the watchdog. Pages are locked on first use, so the runtime's large reservations
// cost nothing. Nothing is locked if locked memory is limited, because allocations would fail
// at that limit.
func lockMemory() error {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_MEMLOCK, &limit); err != nil {
		return err
	}
	if limit.Cur != math.MaxUint64 {
		return fmt.Errorf("at most %d bytes may be locked in memory (LimitMEMLOCK)", limit.Cur)
	}
	return unix.Mlockall(unix.MCL_CURRENT | unix.MCL_FUTURE | unix.MCL_ONFAULT)
}
