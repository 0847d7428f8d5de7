package mariadb

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/mysqlconn"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// promote makes a primary of the replica. The server takes no writes until the cluster's
// log names it as the primary. If the node dies before that, the record still tells the
// truth.
func (a *Agent) promote(ctx context.Context, op operation) error {
	if a.cfg.Cluster == nil {
		return errors.New("this operation needs a running daemon")
	}
	if j := op.hold.jobs.Current(); j != nil {
		if err := j.Await(ctx); err != nil {
			return err
		}
	}
	pid, err := a.look(op.s)
	if err != nil {
		return err
	}
	if pid == 0 {
		return replicated.Says(agents.NotRunning, "the server is not running")
	}
	op.hold.mu.Lock()
	defer op.hold.mu.Unlock()
	c, err := a.local(ctx, op.s)
	if rootRefused(err) {
		return errors.New(rootRemedy(err, true))
	}
	if err != nil {
		return err
	}
	defer c.close()
	if replica, err := c.replica(ctx); err != nil || !replica {
		return err
	}
	rec, err := a.record(op.s)
	if err != nil {
		return err
	}
	defer a.releaseMeanwhile(ctx, op)()
	fresh := Record{Primary: op.Node, With: a.instance(op).Runs(), Data: identity(op.s)}
	if fresh.Whole, err = a.qualify(ctx, op, c, rec, fresh.With); err != nil {
		_ = a.instance(op).Score(ctx, "")
		return err
	}
	if fresh.System, err = c.identify(ctx); err != nil {
		return err
	}
	if rec.Primary == "" {
		if err := errors.Join(c.makeAccount(ctx, op.s, a.instance(op).IsChosen()), c.anchorPosition(ctx)); err != nil {
			return err
		}
	}
	if err := a.write(ctx, op.s, fresh); err != nil {
		return err
	}
	if rec.Primary == op.Node {
		rec.Primary = ""
	}
	// An interrupted promotion may have left commits waiting for a replica. A filter would keep the term from the replicas.
	if a.unloggedSchemas(ctx, op, c) == "" {
		if err := cmp.Or(c.semiSyncOff(ctx, pid), c.recordMissedImport(ctx)); err != nil {
			return err
		}
		if err := cmp.Or(c.recordManualRun(ctx, op.s), c.beginTerm(ctx, promoted, rec.Primary)); err != nil {
			return err
		}
	}
	if op.hold.counters, err = c.counters(ctx); err != nil {
		return err
	}
	// From a client's first commit on, each one waits for a replica.
	if err := c.exec(ctx, "SET GLOBAL rpl_semi_sync_master_timeout="+never, "SET GLOBAL rpl_semi_sync_master_enabled=ON", "SET GLOBAL read_only=OFF"); err != nil {
		return err
	}
	if err := c.startEvents(ctx, op.s); err != nil {
		op.log.Warn("cannot start the event scheduler", "error", err) // a monitor names the events
	}
	op.hold.view.gaveWay.Store(nil)
	op.hold.view.alone.Note(false)
	op.hold.view.behind.Is("")
	op.hold.view.locked.Is("")
	op.hold.view.backlog.Forget()
	a.markMember(ctx, op, c)
	a.accept(ctx, op)
	return errors.Join(a.dropStanding(ctx, op), a.instance(op).Score(ctx, replicated.PrimaryScore), a.instance(op).Serves(ctx, true))
}

// identify gives the database its identifier, if it has none.
func (c session) identify(ctx context.Context) (string, error) {
	id, err := c.system(ctx)
	if err != nil || id != "" {
		return id, err
	}
	fresh := make([]byte, 12)
	if _, err := rand.Read(fresh); err != nil {
		return "", err
	}
	id = hex.EncodeToString(fresh)
	return id, c.exec(ctx, "CREATE TABLE IF NOT EXISTS "+marker+" (id VARCHAR(64) PRIMARY KEY) ENGINE=InnoDB COMMENT='the identifier of this replicated database'", "INSERT INTO "+marker+" VALUES ("+mysqlconn.Literal(id)+")")
}

// other is another node's server.
type other struct {
	Node
	peer
	run string
}

