package daemon

import (
	"context"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// followShutdown does this node's part in a stop of the whole cluster. The channel is closed when all members have
// left. Until then the daemon works as ever, so that an operator can mend what is in the way, or take the stop back.
func (d *Daemon) followShutdown(ctx context.Context) <-chan struct{} {
	over := make(chan struct{})
	d.work.Go(func() {
		var since time.Time // when this daemon learned of the stop
		for ctx.Err() == nil {
			changed := d.machine.Changed()
			var again <-chan time.Time
			switch {
			case d.stoppedWithCluster():
				close(over)
				return
			case !d.machine.State().Shutdown.UnderWay() || !d.joined():
				since = time.Time{}
			case since.IsZero():
				since = time.Now()
				d.log.Info("the whole cluster is stopping")
				continue
			default:
				if time.Since(since) >= d.runLimit() {
					d.jobs.EndRuns("the whole cluster was stopped")
				}
				d.getReadyToStop(ctx)
				again = time.After(time.Second)
			}
			select {
			case <-changed:
			case <-again:
			case <-ctx.Done():
			}
		}
	})
	return over
}

// departs says whether this node is on its way out, alone or with the cluster. It takes no new lock holders then.
func (d *Daemon) departs() bool { return d.leaving.Load() || d.machine.State().Shutdown.UnderWay() }

// getReadyToStop ends the commands that hold locks, and tells the cluster so.
func (d *Daemon) getReadyToStop(ctx context.Context) {
	v := d.member.View()
	if s := d.machine.State().Shutdown; !s.UnderWay() || s.Ready[d.name] == v.Incarnation || !v.Quorum {
		return
	}
	if !d.locks.EndAll() {
		d.log.Warn("the cluster shutdown is waiting for processes that hold a lock on this node: see 'crm lock list'")
		return
	}
	if err := d.proposeOnce(ctx, state.Command{SetShutdown: &state.SetShutdown{Ready: d.name, Incarnation: v.Incarnation}}); err != nil {
		d.log.Debug("the cluster does not know yet that this node is ready to stop", "error", err)
	}
}

func (d *Daemon) stoppedWithCluster() bool {
	return d.machine.State().Shutdown.Ends(d.name, d.member.View().Incarnation)
}

// othersAreEnding says whether a daemon is still heard with which the cluster has stopped. Its vote is about to go.
func (d *Daemon) othersAreEnding() bool {
	shutdown := d.machine.State().Shutdown
	for _, m := range d.member.View().Members {
		if m.Name != d.name && m.State == core.Up && shutdown.Ends(m.Name, m.Incarnation) {
			return true
		}
	}
	return false
}

// lastOutLimit is how long the leader of a stopped cluster waits for the others to end: longer than they try to give a vote back.
const lastOutLimit = 2 * giveBackLimit

// endWithCluster follows the entry by which all members have left. The leader ends last, since the others learn of
// that entry from it. Of two nodes it keeps the only vote, so that it does not fence the other for falling silent.
func (d *Daemon) endWithCluster(idle bool) {
	d.log.Info("the whole cluster has stopped")
	d.logKept()
	d.endSelfFencing(idle) // no majority confirms this node any more
	if !d.member.View().Leading {
		d.giveVoteBack(context.Background())
		return
	}
	for began := time.Now(); d.othersAreEnding() && time.Since(began) < lastOutLimit; {
		time.Sleep(50 * time.Millisecond)
	}
}
