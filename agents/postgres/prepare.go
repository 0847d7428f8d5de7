package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
	"github.com/holdfast-ha/holdfast/internal/datagate"
	"github.com/holdfast-ha/holdfast/internal/durable"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

type job = replicated.Job

// begin starts the job of a resource, or returns the one that is running.
func (a *Agent) begin(op operation) *job {
	return op.hold.jobs.Begin(op.log, func(ctx context.Context, j *job) error { return a.bringUp(ctx, op, j) })
}

// bringUp makes the data fit and starts the server as a replica.
func (a *Agent) bringUp(ctx context.Context, op operation, j *job) error {
	r, err := look(op.s.data)
	if err != nil {
		return err
	}
	a.noteWALLink(ctx, op)
	if r == nil {
		if err := endLeftovers(ctx, op.s.data); err != nil {
			return err
		}
		if err := replicated.PutBack(op.s.data); err != nil {
			return err
		}
		if err := a.obeyOperator(ctx, op, j); err != nil {
			return err
		}
		a.recallHeld(ctx, op)
		if a.startedManually(op.s) {
			if err := op.s.storeOrigins(true); err != nil {
				return err
			}
		}
		if err := replicated.RemoveIfThere(a.adoptedConfig(op.s)); err != nil {
			return err
		}
		follow, err := a.prepareToFollow(ctx, op, j)
		if err != nil {
			return err
		}
		if a.upstream(op.s.name).Site != "" || a.held(op) != "" {
			if err := dropUnreachedTimelines(filepath.Join(op.s.data, "pg_wal")); err != nil {
				return err
			}
		}
		if err := a.markRestored(ctx, op); err != nil {
			return err
		}
		if _, err := a.order(op.s, op.replicaOrders(follow)); err != nil {
			return err
		}
		return a.launchReplica(ctx, op)
	}
	return a.awaitReady(ctx, op, nil)
}

// restart restarts a replica in the background.
func (a *Agent) restart(op operation, why string) {
	op.log.Info("restarting the replica", "reason", why)
	op.hold.jobs.Begin(op.log, func(ctx context.Context, j *job) error {
		if err := a.shutDown(ctx, op, op.Timeout); replicated.Refused(err) {
			return err
		}
		op.hold.progress.Store(nil)
		return a.bringUp(ctx, op, j)
	}).Detach()
}

// obeyOperator carries out 'crm db promote', 'crm db restore' and 'crm db rebuild', which may replace the data.
func (a *Agent) obeyOperator(ctx context.Context, op operation, j *job) error {
	a.linkLeftovers(ctx, op)
	links, _ := filepath.Glob(filepath.Join(op.s.data, "pg_tblspc", "*"))
	links = slices.DeleteFunc(links, func(path string) bool { _, err := os.Readlink(path); return err != nil })
	answers := func() bool {
		rec, err := a.record(op.s)
		if err == nil {
			_, _, err = a.primary(ctx, op, rec)
		}
		return err == nil
	}
	before := identity(op.s.data)
	err := a.instance(op).ObeyChoice(ctx, j, op.s.user, links...)
	if err == nil {
		err = a.instance(op).RebuildIfAsked(ctx, j, answers, links...)
	}
	if identity(op.s.data) != before || a.instance(op).IsChosen() {
		op.hold.view.found()
	}
	return err
}

// prepareToFollow returns the connection string with which the server starts. A replica's data shows only in the
// comparison for that string whether it has diverged, and is then prepared again.
func (a *Agent) prepareToFollow(ctx context.Context, op operation, j *job) (follow string, err error) {
	for range 2 {
		if err := a.prepare(ctx, op, j); err != nil {
			return "", err
		}
		j.Now(false, "the server is starting")
		lost := op.hold.view.lost()
		op.hold.vetting.forget()
		op.hold.streamed.Store(0)
		if follow = a.leader(ctx, op, false); lost || !op.hold.view.lost() {
			break
		}
	}
	return follow, nil
}

