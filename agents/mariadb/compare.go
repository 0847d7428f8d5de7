package mariadb

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-ha/holdfast/agents/internal/mysqlconn"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/datagate"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// A replica's data is compared with the primary's before it connects, every few seconds, and before a copy replaces it.
//
// Invariant: a server with writes that the primary lacks neither replicates nor has a promotion score. A replica that
// lacks unlogged writes of the primary has no promotion score.

// standing is the result of a comparison. The zero value has found no difference.
type standing struct {
	datagate.Comparison
	tables        tableDifference
	rows          mysqlconn.Difference
	unlogged      string // describes a term that only the source has, and that stands for unlogged writes
	term          string // the source's current term
	grew, mayCopy bool   // clients have added to the extra writes; the gate has opened for a copy that is needed
	why           string // describes the extra writes
}

// lacks describes the unlogged writes that only the primary has, or is "".
func (s standing) lacks() string {
	switch {
	case s.tables.missing != "":
		return fmt.Sprintf("this replica cannot take over, because it lacks the table %s, which is on %s but not in its binary log", s.tables.missing, s.Source)
	case s.rows.Lacks:
		return s.rows.Warning()
	case s.unlogged != "":
		return fmt.Sprintf("this replica cannot take over, because it may lack %s on %s", s.unlogged, s.Source)
	}
	return ""
}

// surplus is the warning about a table that only this replica has or whose rows differ, or "".
func (s standing) surplus() string {
	if s.tables.surplus == "" {
		return s.rows.Warning()
	}
	return fmt.Sprintf("only this node has the table %s: dump it and load it on %s, or drop it here with sql_log_bin=0", s.tables.surplus, s.Source)
}

// errNotWritable means that the recorded primary has been demoted, or has not finished its promotion.
var errNotWritable = errors.New("the server does not accept writes")

// compare reads this node's data and then the primary's. Without thorough it skips the tables, and permits no copy.
func (a *Agent) compare(ctx context.Context, op operation, c session, n Node, thorough bool) (standing, error) {
	last := op.hold.view.standing()
	source, err := op.s.remote(ctx, n)
	if err != nil {
		return last, err
	}
	defer source.close()
	if replica, err := source.replica(ctx); err != nil || replica {
		return last, cmp.Or(err, errNotWritable)
	}
	err1 := c.recordManualRun(ctx, op.s)
	own, err2 := c.lineage(ctx)
	theirs, err3 := source.lineage(ctx)
	if err := cmp.Or(err1, err2, err3); err != nil {
		return last, err
	}
	now := standing{Comparison: own.compare(theirs, n.Name), tables: last.tables, rows: last.rows, unlogged: own.mayLack(theirs), term: theirs.current().id}
	if now.Extra == manualWrites {
		now.Extra += "; if there were none, remove " + unloggedFile(op.s)
	}
	now.grew = now.Extra != "" && (last.grew || last.Tail && last.Position != now.Position)
	now.Tail = now.Tail && !now.grew
	if !thorough {
		return now, nil
	}
	if now.tables, err = compareTables(ctx, c, source, last.tables); err != nil {
		return last, err
	}
	broken, expired := op.hold.view.fault()
	if !now.Opens() || !now.Tail && !broken && now.lacks() == "" {
		return now, nil
	}
	// A server that has stopped replicating cannot tell whether the primary has dropped a table or never had it.
	// After an absence that outlasted the binary logs the former is likely, and the old data is only kept.
	only := now.tables.surplus
	if now.Tail || broken && !expired {
		only = cmp.Or(only, now.tables.suspect)
	}
	if only != "" {
		now.Extra, now.Tail = "the table "+only, false
	}
	now.mayCopy = now.Opens()
	return now, nil
}

