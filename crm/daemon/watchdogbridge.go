package daemon

import (
	"context"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing/watcher"
	"github.com/holdfast-ha/holdfast/internal/sleep"
	"github.com/holdfast-ha/holdfast/membership"
)

// slowStart is how long a daemon may take to open its log before it feeds the watchdog in parallel.
const slowStart = 500 * time.Millisecond

// bridgeWatchdog feeds the watchdog that the previous daemon left armed, while this daemon opens its log and
// verifies its snapshot. It needs the same evidence as regular self-fencing, and gives up when the early heartbeats do.
// The returned function closes the watchdog without disarming it, so that runSelfFencing can take over.
func bridgeWatchdog(ctx context.Context, d *Daemon, member membership.Config) (stop func()) {
	w := selfFencingRecordIn(d.cfg.RunDir).duringReplay(state.New(), d.name, member.Life.Boot)
	if w == (selfFencing{}) {
		return func() {}
	}
	cfg, _ := w.watcherConfig(d, member.Life.Boot)
	cfg.Log = cfg.Log.With("until", "the Raft log is open")
	cfg.Vouch = func(ctx context.Context) error { return d.leaseFrom(ctx, member.Voice.Contacts()) }
	if w.disks == "" && !w.promised { // no other node relies on this watchdog
		cfg.Vouch = context.Context.Err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		ctx, cancel := context.WithDeadline(ctx, member.Voice.Deadline())
		defer cancel()
		if sleep.For(ctx, slowStart) == nil {
			if err := watcher.Run(ctx, cfg, nil); err != nil && ctx.Err() == nil {
				d.log.Error("cannot feed the watchdog while the Raft log is being opened", "error", err)
			}
		}
	})
	return func() {
		cancel(watcher.ErrHandover)
		running.Wait()
	}
}
