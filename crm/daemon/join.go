package daemon

import (
	"context"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/node/fenceloop"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// runJoin makes this node a member that follows orders, and again after it was
// declared lost. A node that has just started runs nothing by itself: first it
// must have caught up with the log, then the log must have taken it in.
func (d *Daemon) runJoin(ctx context.Context) {
	pause := time.NewTicker(250 * time.Millisecond)
	defer pause.Stop()
	refusal := "" // the last one that was logged
	for {
		changed := d.machine.Changed()
		if d.wantsIn() {
			refusal = d.tryJoin(ctx, refusal)
		}
		again := pause.C
		if d.joined() {
			again = nil // only the log can change that; an idle daemon sleeps
		}
		select {
		case <-ctx.Done():
			return
		case <-changed:
			if !d.wantsIn() {
				continue
			}
			select { // one attempt each tick, however busy the log is
			case <-pause.C:
			case <-ctx.Done():
				return
			}
		case <-again:
		}
	}
}

// joined says whether the state counts this very daemon as a member.
func (d *Daemon) joined() bool {
	return d.local().Joined()
}

// wantsIn says whether this node should be a member and is none. A daemon that is
// stopping joins too, unless the node has left: only a member takes the orders that drain it.
// It may have been lost meanwhile, or have been told to stop just after a restart.
func (d *Daemon) wantsIn() bool {
	if d.joined() || d.stoppedWithCluster() {
		return false
	}
	n := d.machine.State().Nodes[d.name]
	if n != nil && n.Watchdog.Expired && n.Incarnation == d.member.View().Incarnation && n.Boot == d.member.View().Boot {
		return false // the fencing loop restarts this daemon first
	}
	return !d.leaving.Load() || n != nil && n.Phase != state.PhaseDown
}

// tryJoin returns the reason why this node was not admitted, or "". A join that would be
// refused is not proposed, so that a node which has to wait, perhaps until its next boot, does
// not fill the log.
func (d *Daemon) tryJoin(ctx context.Context, told string) string {
	v := d.member.View()
	if !v.Quorum {
		return told
	}
	wait, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	if err := d.member.Barrier(wait); err != nil || !d.wantsIn() || d.othersAreEnding() {
		return told
	}
	if n := d.machine.State().Nodes[d.name]; n != nil && n.Boot < v.Boot {
		if !d.locks.EndEarlier(wait) {
			return told
		}
		if err := d.jobs.Runs.EndEarlier(wait, d.State().Jobs, v.Boot); err != nil {
			d.log.Warn("a job that was started during an earlier boot is still running", "error", err)
			return told
		}
	}
	s, heard := d.machine.State(), d.member.View()
	if fenceloop.JoinIsPremature(s, heard) {
		return told
	}
	members := fenceloop.Presence(heard)
	cmd := state.Command{By: d.name, At: time.Now().UnixMilli(), Join: &state.Join{
		Node: d.name, Boot: v.Boot, Incarnation: v.Incarnation, Version: d.cfg.Version, Remember: true, Crashed: d.afterCrash.Load(),
		Cold: control.StartsCold(s, members), Continues: control.Continues(s, members),
	}}
	out, err := state.Outcome{Refused: state.Rehearse(d.machine.State(), cmd)}, error(nil)
	if out.Refused == nil {
		out, err = d.Propose(wait, cmd)
	} else {
		d.tellSurvived(wait, v.Boot)
	}
	switch {
	case err != nil:
		d.log.Debug("joining", "error", err)
	case out.Refused == nil:
		d.afterCrash.Store(false)
		d.log.Info("this node is a member", "boot", v.Boot, "incarnation", v.Incarnation)
		return ""
	case out.Refused.Text != told:
		d.log.Info("the cluster has not accepted this node yet", "reason", out.Refused.Text)
		return out.Refused.Text
	}
	return told
}

// tellSurvived tells the cluster, once, that this boot runs although a device has confirmed it off.
func (d *Daemon) tellSurvived(ctx context.Context, boot uint64) {
	cmd := state.Command{Survived: &state.Survived{Node: d.name, Boot: boot}}
	if state.Rehearse(d.machine.State(), cmd) != nil {
		return
	}
	if err := d.proposeOnce(ctx, cmd); err != nil {
		d.log.Debug("cannot report to the cluster yet that this node survived its fencing", "error", err)
	}
}