// launchReplica starts the server as a standby, with further arguments, and waits until it is up.
func (a *Agent) launchReplica(ctx context.Context, op operation, args ...string) error {
	if err := markReplica(op); err != nil {
		return err
	}
	raised, err := a.raisedLimits(ctx, op.s)
	if err != nil {
		return a.wayOut(ctx, op, err)
	}
	if raised != nil {
		op.log.Info("starting the server with higher limits than configured, because WAL recovery requires them", "arguments", strings.Join(raised, " "))
	}
	return a.launchAndAwait(ctx, op, slices.Concat(raised, op.s.withoutArchive(a.held(op) != ""), args))
}

// markReplica tells the server that it is a replica when it starts next, and of nobody but the cluster's primary.
func markReplica(op operation) error {
	o, err := ownerOf(op.s.user)
	if err != nil {
		return err
	}
	path := filepath.Join(op.s.data, "standby.signal")
	if err := durable.WriteFile(path, nil, 0o600); err != nil {
		return err
	}
	return errors.Join(o.Own(path), replicated.RemoveIfThere(filepath.Join(op.s.data, "recovery.signal")), dropOverrides(op, o))
}

// awaitReady waits until the server takes connections.
func (a *Agent) awaitReady(ctx context.Context, op operation, ended <-chan error) error {
	seconds := time.Tick(time.Second)
	for wait := time.Millisecond; ; wait = min(wait*3/2, 100*time.Millisecond) {
		r, err := look(op.s.data)
		if err != nil {
			return err
		}
		if r != nil && (r.status == "ready" || r.status == "standby") {
			c, err := op.s.local(ctx, r)
			if err == nil {
				c.close()
				op.hold.view.Deaf.Set(ctx, a.deaf(ctx, op)) // before it gets readers or a score
				op.hold.view.Doomed.Set(ctx, "")
				op.hold.view.backlog.Forget()
				return nil
			}
			if loginRefusal(err) != nil { // it is up, and the monitor names the cause
				return nil
			}
			if ctx.Err() == nil && !passing(err) {
				return a.wayOut(ctx, op, fmt.Errorf("server %d accepts no connections from %s: %s", r.pid, op.s.user, a.serverLog(op).Quote(inWords(err))))
			}
		}
		select {
		case err := <-ended:
			return a.startFailure(ctx, op, err)
		case <-seconds:
			a.feedStartup(ctx, op, r)
		case <-time.After(wait):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// leader is the connection string of the primary that this node should follow, or "". A running server keeps its
// primary without another comparison, unless the stream has been broken for a while.
func (a *Agent) leader(ctx context.Context, op operation, running bool) string {
	rec, err := a.record(op.s)
	if err != nil || rec.Primary == "" || rec.Primary == op.Node {
		return ""
	}
	if rec.standby || rec.switching() {
		if !running {
			op.hold.source.last.Store(nil)
			a.updateSource(ctx, op)
		}
		return a.upstreamLeader(op)
	}
	n, ok := a.node(rec.Primary)
	if !ok {
		return ""
	}
	follow := op.s.following(op.Node, n.Address, a.port(op.s))
	if running && a.held(op) == "" && !op.hold.view.longSilent() {
		if a.ordered(op.s, follow) {
			return follow + a.makeSlot(ctx, op, n)
		} else if a.ordered(op.s, follow+slotDatabase) {
			return follow + slotDatabase
		}
	}
	if !n.Online {
		return ""
	}
	p, err := op.s.ask(ctx, n.Address, a.port(op.s))
	if err != nil {
		return ""
	}
	if fits, _ := a.vet(ctx, op, n, p); !fits { // the watch reports a lasting error
		return ""
	}
	return follow + a.makeSlot(ctx, op, n)
}

// port is where the servers listen.
func (a *Agent) port(s settings) string {
	if s.port != "" {
		return s.port
	}
	if r, err := look(s.data); err == nil && r != nil && r.port != "" {
		return r.port
	}
	return cmp.Or(settingIn(s.configFile(), "port", 0), "5432")
}

// prepare makes the data such that the server can follow the primary.
func (a *Agent) prepare(ctx context.Context, op operation, j *job) error {
	for tries := 0; ; tries++ {
		if latest := op.hold.latest.Load(); latest != nil { // this may wait for hours, and parameters get corrected
			op.s = *latest
		}
		a.instance(op).TellData(ctx)
		empty := !hasData(op.s.data)
		if empty { // the copy may be of another database, as after a major upgrade
			op.hold.system.Store(nil)
		}
		if !empty && isFile(rewindMark(op.s.data)) {
			if op.s.returns != Copy {
				return errHalfRewound(op.s.data, a.instance(op).HowToCopy())
			}
			empty = true // the copy empties it, once there is a primary
		}
		var c control
		if !empty { // the data may have been exchanged since the last start
			var err error
			if c, err = op.s.control(ctx); err != nil {
				return a.wayOut(ctx, op, err)
			}
			op.hold.system.Store(&c.system)
		}
		rec, err := a.record(op.s)
		if err != nil {
			return err
		}
		if rec.Primary == op.Node && !empty || rec.Primary == "" && !empty {
			return nil
		}
		if !empty {
			if !c.wasPrimary() && !op.hold.view.lost() {
				return nil // a replica; it shows later whether it can follow
			}
			done, err := a.rejoin(ctx, op, j, rec, c)
			if done || err != nil {
				return err
			}
			if tries >= 50 && noRoom(op.s.data) == "" && a.cfg.Cluster.Attribute(op.Node, op.s.name+datagate.UnkeptSuffix) == "" { // as a replica of nobody it does no harm
				return nil
			}
		} else if done, err := a.fill(ctx, op, j, rec); done || err != nil {
			return err
		}
		if err := sleep.For(ctx, 200*time.Millisecond); err != nil {
			return err
		}
	}
}

// primary asks the server of the record's primary. The error says why there is none.
func (a *Agent) primary(ctx context.Context, op operation, rec Record) (n Node, p peer, err error) {
	if rec.standby {
		from := a.findSource(ctx, op, a.upstream(op.s.name))
		return from.Node, from.peer, from.err
	}
	n, known := a.node(rec.Primary)
	switch {
	case rec.Primary == "" || rec.Primary == op.Node || rec.Handover != nil:
		return n, p, errors.New("there is no primary yet")
	case !known:
		return n, p, fmt.Errorf("the primary was on %s, which is not a cluster member", rec.Primary)
	}
	if p, err = op.s.ask(ctx, n.Address, a.port(op.s)); err != nil {
		return n, p, primaryError{n.Name, err}
	}
	if p.replica {
		return n, p, fmt.Errorf("%s is no longer the primary", n.Name)
	}
	return n, p, nil
}

// fill copies the primary's data into an empty folder. done is false while there is no primary.
func (a *Agent) fill(ctx context.Context, op operation, j *job, rec Record) (done bool, err error) {
	if why := replicated.Occupied(op.s.data, sign); why != "" { // another start would change nothing
		j.Now(true, "%v", a.wayOut(ctx, op, errors.New(why)))
		return false, nil
	}
	switch n, p, err := a.primary(ctx, op, rec); {
	case err == nil && a.copyFromRepository(ctx, op, j, n, p):
		return true, nil
	case err == nil:
		return true, a.copyFrom(ctx, op, j, n)
	case rec.Primary == "":
		j.Now(true, "%s", a.instance(op).BeforeFirst())
	case rec.Primary == op.Node:
		j.Now(true, "%s", a.instance(op).LastPrimaryEmpty(op.s.recordName()))
	default:
		j.Now(true, "%s is empty; waiting for a primary to copy from (%v)", op.s.data, err)
	}
	return false, nil
}

// rejoin makes data that a primary has written follow the next one. done is false while
// there is no primary.
func (a *Agent) rejoin(ctx context.Context, op operation, j *job, rec Record, c control) (done bool, err error) {
	n, p, err := a.primary(ctx, op, rec)
	if err != nil && (rec.standby || rec.Handover != nil) { // the other site may be gone, and a takeover needs a running server
		op.hold.view.found()
		return true, nil
	}
	if err != nil && rec.allows(op.Node) && !op.hold.view.lost() { // its own promotion was interrupted, and there may be no other successor
		return true, nil
	}
	if err != nil {
		j.Now(true, "the server is waiting for a new primary to be promoted (%v)", err) // which may be promoted only when this start has ended
		return false, nil
	}
	if p.system != c.system {
		return true, fmt.Errorf("%s holds a different database from %s (system %s, not %s): to replace it with a copy, %s", op.s.data, n.Name, c.system, p.system, a.instance(op).HowToCopy())
	}
	w, err := openWAL(&op.s)
	if err != nil && op.s.has("backup_label") { // a backup without its WAL has no writes of its own
		return true, nil
	}
	if err != nil {
		return true, a.wayOut(ctx, op, err)
	}
	defer w.close()
	brief, cancel := context.WithTimeout(ctx, compareLimit)
	defer cancel()
	d, err := a.compare(brief, op, n, w, c.wasPrimary() && !op.s.has("backup_label"))
	if err != nil || d.source.replica {
		j.Now(true, "the server is waiting for a comparison with %s%s", n.Name, inBrackets(err))
		return false, nil
	}
	// A crash may have torn the record at the fork. WAL that ends earlier must not be rewound: the recovery before the
	// rewind would add a checkpoint, which pg_rewind would take for one that both servers have.
	if d.none() && !op.hold.view.lost() && (c.timeline == p.timeline || c.state == "shut down" || d.end < d.shared.end) {
		return true, a.release(ctx, op)
	}
	if why := a.instance(op).Irreplaceable(p.system, n.Name); why != "" {
		return true, errors.New(why)
	}
	held, err := a.gate(ctx, op, n, d)
	if err != nil {
		j.Now(true, "the server is waiting for a comparison with %s%s", n.Name, inBrackets(err))
		return false, nil
	}
	if held != nil {
		op.log.Warn("the data is not overwritten", "reason", held)
		op.hold.view.found()
		return true, nil
	}
	if d.needsCopy() {
		op.hold.view.stray(d.describe(n), true)
	}
	if op.hold.view.needsCopy() {
		if op.s.returns != Copy {
			return true, fmt.Errorf("%s; to get a new copy, set return = %q or %s", op.hold.view.astray(), Copy, a.instance(op).HowToCopy())
		}
		if !a.rescue(ctx, op, j, n, w, d) {
			return false, nil
		}
		return true, a.copyFrom(ctx, op, j, n)
	}
	if marked, err := a.marked(ctx, op, n, p); !marked {
		j.Now(true, "the server is waiting for a checkpoint on %s%s", n.Name, inBrackets(err))
		return false, nil
	}
	if op.s.returns == Manual {
		return true, fmt.Errorf("the data has diverged from that of %s: rewind it with pg_rewind, or %s", n.Name, a.instance(op).HowToCopy())
	}
	if full := noRoom(op.s.data); full != "" { // a rewind that breaks off leaves the data unusable
		if d.extra() != "" {
			_ = a.instance(op).CannotKeep(ctx, errors.New(full))
		}
		j.Now(true, "%s: the existing data is unchanged, and will be rewound when there is enough space", full)
		return false, nil
	}
	if !a.rescue(ctx, op, j, n, w, d) {
		return false, nil
	}
	j.Now(true, "the data is being rewound to match %s", n.Name)
	err = a.rewind(ctx, op, n, c)
	if err == nil || ctx.Err() != nil {
		return true, err
	}
	if op.s.returns != Copy {
		return true, a.wayOut(ctx, op, fmt.Errorf("%w; set return = %q to recopy the data automatically", err, Copy))
	}
	op.log.Warn("the data cannot be rewound; copying it from the primary instead", "error", err)
	return true, a.copyFrom(ctx, op, j, n)
}

// rescue saves what a rewind or copy would destroy: the WAL that is waiting for the archiver, and the commits that the
// primary lacks. The result is false while that is not possible.
func (a *Agent) rescue(ctx context.Context, op operation, j *job, n Node, w *wal, d divergence) bool {
	j.Detach()
	rec, err := a.sourceRecord(ctx, op, n)
	if err != nil || rec.Timeline != d.source.timeline {
		rec = Record{Timeline: d.source.timeline}
	}
	rec.Primary = "" // the other site may use this node's name
	if err = a.fillArchive(ctx, op, rec, d.shared.end); err != nil && !errors.Is(err, errNotSpooled) {
		op.log.Warn("the WAL that was waiting for the archiver will be archived later", "directory", spool(op.s.data), "error", err)
		err = nil
	}
	if err == nil {
		err = a.keep(ctx, op, n, w, d)
	}
	if err != nil {
		j.Now(true, "the existing data is unchanged, because %v", a.instance(op).CannotKeep(ctx, err))
	}
	return err == nil
}

func inBrackets(err error) string {
	if err == nil {
		return ""
	}
	return " (" + inWords(err) + ")"
}

// marked reports whether the primary's last checkpoint is on its current timeline. pg_rewind relies on that.
func (a *Agent) marked(ctx context.Context, op operation, n Node, p peer) (bool, error) {
	conn, err := a.visit(ctx, op, n)
	if err != nil {
		return false, err
	}
	defer conn.close()
	row, err := conn.row(ctx, 1, "SELECT timeline_id FROM pg_control_checkpoint()")
	return err == nil && row[0] == strconv.FormatUint(p.timeline, 10), err
}

// copier is the name under which copies are made.
const copier = "holdfast_copy"

// copySource is the connection string of a copy or a rewind, which must not fail because logins to a busy primary are slow.
func (a *Agent) copySource(op operation, n Node) string {
	return op.s.following(copier, n.Address, a.port(op.s)) + " connect_timeout=30"
}

// copyFrom replaces the data by a copy of the primary's.
func (a *Agent) copyFrom(ctx context.Context, op operation, j *job, n Node) error {
	j.Now(true, "the data is being copied from %s", n.Name)
	o, err := op.s.writer()
	if err != nil {
		return err
	}
	source, restore := a.copySource(op, n), keepSettings(op.s.data, o, alteredFile) // both read files that the copy may remove
	for tries := 1; ; tries++ {
		if err := errors.Join(a.checkTablespaces(ctx, op, n), a.writePassword(op.s)); err != nil {
			return err
		}
		if tries == 1 { // later all that is there came with the copy
			if err := setAside(ctx, op, j, n); err != nil {
				return err
			}
		}
		if err := makeRoom(op.s.data, o); err != nil {
			return err
		}
		err := replicated.Replace(op.s.data, sign, o, func() error {
			if err := intoEmpty(op.s.data, func(dir string) error {
				_, err := o.Tell(ctx, op.s.program("pg_basebackup"), "--pgdata="+dir, "--dbname="+source, "--label="+copier, "--checkpoint=fast", "--wal-method=stream", "--no-password")
				return err
			}); err != nil {
				return err
			}
			return restore()
		})
		if err == nil {
			break
		}
		if tries == 3 || ctx.Err() != nil {
			return err
		}
		op.log.Info("restarting the copy of the data", "from", n.Name, "error", err) // a second copy's checkpoint may have removed the log that this one needs
	}
	op.hold.view.found()
	op.log.Info("the data was copied", "from", n.Name)
	return nil
}

// makeRoom removes data that a rewind has left unusable. Other data has to fit beside its copy.
func makeRoom(data string, o replicated.Owner) error {
	if isFile(rewindMark(data)) {
		if err := replicated.Empty(data, sign, o); err != nil {
			return err
		}
		return unmarkRewind(data)
	}
	if why := replicated.NoRoomForTwo(data, "pg_wal", "log"); why != "" && hasData(data) {
		return fmt.Errorf("%s: free disk space, then run crm resource cleanup", why)
	}
	return nil
}

// intoEmpty runs a copy that needs an empty directory. The copy gets its own while the old data is in the data directory.
func intoEmpty(data string, write func(dir string) error) error {
	into := data
	if entries, _ := os.ReadDir(data); len(entries) > 0 {
		into = filepath.Join(data, ".holdfast-new")
	}
	if err := write(into); err != nil || into == data {
		return err
	}
	if err := replicated.MoveEntries(into, data); err != nil {
		return err
	}
	return os.Remove(into)
}
