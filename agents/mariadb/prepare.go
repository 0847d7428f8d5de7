package mariadb

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

type job = replicated.Job

// begin starts the job that brings the server up, or finds the one under way.
func (a *Agent) begin(op operation) *job {
	return op.hold.jobs.Begin(op.log, func(ctx context.Context, j *job) error { return a.bringUp(ctx, op, j) })
}

// bringUp makes the data fit and starts the server as a replica.
func (a *Agent) bringUp(ctx context.Context, op operation, j *job) error {
	_, err := a.look(op.s)
	switch _, runs := a.runningAt(op.s); {
	case err != nil:
		return err
	case runs && hasData(op.s.data):
		if err := a.awaitReady(ctx, op, nil); err != nil {
			return err
		}
		a.upgrade(ctx, op, j)
		return nil
	}
	// An earlier daemon may have been copying, or a server that died may have left processes.
	if err := a.end(ctx, op.s, 0); err != nil {
		return err
	}
	op.hold.view.applied.Store(nil)
	if err := a.awaitData(ctx, op, j); err != nil {
		return err
	}
	if err := replicated.PutBack(op.s.data); err != nil {
		return err
	}
	if err := a.instance(op).ObeyChoice(ctx, j, op.s.user); err != nil {
		return err
	}
	if err := a.instance(op).RebuildIfAsked(ctx, j, func() bool { _, err := a.primary(ctx, op); return err == nil }); err != nil {
		return err
	}
	if err := checkStopped(op.s); err != nil {
		return err
	}
	if !hasData(op.s.data) || op.hold.view.needsCopy() && op.s.returns == Copy && a.irreplaceable(op) == "" {
		if err := a.fill(ctx, op, j); err != nil {
			return err
		}
	}
	rec, err := a.succession(ctx, op, j)
	if err != nil {
		return err
	}
	// A crashed primary has unconfirmed transactions. If another node took over, it lacks them, so they are dropped. If this
	// node is still the last primary it must keep them, since some may have been confirmed. Before 10.6.19 and 10.11.9
	// rpl_semi_sync_slave_enabled decides that, and init_rpl_role in later versions.
	role, found := keepsCommits, standing{}
	if rec.Primary != "" && rec.Primary != op.Node {
		last := op.hold.view.standing()
		found = standing{tables: last.tables, rows: last.rows, unlogged: last.unlogged, grew: last.grew}
		found.Source = rec.Primary
		err := a.keepTruncated(ctx, op)
		if err == nil { // otherwise an earlier copy would be overwritten
			err = saveLogs(ctx, op.s.data)
		}
		if err == nil {
			role = []string{"--init-rpl-role=SLAVE", "--rpl-semi-sync-slave-enabled=ON"}
		} else {
			op.log.Warn("cannot save the binary log, so the server keeps any unconfirmed transactions", "error", errors.Join(err, a.keepTruncated(ctx, op)))
		}
	}
	op.hold.view.compared.Store(&found)
	j.Now(false, "the server is starting")
	if err := a.tellRestored(ctx, op, restored(op.s)); err != nil { // before the others know of the server
		return err
	}
	if err := a.register(ctx, op); err != nil {
		return err
	}
	op.hold.started.Add(1)
	op.hold.view.behind.Is("")
	op.hold.view.halted.Is("")
	op.hold.view.locked.Is("")
	op.hold.view.backlog.Forget()
	op.hold.view.stray(a.partial(op), false) // a person may have mended the data; if not, that shows again
	ended, err := a.launch(op.s, op.Node, role...)
	if err != nil {
		return err
	}
	if err := a.awaitReady(ctx, op, ended); err != nil {
		return err
	}
	if err := a.keepTruncated(ctx, op); err != nil {
		op.log.Warn("the copies of the truncated binary logs remain in the data directory", "files", savedPrefix+"*", "error", err)
	}
	a.upgrade(ctx, op, j)
	op.hold.view.Deaf.Set(ctx, a.deaf(ctx, op)) // before it gets readers or a score
	op.hold.view.Doomed.Set(ctx, "")
	return nil
}

// keepsCommits are the options with which a crash recovery commits all transactions in the binary log.
var keepsCommits = []string{"--init-rpl-role=MASTER", "--rpl-semi-sync-slave-enabled=OFF"}

// awaitData waits until no other server uses the data, such as one that a unit started at boot. An exiting process
// does not count as such a server, because the agent's own looks like that after a kill.
func (a *Agent) awaitData(ctx context.Context, op operation, j *job) error {
	for {
		who, ending := replicated.LockedBy(filepath.Join(op.s.data, sign))
		if who == "" {
			return nil
		}
		if !ending {
			if err := markUnlogged(op.s); err != nil {
				return err
			}
		}
		j.Now(!ending, "%s is in use by %s", op.s.data, who) // a start outwaits a killed process
		if err := sleep.For(ctx, 200*time.Millisecond); err != nil {
			return err
		}
	}
}

// register gives the next run of the server a name that no earlier one had, before it can
// confirm anything.
func (a *Agent) register(ctx context.Context, op operation) error {
	id := make([]byte, 6)
	if _, err := rand.Read(id); err != nil {
		return err
	}
	if err := a.cfg.Cluster.SetAttribute(ctx, op.Node, op.s.name+"-server", hex.EncodeToString(id)); err != nil {
		return fmt.Errorf("cannot report the server's state to the cluster: %w", err)
	}
	return nil
}

// concede is how long a crashed primary waits for another node to take over. If none does, it resumes.
const concede = 20 * time.Second

