package daemon

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/membership/identity"
	"github.com/holdfast-ha/holdfast/policy"
)

// restarts says whether this daemon ends only to begin again, as for an upgrade, and makes
// the node ready for that. What runs here goes on, as when a daemon crashes: the next one
// speaks before the others count the node as lost, and finds all where it is.
func (d *Daemon) restarts() bool {
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
	defer cancel()
	if !d.agents.systemd.Restarting(ctx) {
		return false
	}
	d.log.Info("this daemon begins again: what runs here goes on")
	d.handOver(ctx)
	return true
}

// handOver lets another node lead, so that nobody has to find out first that this one is
// silent.
func (d *Daemon) handOver(ctx context.Context) {
	if !d.member.View().Leading {
		return
	}
	if err := d.member.TransferLeadership(ctx); err != nil {
		d.log.Info("leadership stays here", "reason", err)
	}
}

// leave drains this node: it hands leadership on, asks the controller to move
// its resources away, and waits until it runs nothing. Without a majority, or
// past the limit, it stops by itself what it can; what still runs then is for
// the others to fence. idle says that nothing does.
func (d *Daemon) leave() (idle bool) {
	d.leaving.Store(true)
	ctx, cancel := context.WithTimeout(context.Background(), d.cfg.DrainLimit)
	defer cancel()
	n := d.machine.State().Nodes[d.name]
	if n == nil || n.Phase != state.PhaseMember {
		return d.idle()
	}
	wait, done := context.WithTimeout(ctx, 3*time.Second)
	d.handOver(wait)
	done()
	d.log.Info("draining", "limit", d.cfg.DrainLimit)
	started := time.Now()
	var alone time.Time // since when there is no majority
	waits := waiting{since: started}
	for !d.left() {
		changed := d.machine.bell.wait()
		waits.tell(d)
		switch {
		case d.member.View().Quorum:
			alone = time.Time{}
			d.askToLeave(ctx)
		case alone.IsZero():
			alone = time.Now()
		case time.Since(alone) >= time.Duration(d.failureTimeout.Load()):
			d.log.Warn("no majority to hand the resources to: stopping them here")
			return d.stopAll(ctx)
		}
		select {
		case <-changed:
		case <-time.After(time.Second):
		case <-d.member.Done():
			return false
		case <-ctx.Done():
			d.log.Error("the node is not drained within the limit: the others will fence it if something still runs")
			return false
		}
	}
	d.log.Info("drained", "took", time.Since(started).Round(time.Millisecond))
	d.tellKept()
	d.giveVoteBack(ctx)
	return d.idle()
}

// tellEvery is how often the journal says for what a leaving node waits.
const tellEvery = 5 * time.Second

// waiting tells those who wait for this node to go what it still waits for.
type waiting struct {
	since time.Time // it was told, or the wait has begun
	last  string
}

func (w *waiting) tell(d *Daemon) {
	if time.Since(w.since) < tellEvery {
		return
	}
	w.since = time.Now()
	decision, err := control.Decide(d.machine.State(), w.since, d.name, true)
	if err != nil {
		return
	}
	if text := strings.Join(decision.Remaining(d.name), "; "); text != "" && text != w.last {
		w.last = text
		d.log.Warn("the node leaves when these have stopped: "+text, "limit", d.cfg.DrainLimit)
	}
}

// tellKept names what this node leaves running, because it could or might not stop it.
func (d *Daemon) tellKept() {
	n := d.machine.State().Nodes[d.name]
	if n == nil || len(n.Kept) == 0 {
		return
	}
	d.log.Warn("left without stopping " + keptNames(n) + ": nothing of it starts elsewhere before this node is back or was fenced")
}

func keptNames(n *state.Node) string {
	names := make([]string, len(n.Kept))
	for i, k := range n.Kept {
		names[i] = k.Resource
	}
	return strings.Join(names, ", ")
}

// giveVoteBack lets the other one of two nodes go on alone.
func (d *Daemon) giveVoteBack(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	if err := d.member.SuspendVote(ctx); err != nil {
		d.log.Warn("this node could not give its vote back: the other one may fence it to go on", "error", err)
	}
}

// idle says that this node left by itself. One that was fenced may run things
// that the others believe to have ended.
func (d *Daemon) idle() bool {
	n := d.machine.State().Nodes[d.name]
	return n == nil || n.Phase == state.PhaseDown && !n.Fenced
}

// askToLeave says once that this node wants to go, and again when it was taken
// back. Saying it at each change would be a change itself.
func (d *Daemon) askToLeave(ctx context.Context) {
	if n := d.machine.State().Nodes[d.name]; n == nil || n.Leaving || n.Phase != state.PhaseMember {
		return
	}
	wait, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	out, err := d.Propose(wait, state.Command{By: d.name, Leave: &state.Leave{Node: d.name, Reason: "the daemon is stopped"}})
	if err == nil && out.Refused != nil {
		err = out.Refused
	}
	if err != nil {
		d.log.Debug("asking to leave", "error", err)
	}
}

func (d *Daemon) left() bool {
	n := d.machine.State().Nodes[d.name]
	return n == nil || n.Phase == state.PhaseDown
}

// stopAll ends everything that runs here, in order, as if this node were in
// standby and alone. It says whether the watchdog may be stopped. Others that rely on
// it alone will take this node for off, so not even what the cluster does not manage
// may run then.
func (d *Daemon) stopAll(ctx context.Context) bool {
	s := state.AllStopped(d.machine.State())
	for ctx.Err() == nil {
		actions, err := control.Isolated(s, time.Now(), d.name)
		if err != nil || len(actions) == 0 {
			return err == nil && control.Idle(s, time.Now(), d.name, watchingOf(s, d.name).vowed)
		}
		s = d.endAll(ctx, s, actions, func() bool { return true })
	}
	return false
}

// forgetCluster removes this node's files of a cluster that it was removed from.
// They are kept aside, in case someone wants to know.
func (d *Daemon) forgetCluster() error {
	d.log.Warn("this node was removed from the cluster")
	return errors.Join(rememberFormer(d.cfg.StateDir, d.member.View()), setAside(d.cfg.StateDir), identity.Remove(d.cfg.StateDir))
}

// endAll runs stops and demotes of independent resources side by side, for as long as
// that is wanted.
func (d *Daemon) endAll(ctx context.Context, s *state.State, actions []policy.Action, wanted func() bool) *state.State {
	type ended struct {
		action policy.Action
		result agents.Result
	}
	results := make(chan ended, len(actions))
	for _, a := range actions {
		go func() { results <- ended{a, d.exec.EndWhile(ctx, a, wanted)} }()
	}
	for range actions {
		e := <-results
		d.log.Info("ended without a majority", "resource", e.action.Resource, "action", e.action.Task, "result", e.result.String())
		s = state.Ended(s, d.name, e.action, e.result.Status == agents.Done && e.result.Code == agents.OK, time.Now().UnixMilli())
	}
	return s
}
