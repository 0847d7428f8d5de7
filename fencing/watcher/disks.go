package watcher

import (
	"context"
	"time"

	"github.com/holdfast-ha/holdfast/fencing/sbd"
	"github.com/holdfast-ha/holdfast/fencing/selffence"
)

// pollDisk keeps reading this node's slot on one disk and writing the node's state to it.
func (r *run) pollDisk(ctx context.Context, disk int, own *sbd.OwnSlot) {
	defer own.Close()
	tick := time.NewTicker(loop)
	defer tick.Stop()
	lost := false
	for {
		l := look{Looked: selffence.Looked{Disk: disk, Began: r.cfg.Now()}}
		l.Sight, l.err = own.Look(ctx)
		if l.err != nil && !lost && ctx.Err() == nil {
			r.cfg.Log.Error("an SBD disk is unavailable", "error", l.err)
		} else if l.err == nil && lost {
			r.cfg.Log.Warn("an SBD disk is available again", "disk", own.Path())
		}
		if lost != (l.err != nil) && r.cfg.DiskLost != nil && ctx.Err() == nil {
			r.cfg.DiskLost(r.cfg.Disks[disk], !lost)
		}
		lost = l.err != nil
		select {
		case r.looks <- l:
		case <-r.last:
		case <-ctx.Done():
			return
		}
		writes := !lost && (!l.Sight.Newer || r.isMember(ctx))
		if writes {
			r.write(own)
		}
		select {
		case <-tick.C:
		case <-r.last:
			if writes {
				r.write(own)
			}
			return
		case <-ctx.Done():
			return
		}
	}
}

// isMember decides whether the slot of a later boot may be overwritten. A node that was reinstalled must do so.
// A node that was reverted to a snapshot must not: it runs nothing, and the others need that slot to fence the boot that they know.
func (r *run) isMember(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, loop/2)
	defer cancel()
	return r.cfg.Vouch(ctx) == nil
}

// write writes the node's state into the slot. A failure is only logged, because a readable
// disk is enough to keep feeding the watchdog.
func (r *run) write(own *sbd.OwnSlot) {
	r.mu.Lock()
	speak, state, wd := r.speak, r.state, r.timeout
	r.mu.Unlock()
	if !speak {
		return
	}
	if err := own.Say(state, wd); err != nil {
		r.cfg.Log.Warn("an SBD slot cannot be written: this node cannot be fenced through that disk", "error", err)
	}
}

func (r *run) say(state sbd.State, wd time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.speak, r.state, r.timeout = true, state, wd
}

// conclude writes a final state into every slot, and waits at most lastWord for that.
func (r *run) conclude(state sbd.State, wd time.Duration) {
	r.say(state, wd)
	close(r.last)
	done := make(chan struct{})
	go func() { r.pollers.Wait(); close(done) }()
	select {
	case <-done:
	case <-time.After(lastWord):
	}
}