// settle passes a comparison to the gate, and acts on the result. The caller holds the lock, or is the start job.
func (a *Agent) settle(ctx context.Context, op operation, now standing) {
	seen := &op.hold.view
	last := seen.standing()
	switch held := a.instance(op).Gate(ctx, now.Comparison); {
	case now.Extra == "":
	case now.Extra == last.Extra && now.Tail == last.Tail && now.Source == last.Source: // the source's position changes with every commit
		now.why = last.why
	case now.Tail:
		now.why = fmt.Sprintf("a failover has left unconfirmed transactions on this server (%s), so it needs a new copy", now.Extra)
	default:
		now.why = held.Error()
	}
	seen.compared.Store(&now)
	if _, expired := seen.fault(); now.Extra == "" && (last.Extra != "" || expired && now.term != last.term) {
		seen.stray(a.partial(op), false) // the primary may now accept this replica
		op.hold.reconnect = true
	}
	if why := seen.astray(); why != "" && (now.why != last.why || now.lacks() != last.lacks() || now.mayCopy != last.mayCopy) {
		seen.announce(why)
	}
}

// dropStanding forgets the last comparison, because there is no other primary, or the data has been replaced.
func (a *Agent) dropStanding(ctx context.Context, op operation) error {
	op.hold.view.compared.Store(nil)
	return a.instance(op).Gate(ctx, datagate.Comparison{})
}

// admit compares a replica that is about to connect. A primary accepts writes a moment after the record names it.
func (a *Agent) admit(ctx context.Context, op operation, c session, n Node) error {
	brief, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	for began := time.Now(); ; {
		now, err := a.compare(brief, op, c, n, false)
		if err == nil {
			a.settle(ctx, op, now)
			return nil
		}
		if !errors.Is(err, errNotWritable) || time.Since(began) > beatEvery || sleep.For(brief, 5*time.Millisecond) != nil {
			return primaryError{n.Name, err}
		}
	}
}

// keepComparing starts a replica's next comparison when it is due. An unreachable primary must not hold up the watch.
func (a *Agent) keepComparing(op operation) {
	if op.hold.justRefused() || replicated.NoRoom(op.s.data) != "" || !op.hold.comparing.TryLock() {
		return
	}
	go func() {
		defer unlockAfterPause(&op.hold.comparing)
		if err := a.compareAgain(op); err != nil {
			op.log.Debug("cannot compare the data with the primary's", "error", err)
		}
	}()
}

func (a *Agent) compareAgain(op operation) error {
	limit := 10 * time.Second
	if op.hold.view.standing().Extra != "" { // the replica is out of service, and its binary log may take long to read
		limit = time.Minute
	}
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	launch := op.hold.started.Load()
	rec, err := a.record(op.s)
	n, known := replicated.Find(a.cfg.Cluster, rec.Primary)
	if err != nil || !known || !n.Online || n.Name == op.Node {
		return err
	}
	c, err := a.local(ctx, op.s)
	if err != nil {
		return err
	}
	defer c.close()
	if id, err := c.system(ctx); err != nil || id != rec.System {
		return err
	}
	now, err := a.compare(ctx, op, c, n, true)
	if err == nil && now.Extra != "" && op.hold.view.standing().Extra == "" { // a term is in the binary log just before its row is visible
		_ = sleep.For(ctx, 100*time.Millisecond)
		now, err = a.compare(ctx, op, c, n, true)
	}
	if err != nil {
		return err
	}
	if now.Extra == "" {
		now.rows = op.sampleRows(ctx, c, n, fmt.Sprint(launch, n.Name, now.term))
	}
	errant := a.harmlessErrants(ctx, op, c, n, now)

	op.hold.mu.Lock()
	defer op.hold.mu.Unlock()
	ctx, cancel = context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	if latest, err := a.record(op.s); err != nil || latest.Primary != rec.Primary || launch != op.hold.started.Load() {
		return err
	}
	if errant != "" {
		if err = a.dropErrants(ctx, op, errant); err == nil {
			now.Comparison, now.mayCopy = datagate.Comparison{Source: n.Name}, false
		}
	}
	a.settle(ctx, op, now)
	return err
}
