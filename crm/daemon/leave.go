package daemon

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/runner"
	"github.com/holdfast-ha/holdfast/crm/internal/node/fenceloop"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/membership/identity"
	"github.com/holdfast-ha/holdfast/policy"
)

// restarts reports whether this daemon is being restarted, as for an upgrade, and prepares for
// that. Resources keep running: the next daemon sends heartbeats before the node counts as
// lost, and adopts them.
func (d *Daemon) restarts() bool {
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Second)
	defer cancel()
	if !d.agents.systemd.Restarting(ctx) {
		return false
	}
	d.log.Info("the daemon is restarting: resources on this node keep running")
	d.handOver(ctx)
	return true
}

// handOver transfers leadership, so that the others need not wait for an election timeout.
func (d *Daemon) handOver(ctx context.Context) {
	if !d.member.View().Leading {
		return
	}
	if err := d.member.TransferLeadership(ctx); err != nil {
		d.log.Info("cannot transfer leadership to another node", "reason", err)
	}
}

// leave ends the commands that hold locks, since nobody will guard them, and drains this node.
// idle reports that nothing runs here any more.
func (d *Daemon) leave() (idle bool) {
	d.leaving.Store(true)
	unlocked := d.locks.EndAll()
	late := time.AfterFunc(d.runLimit(), func() { d.jobs.EndRuns("the daemon of " + d.name + " was stopped") })
	defer late.Stop()
	idle = d.drain() && unlocked
	if d.stoppedWithCluster() {
		d.endWithCluster(idle)
	}
	return idle
}

// runLimit is as much of a drain's time as leaves enough to end the runs.
func (d *Daemon) runLimit() time.Duration { return max(d.cfg.DrainLimit-2*runner.Grace, 0) }

// drain empties this node: it transfers leadership, asks the controller to move its resources,
// and waits until none runs. Without a majority, or after the limit, it stops what it can by
// itself; if a resource still runs, the others fence the node. idle reports that none does.
func (d *Daemon) drain() (idle bool) {
	ctx, cancel := context.WithTimeout(context.Background(), d.cfg.DrainLimit)
	defer cancel()
	d.standalone.leave()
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
		changed := d.machine.Changed()
		waits.tell(d)
		switch v := d.member.View(); {
		case v.Quorum:
			alone = time.Time{}
			if d.offTarget() == "" { // see [fenceloop.Loop.MayDrain]
				d.askToLeave(ctx)
			}
		case alone.IsZero():
			alone = time.Now()
		case time.Since(alone) >= fenceloop.IsolationLimit(v):
			d.log.Warn("cannot move resources without quorum: stopping them on this node")
			return d.stopAll(ctx)
		}
		select {
		case <-changed:
		case <-time.After(time.Second):
		case <-d.member.Done():
			return false
		case <-ctx.Done():
			d.log.Error("timed out draining this node: the other nodes will fence it if resources are still running")
			return false
		}
	}
	d.log.Info("drained", "took", time.Since(started).Round(time.Millisecond))
	if !d.stoppedWithCluster() {
		d.logKept()
		d.awaitOtherDrains(ctx)
		d.giveVoteBack(ctx)
	}
	return d.idle()
}

// awaitOtherDrains keeps a drained node's vote while others are still draining, as when a whole
// cluster is stopped. Without a majority they would stop their resources each by itself, and stay
// members that are fenced if they come back late.
func (d *Daemon) awaitOtherDrains(ctx context.Context) {
	for told := false; ; told = true {
		changed := d.machine.Changed()
		if !d.member.View().Quorum || !drainsNeedVotes(d.machine.State()) {
			return
		}
		if !told {
			d.log.Info("other nodes are draining too, and need this node's vote until they have left")
		}
		select {
		case <-changed:
		case <-time.After(time.Second):
		case <-d.member.Done():
			return
		case <-ctx.Done():
			return
		}
	}
}

// drainsNeedVotes says whether a member is leaving, and those that stay are no majority.
func drainsNeedVotes(s *state.State) bool {
	leaving, staying := 0, 0
	for _, n := range s.Nodes {
		switch {
		case n.Phase != state.PhaseMember:
		case n.Leaving:
			leaving++
		default:
			staying++
		}
	}
	return leaving > 0 && 2*staying <= len(s.Nodes)
}

// logWaitEvery is how often a leaving node logs what it is waiting for.
const logWaitEvery = 5 * time.Second

// waiting logs what a leaving node is still waiting for.
type waiting struct {
	since time.Time // the last message, or the start of the wait
	last  string
}

func (w *waiting) tell(d *Daemon) {
	if time.Since(w.since) < logWaitEvery {
		return
	}
	w.since = time.Now()
	decision, err := control.Decide(d.machine.State(), w.since, d.name, true)
	if err != nil {
		return
	}
	remaining := decision.Remaining(d.name)
	for _, duty := range d.State().Jobs.On(d.name) {
		remaining = append(remaining, "job "+duty.Job.Name)
	}
	if text := strings.Join(remaining, "; "); text != "" && text != w.last {
		w.last = text
		d.log.Warn("this node will leave after these resources have stopped: "+text, "limit", d.cfg.DrainLimit)
	}
}

