package mariadb

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/mysqlconn"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/datagate"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// start makes a replica run. Where its data has to be copied first, or another node takes over,
// the instance counts as started while that goes on.
func (a *Agent) start(ctx context.Context, op operation) error {
	if a.cfg.Cluster == nil {
		return errors.New("this operation needs a running daemon")
	}
	a.tellData(ctx, op)
	if pid, err := a.look(op.s); err != nil || pid == 0 {
		if err := a.validate(ctx, op); replicated.Refused(err) {
			return err
		}
	}
	op.hold.latest.Store(&op.s)
	remark := a.rolledForward(op)
	if remark != "" {
		op.log.Warn(remark)
	}
	j := a.begin(op)
	select {
	case <-j.Done():
		if j.Err() != nil {
			return j.Err()
		}
		return cmp.Or(a.tell(ctx, op, !op.hold.lockedOut()), replicated.Remarks(remark))
	case <-ctx.Done():
		return fmt.Errorf("the server is not ready: %s; startup continues in the background", j.Doing())
	case <-j.Long():
		return replicated.Remarks(remark, j.Doing())
	}
}

// tell lets the cluster know how much a replica wants to be promoted, and whether clients can
// read here.
func (a *Agent) tell(ctx context.Context, op operation, serves bool) error {
	rec, err := a.record(op.s)
	if err != nil {
		return err
	}
	score := ""
	if serves = serves && hasData(op.s.data); serves {
		score = a.merit(rec, op)
	}
	// Before the first promotion it is not known which node has the right data.
	return errors.Join(a.instance(op).Score(ctx, score), a.instance(op).Serves(ctx, serves && rec.Primary != "" && a.instance(op).Closed() == "" && op.hold.view.backlog.String() == ""))
}

// stop ends the server and any job on its data. Only then does it tell the other nodes, because until then the server
// could still confirm commits.
func (a *Agent) stop(ctx context.Context, op operation) error {
	op.hold.jobs.Drop()
	pid, _ := a.look(op.s) // end reports the same error
	grace := a.instance(op).StopGrace(op.Timeout)
	if op.hold.hung.Swap(false) {
		grace = 0
	}
	killed, err := a.shutDown(ctx, op.s, grace)
	if err != nil {
		return err
	}
	if pid != 0 {
		if err := noteStopped(op.s); err != nil {
			op.log.Info("the agent will not be able to detect whether a server is started manually on this data directory", "error", err)
		}
	}
	if a.cfg.Cluster != nil {
		if err := errors.Join(a.instance(op).Score(ctx, ""), a.instance(op).Serves(ctx, false), a.instance(op).NotDetached(ctx), a.ended(ctx, op), a.tellRestored(ctx, op, false), a.instance(op).Gate(ctx, datagate.Comparison{}), a.instance(op).TellUnreached(ctx, nil)); err != nil {
			op.log.Info("cannot report to the cluster that the server has stopped", "error", err) // that makes them careful, and no more
		}
	}
	return a.tellKilled(op, killed, grace)
}

// tellKilled is the remark of an operation that had to kill the server, or nil.
func (a *Agent) tellKilled(op operation, killed bool, grace time.Duration) error {
	if !killed {
		return nil
	}
	op.log.Warn("the server did not shut down in time and was killed", "after", grace)
	return replicated.Killed(grace, a.serverLog(op).Path, op.s.data)
}

// ended tells the others that this node's server can not confirm commits any more.
func (a *Agent) ended(ctx context.Context, op operation) error {
	return replicated.Mention(ctx, a.cfg.Cluster, op.Node, op.s.name+"-server", "")
}