// qualify makes sure that this replica may become primary, and has every confirmed commit. whole reports whether one of
// the other replicas for the new record has them too.
func (a *Agent) qualify(ctx context.Context, op operation, c session, rec Record, with []string) (whole bool, err error) {
	if _, err := c.noteApplied(ctx, op); err != nil {
		return false, err
	}
	asked, must, err := a.witnesses(op, rec)
	if err != nil {
		return false, err
	}
	if a.stillPrimary(ctx, op, rec.Primary) {
		return false, fmt.Errorf("the server on %s is still a primary", rec.Primary)
	}
	status, err := c.row(ctx, "SHOW SLAVE STATUS")
	if err != nil {
		return false, err
	}
	if err := c.apply(ctx, status); err != nil {
		return false, err
	}
	target, err := c.position(ctx)
	if err != nil {
		return false, err
	}
	stopped := a.stopReceiving(ctx, op)
	if err := c.reach(ctx, target); err != nil { // what was received has to be applied
		return false, err
	}
	var all []other
	for {
		if all, err = a.askAll(ctx, op, c, rec, asked); err == nil || !must {
			break
		}
		if refused(err) || sleep.For(ctx, 50*time.Millisecond) != nil { // a refused account does not pass by itself
			return false, err
		}
	}
	if rec.Primary == "" && err != nil && a.instance(op).Chosen(op.s.first) == "" {
		return false, fmt.Errorf("cannot choose the first primary, because only one node may have data: %w; choose one with 'crm db promote NODE --accept-loss'", err)
	}
	if all, err = c.sameLineage(ctx, all, must); err != nil {
		return false, err
	}
	best := other{peer: peer{at: target}}
	for _, o := range all {
		if !best.at.Covers(o.at) {
			best = o
		}
	}
	if best.Name != "" {
		op.log.Info("another replica is ahead; catching up with it before promotion", "node", best.Name)
		if err := op.s.awaitApplied(ctx, best); err != nil {
			return false, fmt.Errorf("%s has received more transactions than this replica, but has not applied them: %w", best.Name, err)
		}
		<-stopped
		if err := a.fetch(ctx, op, c, best); err != nil {
			if ctx.Err() == nil && best.at.Covers(target) {
				a.giveWay(ctx, op, rec, best)
			}
			return false, fmt.Errorf("%s has more transactions than this replica: %w", best.Name, err)
		}
	}
	return slices.ContainsFunc(all, func(o other) bool { return slices.Contains(with, o.run) && o.at.Covers(best.at) }), nil
}

// sameLineage removes the servers whose positions cannot be compared with this one's; they meet the gate later. If must is
// set, they may have confirmed commits, and only transactions that originate on them may be missing here.
func (c session) sameLineage(ctx context.Context, all []other, must bool) ([]other, error) {
	own, err := c.lineage(ctx)
	if err != nil {
		return nil, err
	}
	if !must {
		return slices.DeleteFunc(all, func(o other) bool { return own.forks(o.history) }), nil
	}
	for _, o := range all {
		if extra, _ := o.history.beyond(own); own.forks(o.history) && !extra.allBy(o.history.server) {
			return nil, fmt.Errorf("this replica (at %s) and %s (at %s) each have transactions that the other lacks", own.last, o.Name, o.history.last)
		}
	}
	return all, nil
}

// gtidWait is the statement with which a promotion waits on another replica. That replica recognizes it by this text.
const gtidWait = "SELECT MASTER_GTID_WAIT("

// awaitApplied waits until another replica has applied what it has received. A replica serves only applied transactions,
// and refuses a server that is ahead of its binary log.
func (s *settings) awaitApplied(ctx context.Context, o other) error {
	c, err := s.remote(ctx, o.Node)
	if err != nil {
		return err
	}
	defer c.close()
	return c.reachBy(ctx, o.at, func(status map[string]string) error {
		if _, err := c.value(ctx, gtidWait+mysqlconn.Literal(status["Gtid_IO_Pos"])+", 1)"); err != nil {
			return err
		}
		return sleep.For(ctx, time.Millisecond)
	})
}