// succession waits until another node has taken over, if this node had the last primary and one may. A server that
// recovered earlier would keep transactions that the next primary lacks.
func (a *Agent) succession(ctx context.Context, op operation, j *job) (Record, error) {
	for until := time.Now().Add(concede); ; {
		rec, err := a.record(op.s)
		if err != nil || rec.Primary != op.Node || !a.instance(op).Replaceable(replicated.Record(rec)) || len(rec.With) == 0 || time.Now().After(until) {
			return rec, err
		}
		j.Now(true, "the server is waiting for another node to become primary")
		if err := sleep.For(ctx, 50*time.Millisecond); err != nil {
			return rec, err
		}
	}
}

// awaitReady waits until the server takes connections.
func (a *Agent) awaitReady(ctx context.Context, op operation, ended <-chan error) error {
	for wait := 5 * time.Millisecond; ; wait = min(wait*3/2, 100*time.Millisecond) {
		c, err := a.local(ctx, op.s)
		if err == nil {
			_, _ = c.noteApplied(ctx, op) // before it gets a score; a promotion asks again
			c.close()
			return nil
		}
		if rootRefused(err) {
			if _, unknown := a.replicaWithoutRoot(ctx, op); unknown != nil {
				return roleUnknown(op.s, err, unknown)
			}
			return nil // it has to run for an operator to mend the account
		}
		select {
		case err := <-ended:
			return a.startFailure(ctx, op, err)
		case <-time.After(wait):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// hasData says whether there is a whole database in the folder.
func hasData(data string) bool {
	_, err := os.Stat(filepath.Join(data, sign))
	_, begun := os.Stat(data + ".holdfast-copy")
	return err == nil && begun != nil
}

// sign is a file that each database has.
const sign = "ibdata1"

// primaryError says why the primary's server did not answer.
type primaryError struct {
	node  string
	cause error
}

func (e primaryError) Error() string {
	return fmt.Sprintf("the primary on %s: %s", e.node, inWords(e.cause))
}

func (e primaryError) Unwrap() error { return e.cause }

var (
	errNoPrimary  = errors.New("no node has been primary yet")
	errWasPrimary = errors.New("the last primary was on this node")
)

// primary finds the server of the record's primary. The error says why there is none.
func (a *Agent) primary(ctx context.Context, op operation) (Node, error) {
	rec, err := a.record(op.s)
	if err != nil {
		return Node{}, err
	}
	n, known := replicated.Find(a.cfg.Cluster, rec.Primary)
	switch {
	case rec.Primary == "":
		return n, errNoPrimary
	case rec.Primary == op.Node:
		return n, errWasPrimary
	case !known:
		return n, fmt.Errorf("the primary was on %s, which is not a cluster member", rec.Primary)
	}
	short, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	p, err := op.s.ask(short, n)
	switch {
	case err != nil:
		return n, primaryError{n.Name, err}
	case !p.managed: // a copy would empty this node's folder, and then fail
		return n, fmt.Errorf("the server on %s was not started by the cluster", n.Name)
	case p.replica:
		return n, fmt.Errorf("%s is no longer the primary", n.Name)
	}
	return n, nil
}

// fill copies the primary's data into an empty folder, when there is a primary.
func (a *Agent) fill(ctx context.Context, op operation, j *job) error {
	for {
		a.instance(op).TellData(ctx)
		if rec, err := a.record(op.s); err == nil && rec.Primary == "" && hasData(op.s.data) && op.hold.view.needsCopy() {
			return nil // an operator has given up the primary, so the old data counts again
		}
		op.s.replPass = op.password()
		n, err := a.primary(ctx, op)
		if why := a.irreplaceable(op); err == nil && why != "" && hasData(op.s.data) { // somebody has put a database there meanwhile
			err = errors.New(why)
		}
		full := replicated.NoRoom(op.s.data)
		if full == "" && err == nil && hasData(op.s.data) {
			full = cmp.Or(replicated.NoRoomForTwo(op.s.data, "holdfast-*", "*-bin.*"), inWords(a.instance(op).CannotKeep(ctx, a.instance(op).RoomToKeep())))
		}
		switch occupied := replicated.Occupied(op.s.data, sign); {
		case occupied != "":
			j.Now(true, "%v", a.wayOut(ctx, op, errors.New(occupied)))
		case full != "" && hasData(op.s.data): // the copy might not fit either
			j.Now(true, "%s: the existing data is unchanged, and will be replaced with a new copy when there is enough space", full)
		case err == nil && op.s.hasPrepared(ctx, n):
			j.Now(true, "the copy from %s is postponed: %v", n.Name, errPrepared)
		case err == nil:
			return a.copyFrom(ctx, op, j, n)
		case hasData(op.s.data):
			j.Now(true, "%s is left unchanged until there is a primary to copy from: %v", op.s.data, err)
		case errors.Is(err, errNoPrimary):
			j.Now(true, "%s", a.instance(op).BeforeFirst())
		case errors.Is(err, errWasPrimary):
			j.Now(true, "%s", a.instance(op).LastPrimaryEmpty(op.s.recordName()))
		default:
			j.Now(true, "%s has no database; waiting for a primary to copy from: %v", op.s.data, err)
		}
		if err := op.awaitRetry(ctx, err); err != nil {
			return err
		}
	}
}

// awaitRetry waits before the primary is asked again. After a refused login it waits longer, unless the password
// changes.
func (op operation) awaitRetry(ctx context.Context, failure error) error {
	for until := time.Now().Add(loginEvery); ; {
		if err := sleep.For(ctx, 200*time.Millisecond); err != nil {
			return err
		}
		if !refused(failure) || op.password() != op.s.replPass || time.Now().After(until) {
			return nil
		}
	}
}

// password is the replication password of the last operation.
func (op operation) password() string {
	if s := op.hold.latest.Load(); s != nil {
		return s.replPass
	}
	return op.s.replPass
}