// monitor tells the role.
func (a *Agent) monitor(ctx context.Context, op operation) error {
	a.tellData(ctx, op) // a probe also reaches the nodes that start no instance
	op.takeOverPassword()
	if j := op.hold.jobs.Current(); j != nil {
		if !j.Ended() {
			return replicated.Says(agents.Degraded, "%s", j.Doing())
		}
		if j.Err() != nil {
			return j.Err()
		}
	}
	pid, err := a.look(op.s)
	if err != nil {
		return err
	}
	if pid == 0 {
		return replicated.NoServer(op.Request, op.s.family)
	}
	var c session
	if hung := op.hold.hung.Connect(ctx, op.Timeout, func(ctx context.Context) error { c, err = a.local(ctx, op.s); return err }); hung != nil {
		return hung
	}
	if rootRefused(err) {
		return a.withoutRoot(ctx, op, err)
	}
	if crowded(err) {
		return a.whileCrowded(ctx, op, err)
	}
	if err != nil {
		return fmt.Errorf("server %d accepts no connections: %s", pid, inWords(err))
	}
	defer c.close()
	if why := a.gutted(op.s); why != "" {
		return a.monitorGutted(ctx, op, c, why)
	}
	replica, err := c.replica(ctx)
	switch {
	case err != nil:
		return fmt.Errorf("server %d does not answer: %w", pid, err)
	}
	if role := op.Meta["role"]; replica && op.Interval > 0 && (role == "Promoted" || role == "Master") {
		return replicated.Says(agents.OK, "the primary was made read-only, for example by SET GLOBAL read_only, so it is treated as a replica")
	}
	full, trial := replicated.NoRoom(op.s.data), func() string { return a.tryCommit(ctx, op, c) }
	if full != "" && !replica { // further questions may wait behind a commit that waits for room
		return a.instance(op).Commits(ctx, "", nil, trial)
	}
	flaw := a.examine(ctx, op, c, !replica)
	others, byHand := cmp.Or(op.hold.view.others.Lasts(), a.blocked(op)), cmp.Or(unlogged(op.s), op.hold.view.standing().surplus(), c.notUpgraded(ctx, op.s))
	if !replica {
		if err := a.instance(op).Commits(ctx, a.stalled(ctx, op, c), nil, trial); err != nil {
			return err
		}
		switch behind := op.hold.view.behind.Lasts(); {
		case flaw != "":
			return a.instance(op).Flawed(agents.DegradedMaster, flaw)
		case behind != "":
			return replicated.Says(agents.DegradedMaster, "%s", behind)
		case others != "":
			return replicated.Says(agents.DegradedMaster, "a failover may not be possible: %s", others)
		case byHand != "":
			return replicated.Says(agents.DegradedMaster, "%s", byHand)
		}
		if why := cmp.Or(c.idleEvents(ctx, op.s), op.hold.view.trial.Late.String()); why != "" {
			return replicated.Says(agents.DegradedMaster, "%s", why)
		}
		return replicated.Says(agents.RunningMaster, "")
	}
	_ = a.instance(op).Stalled(ctx, "")
	if why := op.hold.view.astray(); why != "" {
		switch {
		case !op.hold.view.needsCopy():
			return replicated.Says(agents.Degraded, "%s", why)
		case restored(op.s):
			return replicated.Says(agents.Degraded, "this server cannot replicate from the primary; %s", a.irreplaceable(op))
		case op.s.returns == Manual: // another start would change nothing
			return replicated.Says(agents.Degraded, "%s; %s, or set return = %q", why, a.instance(op).HowToCopy(), Copy)
		case !op.hold.view.standing().mayCopy: // the next comparison decides
			return replicated.Says(agents.Degraded, "%s", why)
		}
		return errors.New(why) // the next start makes a copy
	}
	_, halted := a.observe(ctx, op, c)
	switch behind, locked, stalled := op.hold.view.behind.Lasts(), op.hold.view.locked.Lasts(), cmp.Or(halted, op.hold.view.backlog.String()); {
	case full != "":
		return replicated.Says(agents.Degraded, "%s: this replica cannot keep up with the primary", full)
	case flaw != "":
		return a.instance(op).Flawed(agents.Degraded, flaw)
	case locked != "":
		return replicated.Says(agents.Degraded, "%s", locked)
	case behind != "":
		return replicated.Says(agents.Degraded, "this replica is not replicating: %s", behind)
	case stalled != "":
		return replicated.Says(agents.Degraded, "%s", stalled)
	case others != "":
		return replicated.Says(agents.Degraded, "a failover may not be possible: %s", others)
	case byHand != "":
		return replicated.Says(agents.Degraded, "%s", byHand)
	}
	return nil
}

// stalled is why a primary with room on its disk takes no writes at all, or "".
func (a *Agent) stalled(ctx context.Context, op operation, c session) string {
	c.noteAlone(ctx, op)
	if why := op.hold.view.alone.Lasts(); why != "" {
		return why
	}
	listens, _ := c.value(ctx, "SELECT @@GLOBAL.bind_address") // "" is everywhere
	if why := a.instance(op).NotServing(cmp.Or(listens, "*"), "*", listenEverywhere); why != "" {
		return why
	}
	limited, cancel := context.WithTimeout(ctx, replicated.WriteWithin)
	defer cancel()
	if err := mysqlconn.TryWrite(limited, c.db); err != nil && ctx.Err() == nil {
		return "the server does not accept writes: " + err.Error()
	}
	return ""
}

// noteAlone checks whether a primary's commits wait without a replica.
func (c session) noteAlone(ctx context.Context, op operation) {
	op.hold.view.alone.Note(op.s.replication == Strict && !c.hasReplica(ctx))
}

// hasReplica says whether a replica confirms the primary's commits.
func (c session) hasReplica(ctx context.Context) bool {
	status, err := c.semiSync(ctx)
	return err == nil && status["clients"] != "0"
}