// logKept logs the resources that stay running because this node could not stop them or was
// not allowed to.
func (d *Daemon) logKept() {
	n := d.machine.State().Nodes[d.name]
	if n == nil || len(n.Kept) == 0 {
		return
	}
	d.log.Warn("left without stopping " + keptNames(n) + ": these resources cannot start elsewhere until this node returns or is fenced")
}

func keptNames(n *state.Node) string {
	return strings.Join(lists.Map(n.Kept, func(k state.Kept) string { return k.Resource }), ", ")
}

// giveBackLimit is how long a daemon tries to give its vote back.
const giveBackLimit = 5 * time.Second

// giveVoteBack lets the other one of two nodes go on alone.
func (d *Daemon) giveVoteBack(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, giveBackLimit)
	defer cancel()
	if err := d.member.SuspendVote(ctx); err != nil {
		d.log.Warn("this node could not give up its quorum vote before leaving: the other node may fence this node to regain quorum", "error", err)
	}
}

// idle reports whether this node left cleanly. A fenced node may still run resources that the
// others consider stopped.
func (d *Daemon) idle() bool {
	n := d.machine.State().Nodes[d.name]
	return n == nil || n.Phase == state.PhaseDown && !n.Fenced
}

// askToLeave proposes to leave, unless the state already records that. Proposing it at every
// change would cause another change. It waits for this daemon's join, which would undo it.
func (d *Daemon) askToLeave(ctx context.Context) {
	if n := d.machine.State().Nodes[d.name]; n == nil || n.Leaving || !d.joined() {
		return
	}
	wait, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	out, err := d.Propose(wait, state.Command{By: d.name, Leave: &state.Leave{Node: d.name, Reason: "the daemon is stopped"}})
	if err == nil && out.Refused != nil {
		err = out.Refused
	}
	if err != nil {
		d.log.Debug("the request to leave the cluster failed", "error", err)
	}
}

func (d *Daemon) left() bool {
	n := d.machine.State().Nodes[d.name]
	return n == nil || n.Phase == state.PhaseDown
}

// stopAll stops all local resources in order, as if this node were alone and in standby. It
// reports whether the watchdog may be stopped. With watchdog-only fencing the others will
// consider this node off, so not even unmanaged resources may still run.
func (d *Daemon) stopAll(ctx context.Context) bool {
	why := "the daemon of " + d.name + " was stopped"
	d.jobs.EndRuns(why)
	stops := control.NewLocalStops(d.machine.State(), d.name, true)
	stops.IncludeUnprobed(d.exec.MayRun(), time.Now())
	if err := d.endAll(ctx, stops); err != nil {
		d.log.Error("resources may still run here", "error", err)
		return false
	}
	s := stops.State()
	idle := control.Idle(s, time.Now(), d.name, selfFencingOf(s, d.name, d.hasWitness()).promised)
	if names, _ := LeftRunning(d.cfg.RunDir); !idle && len(names) > 0 {
		d.log.Error("these resources failed to stop, or the cluster was not allowed to stop them: " + strings.Join(names, ", "))
	}
	return d.jobs.Runs.EndAll(ctx, why) && idle
}

// forgetCluster sets this node's files aside after it was removed from the cluster. They are
// kept for diagnosis.
func (d *Daemon) forgetCluster() error {
	d.log.Warn("this node was removed from the cluster")
	return errors.Join(rememberFormer(d.cfg.StateDir, d.member.View()), setAside(d.cfg.StateDir), identity.Remove(d.cfg.StateDir))
}

// endAll runs the actions of stops until none is left, independent ones concurrently.
func (d *Daemon) endAll(ctx context.Context, stops *control.LocalStops) error {
	type ended struct {
		action policy.Action
		result agents.Result
	}
	results := make(chan ended)
	for {
		var actions []policy.Action
		err := ctx.Err()
		if err == nil {
			actions, err = stops.Next(time.Now())
		}
		if !stops.Busy() {
			return err
		}
		for _, a := range actions {
			go func() { results <- ended{a, d.exec.End(ctx, a)} }()
		}
		e := <-results
		d.logEnded(e.action, e.result)
		stops.Ended(e.action, e.result.Status == agents.Done && e.result.Code == agents.OK, time.Now())
	}
}

// logEnded logs an action that this node took without a majority.
func (d *Daemon) logEnded(a policy.Action, result agents.Result) {
	log := d.log.Info
	if result.Status != agents.Done || result.Code != agents.OK {
		log = d.log.Warn
	}
	log("stopped or demoted a resource after losing quorum", "resource", a.Resource, "action", strings.TrimSpace(a.Task+" "+a.Detail), "result", result.String())
}