// stillPrimary says whether the server of another node answers and takes writes. The cluster demotes or
// fences it before a promotion; this check keeps confirmed commits safe if it has not.
func (a *Agent) stillPrimary(ctx context.Context, op operation, node string) bool {
	n, known := replicated.Find(a.cfg.Cluster, node)
	if !known || !slices.ContainsFunc(a.instance(op).Runs(), func(r string) bool { return replicated.NodeOf(r) == node }) {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	p, err := op.s.ask(ctx, n)
	return err == nil && !p.replica
}

// witnesses are the servers that hold the confirmed commits. must reports whether all of them have to answer; the last
// primary needs none, since it has every commit.
func (a *Agent) witnesses(op operation, rec Record) (runs []string, must bool, err error) {
	own, found := a.instance(op).RunOn(op.Node), op.hold.view.standing()
	if why := a.void(rec, op); why != "" {
		return nil, false, errors.New(why)
	}
	switch {
	case rec.Primary == "" && a.notFirst(op) != "":
		return nil, false, errors.New(a.notFirst(op))
	case rec.Primary == "" || rec.Primary == op.Node:
		return a.instance(op).Runs(), false, nil
	case cmp.Or(found.why, found.lacks()) != "":
		return nil, false, errors.New(op.hold.view.astray())
	case !rec.Whole:
		return nil, false, fmt.Errorf("this replica may lack transactions committed on %s: only that node may become primary", rec.Primary)
	case !slices.Contains(rec.With, own):
		return nil, false, fmt.Errorf("this replica may lack committed transactions: it was offline while %s was the primary, or was restarted", rec.Primary)
	case !a.instance(op).Replaceable(replicated.Record(rec)):
		return nil, false, fmt.Errorf("a replica that may have the last commits of %s has stopped: %s", rec.Primary, strings.Join(rec.With, ", "))
	}
	return slices.DeleteFunc(slices.Clone(rec.With), func(r string) bool { return r == own }), true, nil
}

// silentError says that a node's server did not answer, and why.
type silentError struct {
	node  string
	cause error
}

func (e silentError) Error() string {
	return fmt.Sprintf("the server on %s does not report its position: %s", e.node, inWords(e.cause))
}

func (e silentError) Unwrap() error { return e.cause }

// askAll asks servers at the same time. The error is about one that did not answer, or has
// another database.
func (a *Agent) askAll(ctx context.Context, op operation, c session, rec Record, runs []string) ([]other, error) {
	system, err := c.system(ctx)
	if err != nil {
		return nil, err
	}
	short, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	type told struct {
		other
		err error
	}
	answers := make(chan told)
	for _, r := range runs {
		go func() {
			n, known := replicated.Find(a.cfg.Cluster, replicated.NodeOf(r))
			if !known {
				answers <- told{err: fmt.Errorf("%s is not a cluster member", replicated.NodeOf(r))}
				return
			}
			p, err := op.s.ask(short, n)
			switch {
			case err != nil:
				err = silentError{n.Name, err}
			case p.system != system || system == "":
				err = fmt.Errorf("%s and %s have different databases: choose the one to keep, for example with first = %q", op.Node, n.Name, op.Node)
			case !p.replica && rec.Primary != op.Node:
				err = fmt.Errorf("the server on %s is still a primary", n.Name)
			}
			answers <- told{other{n, p, r}, err}
		}()
	}
	var all []other
	for range runs {
		if t := <-answers; t.err != nil {
			err = errors.Join(err, t.err)
		} else {
			all = append(all, t.other)
		}
	}
	return all, err
}

// stopReceiving ends the connection to the last primary. If that node is down this takes a second or two, so nothing
// waits for it.
func (a *Agent) stopReceiving(ctx context.Context, op operation) <-chan struct{} {
	done := make(chan struct{})
	go func() {
		defer close(done)
		c, err := a.local(ctx, op.s)
		if err != nil {
			return
		}
		defer c.close()
		_ = c.exec(context.WithoutCancel(ctx), "STOP SLAVE IO_THREAD") // one that does not run is fine
	}()
	return done
}

// reach waits until a replica has applied all up to a position.
func (c session) reach(ctx context.Context, target position) error {
	return c.reachBy(ctx, target, func(map[string]string) error { return sleep.For(ctx, 5*time.Millisecond) })
}

// reachBy is reach with another way to wait, which gets SHOW SLAVE STATUS.
func (c session) reachBy(ctx context.Context, target position, wait func(status map[string]string) error) error {
	for {
		text, err := c.value(ctx, "SELECT @@GLOBAL.gtid_current_pos")
		if err != nil {
			return err
		}
		if at, err := parsePosition(text); err != nil || at.Covers(target) {
			return err
		}
		status, err := c.row(ctx, "SHOW SLAVE STATUS")
		if err != nil {
			return err
		}
		if status["Slave_SQL_Running"] != "Yes" {
			return fmt.Errorf("replication has stopped: %s", status["Last_SQL_Error"])
		}
		if err := wait(status); err != nil && ctx.Err() != nil {
			return fmt.Errorf("the received transactions are not applied yet: %w", err)
		} else if err != nil {
			return err
		}
	}
}

// following is how a replica connects. As in [mysqlconn.Open], it uses TLS if the primary has it. Only on request does it
// demand TLS and a certificate for the primary's address, as a server since 11.4 would by itself.
func (s *settings) following() string {
	verify := "0"
	if s.verifies {
		verify = "1"
	}
	return "MASTER_DELAY=0, MASTER_CONNECT_RETRY=1, MASTER_HEARTBEAT_PERIOD=1, MASTER_USE_GTID=slave_pos, MASTER_SSL=1, MASTER_SSL_VERIFY_SERVER_CERT=" + verify
}

// attach makes the server follow another one. That drops its relay log, so all that it received must be applied before.
// The old primary's coordinates are cleared first: they may be stale if the server was started by hand meanwhile.
func (a *Agent) attach(ctx context.Context, op operation, c session, n Node) error {
	op.hold.attached.Store(&op.s.replPass)
	err := c.exec(ctx, "STOP SLAVE", "RESET SLAVE ALL", "SET GLOBAL gtid_slave_pos=@@GLOBAL.gtid_current_pos", "SET GLOBAL rpl_semi_sync_slave_enabled=ON",
		"SET SESSION sql_log_off=1, slow_query_log=0", // these logs would have the password
		fmt.Sprintf("CHANGE MASTER TO MASTER_HOST=%s, MASTER_PORT=%s, MASTER_USER=%s, MASTER_PASSWORD=%s, %s",
			mysqlconn.Literal(n.Address), op.s.port, mysqlconn.Literal(op.s.replUser), mysqlconn.Literal(op.s.replPass), op.s.following()))
	if err == nil {
		err = c.dropFilters(ctx, op)
	}
	if err != nil {
		return err
	}
	return c.exec(ctx, "START SLAVE")
}