// reload takes over changed parameters. The watch goes by them from now on.
func (a *Agent) reload(_ context.Context, op operation) error {
	op.hold.latest.Store(&op.s)
	return nil
}

// takeOverPassword gives the watch and a waiting copy the current password. That is usually a node's secret, which
// changes without an operation.
func (op operation) takeOverPassword() {
	last := op.hold.latest.Load()
	if last == nil || op.s.replPass == "" || op.s.replPass == last.replPass {
		return
	}
	s := *last
	s.replPass = op.s.replPass
	op.hold.latest.CompareAndSwap(last, &s)
}

// demote turns a primary into a replica. It disconnects the clients, and lets the replicas catch up first.
func (a *Agent) demote(ctx context.Context, op operation) error {
	pid, err := a.look(op.s)
	if err != nil || pid == 0 {
		return err // it is no primary any more, and the watch has told that it ended
	}
	if op.hold.hung.Load() { // the watch may hold the lock while it waits for the server
		return a.stop(ctx, op)
	}
	op.hold.mu.Lock()
	defer op.hold.mu.Unlock()
	defer a.instance(op).Resign(ctx)
	c, err := a.localOrEnd(ctx, op)
	if c == nil {
		return err
	}
	defer c.close()
	if replica, err := c.replica(ctx); err != nil || replica {
		return err
	}
	if err := c.stopEvents(ctx); err != nil { // those that have begun end with the clients
		return err
	}
	if err := c.sendAway(ctx); err != nil { // a commit that waits for a replica would hold up the next step
		return err
	}
	if err := c.exec(ctx, "SET GLOBAL read_only=ON"); err != nil {
		return err
	}
	if err := c.sendAway(ctx); err != nil {
		return err
	}
	if rec, err := a.record(op.s); err == nil && rec.Primary == op.Node { // a server that was promoted by hand has nothing to hand over
		a.handOver(ctx, op, *c)
		if err := c.dropStalePosition(ctx); err != nil {
			op.log.Info("this server may need a new copy of the data before it can replicate from the next primary", "error", err)
		}
		if err := a.recordEnd(ctx, op, *c); err != nil {
			op.log.Info("cannot report the final binary log position to the cluster", "error", err)
		}
	}
	return a.stopWaiting(ctx, op, *c, pid)
}

// localOrEnd connects for a demotion. A server that takes no connection can not be made a replica, so it is stopped and
// no session is returned. An unresponsive one is unlikely to shut down, and is soon killed.
func (a *Agent) localOrEnd(ctx context.Context, op operation) (*session, error) {
	brief := min(op.Timeout/4, 10*time.Second)
	short, cancel := context.WithTimeout(ctx, brief)
	defer cancel()
	c, err := a.local(short, op.s)
	if err == nil {
		return &c, nil
	}
	grace := op.Timeout / 2
	if short.Err() != nil {
		grace = brief
	}
	killed, err := a.shutDown(ctx, op.s, grace)
	if err != nil {
		return nil, err
	}
	return nil, a.tellKilled(op, killed, grace)
}

// sendAway ends the connections of clients.
func (c session) sendAway(ctx context.Context) error {
	rows, err := c.db.QueryContext(ctx, "SELECT ID FROM information_schema.PROCESSLIST WHERE COMMAND NOT LIKE 'Binlog Dump%' AND COMMAND NOT LIKE 'Slave%' AND COMMAND <> 'Daemon' AND USER <> 'system user' AND ID <> CONNECTION_ID()")
	if err != nil {
		return err
	}
	var ids []int64
	for rows.Next() {
		var id int64
		if err := rows.Scan(&id); err != nil {
			rows.Close()
			return err
		}
		ids = append(ids, id)
	}
	if err := errors.Join(rows.Err(), rows.Close()); err != nil {
		return err
	}
	for _, id := range ids {
		_ = c.exec(ctx, fmt.Sprintf("KILL HARD CONNECTION %d", id)) // it may have gone by itself
	}
	return nil
}

// handOver waits a limited time until the replicas have all of the primary's transactions, so that it can follow any of
// them.
func (a *Agent) handOver(ctx context.Context, op operation, c session) {
	short, cancel := context.WithTimeout(ctx, min(op.Timeout/4, 5*time.Second))
	defer cancel()
	for short.Err() == nil {
		more, err := a.lead(short, op, c)
		if err == nil && !more {
			rec, err := a.record(op.s)
			if err == nil && rec.Whole && a.caught(short, op, c, rec, true) {
				return
			}
		}
		_ = sleep.For(short, 20*time.Millisecond)
	}
	op.log.Info("no replica has received all transactions from this primary")
}
