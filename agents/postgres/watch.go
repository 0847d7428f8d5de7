package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// beatEvery is how often a watch looks after its server.
const beatEvery = 250 * time.Millisecond

// quietLimit is how long a replica may receive nothing before the watch looks for the cause.
const quietLimit = 3 * time.Second

// Watch looks after the server between operations.
func (a *Agent) Watch(ctx context.Context, req agents.Request, emit func(agents.Event)) error {
	s, problems := read(req.Params)
	if err := replicated.Watchable(a.cfg.Cluster, problems); err != nil {
		return err
	}
	op := a.operation(req, s)
	first := op.s
	op.hold.latest.CompareAndSwap(nil, &first) // the server was started by an earlier daemon
	w := replicated.Watch{Resource: req.Resource, Server: &server{agent: a, op: op, emit: emit}, Jobs: &op.hold.jobs, Every: beatEvery, Emit: emit, Log: op.log}
	var beside sync.WaitGroup
	defer beside.Wait()
	beside.Go(func() { a.tendArchive(ctx, op) })
	beside.Go(func() { a.tendSlots(ctx, op) })
	w.Run(ctx)
	return nil
}

// server is this node's, as a watch looks after it.
type server struct {
	agent *Agent
	op    operation
	found *running
	conn  *session
	emit  func(agents.Event)

	refusal   error     // of the last login that was refused
	nextLogin time.Time // not before then
}

// Renew takes over the parameters of the last start or reload.
func (v *server) Renew() {
	if s := v.op.hold.latest.Load(); s != nil {
		v.op.s = *s
	}
}

// Launches is how many servers were launched.
func (v *server) Launches() int64 { return v.op.hold.started.Load() }

// LastWords is why the server ended.
func (v *server) LastWords() string {
	why := whyEnded(v.agent.serverLog(v.op))
	if full := v.agent.fullDisk(v.op); full != "" {
		why += "; " + full
	}
	return why
}

// Trouble is what the watch has found wrong for a while.
func (v *server) Trouble() string {
	return cmp.Or(v.agent.held(v.op), v.op.hold.view.gap.Lasts(), v.op.hold.view.unconfirmed.Lasts(), v.op.hold.view.stale.String(), v.op.hold.view.conflict.Lasts(), v.op.hold.view.alone.Now(), v.op.hold.view.slotless.Now(), v.agent.instance(v.op).Unreached(v.op.Node))
}

// HangUp ends the connection.
func (v *server) HangUp() {
	if v.conn != nil {
		v.conn.close()
		v.conn = nil
	}
}

// Closed lets the cluster know that clients can not read here.
func (v *server) Closed(ctx context.Context, _ bool) { _ = v.agent.instance(v.op).Serves(ctx, false) }

// Look finds the server.
func (v *server) Look() (int, error) {
	r, err := look(v.op.s.data)
	if err != nil || r == nil {
		return 0, err
	}
	v.found = r
	return r.pid, nil
}

// Maintain does the next thing for the server.
func (v *server) Maintain(ctx context.Context, tell func(string, ...any)) error {
	defer v.agent.instance(v.op).NoteHang(ctx)
	if kept := v.op.hold.kept.Swap(nil); kept != nil {
		tell("%s", kept)
	}
	silent := time.AfterFunc(replicated.ReachWithin, func() { v.emit(agents.NewEvent(v.op.Resource, "the server does not answer")) }) // asks for a monitor
	defer silent.Stop()
	if v.conn == nil {
		if time.Now().Before(v.nextLogin) {
			return v.refusal
		}
		c, err := v.op.s.local(ctx, v.found)
		if refusal := loginRefusal(err); refusal != nil {
			v.refusal = errors.Join(refusal, v.agent.maintainLockedOut(ctx, v.op, v.found, refusal, tell))
			v.nextLogin = time.Now().Add(loginPause)
			return v.refusal
		}
		if err != nil {
			return err
		}
		v.conn = &c
	}
	silent.Stop()
	v.op.hold.mu.Lock()
	defer v.op.hold.mu.Unlock()
	silent.Reset(replicated.ReachWithin)
	row, err := v.conn.row(ctx, 2, "SELECT pg_is_in_recovery(), "+governingConfig)
	silent.Stop()
	if err != nil {
		return err
	}
	if row[1] != v.agent.ownConfig(v.op.s) {
		err := fmt.Errorf("the server was started outside the cluster, with %s", row[1])
		if row[0] == "f" {
			err = errors.Join(err, v.agent.allowNoReplica(ctx, v.op))
		}
		return err
	}
	if err := v.conn.keepNeeded(ctx, v.op); err != nil { // as on a full disk; the rest is still to be done
		v.op.log.Debug("cannot reset a cluster-managed setting", "error", err)
	}
	if row[0] == "t" {
		v.op.hold.view.unconfirmed.Note(false)
		return v.agent.follow(ctx, v.op, *v.conn, v.found, tell)
	}
	v.op.hold.view.conflict.Is("")
	v.op.hold.view.alone.Is("")
	v.op.hold.view.stale.Set(ctx, "")
	v.op.hold.view.backlog.Forget()
	if ok, err := v.agent.legitimate(ctx, v.op, tell); !ok {
		return err
	}
	if _, err := v.agent.lead(ctx, v.op, *v.conn, v.found); err != nil {
		return err
	}
	return v.agent.noteTimeline(ctx, v.op)
}

// allowNoReplica is for a primary that was started by hand, as in maintenance. It has none of the
// cluster's settings, so its commits wait for nobody.
//
// Invariant: no replica may take over from a primary that confirms commits without it.
func (a *Agent) allowNoReplica(ctx context.Context, op operation) error {
	rec, err := a.record(op.s)
	if err != nil || rec.Primary != op.Node || len(rec.May) == 0 && rec.End == "" {
		return err
	}
	rec.May, rec.Folders, rec.End = nil, nil, ""
	return a.write(ctx, op.s, rec)
}

// legitimate says whether a server that takes writes is the cluster's primary. If not, it loses its
// promotion score and its readers.
func (a *Agent) legitimate(ctx context.Context, op operation, tell func(string, ...any)) (bool, error) {
	why, err := a.usurps(ctx, op)
	op.hold.view.usurper.Is(why)
	if err == nil && why == "" {
		return true, nil
	}
	if why != "" {
		tell("%s", why)
	}
	return false, errors.Join(err, a.instance(op).Score(ctx, ""), a.instance(op).Serves(ctx, false))
}

// lead does the next thing that a primary has to do, and says whether there was any.
func (a *Agent) lead(ctx context.Context, op operation, c session, r *running) (bool, error) {
	v, err := a.scene(ctx, op, c)
	if err != nil {
		return false, err
	}
	markMember(op, v.system)
	a.unseal(op)
	c.endStaleSenders(ctx, op, v.replicas)
	op.hold.view.unconfirmed.Note(v.mode == Strict && !v.connected)
	if err := a.enforceCommitLevel(ctx, op, c, r); err != nil { // as on a full disk; the replicas still need looking after
		op.log.Debug("cannot update synchronous_commit", "error", err)
	}
	do := next(v)
	switch {
	case do.write != nil:
		return true, a.write(ctx, op.s, *do.write)
	case do.wait != nil:
		changed, err := a.command(op.s, r, orders{waits: *do.wait})
		if changed {
			op.log.Info("the synchronous replica has changed", "from", v.waits, "to", *do.wait)
		} else if err == nil { // the server has been told, and may not have looked yet
			err = c.enforceSettings(ctx, op, "synchronous_standby_names")
		}
		return true, err
	}
	a.mark(op, r, v)
	return false, errors.Join(a.instance(op).Score(ctx, replicated.PrimaryScore), a.release(ctx, op), a.instance(op).Serves(ctx, true), a.instance(op).NotDetached(ctx))
}

// mark writes a checkpoint on a new timeline. Until the first one, the control file names the old timeline, and
// pg_rewind finds nothing to do for a former primary.
func (a *Agent) mark(op operation, r *running, v scene) {
	if v.marked || !op.hold.marking.TryLock() {
		return
	}
	go func() {
		defer op.hold.marking.Unlock()
		ctx, cancel := context.WithTimeout(context.Background(), time.Hour)
		defer cancel()
		c, err := op.s.local(ctx, r)
		if err == nil {
			_, err = c.rows(ctx, "CHECKPOINT")
			c.close()
		}
		if err != nil {
			op.log.Info("the checkpoint failed", "error", err)
		}
	}()
}

// command brings new orders to a running server.
func (a *Agent) command(s settings, r *running, o orders) (bool, error) {
	changed, err := a.order(s, o)
	if err != nil || !changed {
		return false, err
	}
	return true, syscall.Kill(r.pid, syscall.SIGHUP)
}

// scene queries a primary. The order matters: a replica that has reached the position read earlier has every commit up
// to then.
func (a *Agent) scene(ctx context.Context, op operation, c session) (scene, error) {
	rec, err := a.record(op.s)
	if err != nil {
		return scene{}, err
	}
	v := scene{me: op.Node, record: rec, mode: op.s.replication, count: op.s.syncCount, maxLag: op.s.maxLag}
	row, err := c.row(ctx, 7, "SELECT current_setting('synchronous_standby_names'), pg_current_wal_flush_lsn(), (SELECT system_identifier FROM pg_control_system()), pg_walfile_name(pg_current_wal_insert_lsn()), (SELECT timeline_id FROM pg_control_checkpoint()), "+
		"current_setting('archive_mode'), pg_size_bytes(current_setting('wal_segment_size'))")
	if err != nil {
		return v, err
	}
	v.data = identity(op.s.data)
	v.waits = parseStandbyNames(row[0])
	v.system = row[2]
	if v.end, err = parsePosition(row[1]); err != nil {
		return v, err
	}
	if v.timeline, err = strconv.ParseUint(row[3][:min(8, len(row[3]))], 16, 32); err != nil {
		return v, err
	}
	v.marked = row[4] == strconv.FormatUint(v.timeline, 10)
	segment, _ := strconv.ParseUint(row[6], 10, 64)
	if err := a.inherit(op, &v, row[5] != "off", position(segment)); err != nil {
		return v, err
	}
	now := time.Now()
	v.age = now.Sub(time.Unix(0, op.hold.recorded.Load()))
	rows, err := c.rows(ctx, "SELECT application_name, state, coalesce(flush_lsn, '0/0'), coalesce(reply_time::text, ''), coalesce(flush_lsn > pg_current_wal_flush_lsn(), false), "+lagColumns+" FROM pg_stat_replication")
	if err != nil {
		return v, err
	}
	lags := map[string]Lag{}
	progress := Progress{System: v.system, Timeline: v.timeline, Received: uint64(v.end), Replayed: uint64(v.end), Primary: true}
	for _, row := range rows {
		lag, known := parseLag(row[5], row[6])
		if known && strings.HasPrefix(row[0], remotePrefix) && (progress.StandbyLag == nil || lag.Bytes < progress.StandbyLag.Bytes) {
			progress.StandbyLag = &lag
		}
		if _, member := a.node(row[0]); !member || row[0] == op.Node { // a base backup, an archive, or a standby site
			continue
		}
		flushed, err := parsePosition(row[2])
		if err != nil {
			return v, err
		}
		if known {
			lags[row[0]] = lag
		}
		v.connected = v.connected || slices.Contains(nodeList(v.waits), row[0]) && row[1] == "streaming"
		silence := op.hold.view.heard(row[0], row[3], now)
		v.replicas = append(v.replicas, replica{
			name: row[0], flushed: flushed, hindered: a.hindered(op, row[0]),
			wanted:  a.instance(op).Flagged(row[0], wantedFlag),
			folder:  a.cfg.Cluster.Attribute(row[0], op.s.folderAttribute()),
			healthy: row[1] == "streaming" && silence < op.s.syncTimeout && row[4] == "f" && !op.s.excludes(row[0]), // one that is ahead has other data
		})
	}
	op.hold.view.lags.Note(lags, now)
	op.hold.progress.note(progress)
	passOverHindered(v.replicas)
	passOverUnwanted(v.replicas)
	v.barrier = op.hold.view.waiting(v.waits, v.healthy(v.waits), v.end, now)
	return v, nil
}

// inherit fills in the parts of the record that one primary passes on to the next.
func (a *Agent) inherit(op operation, v *scene, archives bool, segment position) error {
	rec, current := v.record, v.end-v.end%segment
	v.failovers = rec.Failovers
	switch promoted := rec.Primary != v.me || rec.Timeline != v.timeline; {
	case promoted || rec.unrecorded():
		mine, err := parseLineage(op.s.history(v.timeline), v.timeline)
		if err != nil {
			return err
		}
		if v.failovers = rec.failoversAfter(v.me, mine, op.hold.streamed.Load()); archives {
			v.archive = a.archiveAfter(op, rec, &wal{lineage: mine, segment: segment}, v.system)
		}
	case archives && rec.Archive == nil:
		v.archive = &archiveState{Complete: current, Own: current, Histories: v.timeline}
	case archives:
		v.archive = a.archiveNow(op, rec, current, segment)
	}
	return nil
}

// follow does the next thing that a replica has to do.
func (a *Agent) follow(ctx context.Context, op operation, c session, r *running, tell func(string, ...any)) error {
	rec, err := a.record(op.s)
	if err != nil {
		return err
	}
	leader := a.leader(ctx, op, true)
	if changed, err := a.command(op.s, r, op.replicaOrders(leader)); err != nil {
		return err
	} else if changed && leader != "" {
		op.hold.view.attach()
	}
	if why := op.hold.view.astray(); why != "" {
		tell("%s", why)
	}
	score, err := a.merit(ctx, op, c, rec)
	conflict := c.conflict(ctx)
	op.hold.view.conflict.Is(conflict.String())
	c.noteBacklog(ctx, op, conflict.pid != "")
	op.hold.view.stale.Set(ctx, a.stale(ctx, op, c))
	stale := op.hold.view.stale.String() != "" || a.held(op) != "" || op.isDelayed()
	hindered := stale || op.s.excludes(op.Node) || op.hold.view.conflict.Lasts() != "" || noRoom(op.s.data) != "" || a.misconfigured(ctx, op, c) != "" || a.instance(op).Flaw() != "" || op.hold.view.slotless.Now() != ""
	if err := errors.Join(err, a.tellFolder(ctx, op), a.instance(op).Score(ctx, score), a.instance(op).Serves(ctx, !stale && a.instance(op).Closed() == ""), a.instance(op).Flag(ctx, replicated.Hindered, hindered)); err != nil {
		return err
	}
	rows, err := c.rows(ctx, "SELECT greatest(pg_wal_lsn_diff(latest_end_lsn, pg_last_wal_replay_lsn()), 0)::bigint, pid, received_tli FROM pg_stat_wal_receiver WHERE status = 'streaming'")
	if err != nil {
		return err
	}
	receiver, timeline := "", uint64(0)
	if len(rows) > 0 {
		receiver = rows[0][1]
		if lag, err := strconv.ParseUint(rows[0][0], 10, 64); err == nil {
			op.hold.view.behind(lag, time.Now())
		}
		if timeline, _ = strconv.ParseUint(rows[0][2], 10, 32); timeline != 0 && timeline == rec.Timeline { // diverged data never reaches the primary's timeline
			markMember(op, rec.System)
		}
	}
	if receiver == "" && op.isDelayed() && c.awaitsDelay(ctx) { // a restarted replica connects only after it has replayed its own WAL
		op.hold.view.launched()
		op.hold.view.alone.Is("")
	}
	silence, follows := op.hold.view.silent(receiver, time.Now())
	a.noteProgress(ctx, op, c, follows)
	if !follows {
		timeline = 0
	} else if a.instance(op).Promoted(rec.Primary) {
		if op.hold.streamed.Store(timeline); timeline == rec.Timeline {
			a.unseal(op)
		}
	}
	if rec.switching() {
		a.refreshSource(ctx, op)
	} else if !rec.standby {
		op.hold.source.last.Store(nil)
	} else if found, err := a.watchUpstream(ctx, op, timeline, silence); !found || err != nil {
		return err
	}
	if err := op.hold.view.link.Tell(ctx, a.instance(op), rec.Primary, follows || silence == 0 && op.isDelayed(), time.Now()); err != nil {
		return err
	}
	// On a full disk, a replica cannot even fetch a timeline's history, so its silence says nothing about the data.
	if silence < quietLimit || op.hold.view.lost() || a.held(op) != "" || noRoom(op.s.data) != "" {
		return nil
	}
	if conflict.pid != "" && len(rec.May) == 0 && !rec.standby {
		if _, _, err := a.primary(ctx, op, rec); err == nil {
			c.resolve(ctx, op, conflict, "the primary has no other replica")
		}
	}
	if err := c.enforceSettings(ctx, op, "primary_conninfo"); err != nil {
		return err
	}
	if op.hold.view.longSilent() && time.Since(op.hold.view.examined) >= quietLimit { // whyNot logs in to the primary several times
		if why, gone := a.whyNot(ctx, op, c, rec); why != "" {
			op.hold.view.stray(why, gone)
			tell("%s", why)
		}
		op.hold.view.examined = time.Now()
	}
	return nil
}

// merit is the promotion score of a replica.
func (a *Agent) merit(ctx context.Context, op operation, c session, rec Record) (string, error) {
	if rec.Primary == "" || rec.allows(op.Node) { // no primary is waiting to overwrite this data
		if err := a.release(ctx, op); err != nil {
			return "", err
		}
	}
	void, err := a.void(ctx, op, c, rec)
	if err = errors.Join(err, a.instance(op).Flag(ctx, SealedFlag, void != "" && a.sealed(op) != "")); err != nil {
		return "", err
	}
	first := a.instance(op).Chosen(op.s.first)
	if rec.Primary == "" && first == "" && void == "" {
		void = a.instance(op).NotFirst()
	}
	op.hold.view.void.Is(void)
	switch {
	case void != "":
		return "", nil
	case rec.allows(op.Node) && op.hold.view.Deaf.String() != "": // only if no other may
		return "700", nil
	case rec.Primary == op.Node && a.betterOff(op, rec):
		return "700", nil
	case rec.Primary == op.Node:
		return "900", nil
	case rec.allows(op.Node):
		return "800", nil
	case rec.Primary == "" && (first == "" || first == op.Node):
		return "10", nil
	}
	return "", nil
}

// whyNot finds a lasting reason why a replica does not follow the primary. gone means that only a new copy helps.
func (a *Agent) whyNot(ctx context.Context, op operation, c session, rec Record) (why string, gone bool) {
	n, p, err := a.primary(ctx, op, rec)
	if err != nil {
		op.hold.view.alone.Is(err.Error())
		return "", false
	}
	op.hold.view.alone.Is("this replica receives nothing from " + n.Name + ": " + whyNoStream(a.serverLog(op)))
	row, err := c.row(ctx, 2, "SELECT (SELECT system_identifier FROM pg_control_system()), "+ownEnd)
	if err != nil {
		return "", false
	}
	end, err := parsePosition(row[1])
	if err != nil {
		return "", false
	}
	if row[0] != p.system {
		return fmt.Sprintf("%s holds a different database from %s: to replace it with a copy, %s", op.s.data, n.Name, a.instance(op).HowToCopy()), false
	}
	if fits, err := a.vet(ctx, op, n, p); !fits { // vet has reported any divergence
		if err != nil {
			op.hold.view.alone.Is(fmt.Sprintf("its WAL cannot be compared with that of %s%s", n.Name, inBrackets(err)))
		}
		return "", false
	}
	conn, err := op.s.remote(ctx, n.Address, a.port(op.s))
	if err != nil {
		return "", false
	}
	defer conn.close()
	timeline, err := c.timeline(ctx)
	if err != nil {
		return "", false
	}
	if theirs, err := conn.lineage(ctx, p.timeline); err == nil && end > theirs.endOf(timeline) { // the WAL ends in a torn record
		return fmt.Sprintf("the data has diverged from that of %s: the local WAL ends at %s, but the primary's timeline forked at %s", n.Name, end, theirs.endOf(timeline)), false
	}
	if !rec.standby { // after a broken link, a standby site may still need WAL of an earlier timeline
		timeline = p.timeline
	}
	if op.s.stanza != "" && op.hold.view.heard(copier, row[1], time.Now()) < archivePause {
		op.hold.view.alone.Is("this replica is catching up from the archive")
	} else if text := conn.refuses(ctx, end, timeline); text != "" {
		return fmt.Sprintf("%s no longer has the WAL that this replica lacks (%s)", n.Name, text), true
	}
	return "", false
}

// timeline is the one on which a replica received last: it stands in the names of the log's files.
// The data at rest may still name an earlier one. pg_rewind can keep a segment of a discarded, later timeline, but
// not its history file. The files of [settings.fillHistory] do not count.
func (c session) timeline(ctx context.Context) (uint64, error) {
	row, err := c.row(ctx, 1, "SELECT substr(name, 1, 8) FROM pg_ls_waldir() GROUP BY 1 HAVING bool_or(name ~ '^[0-9A-F]{24}$') "+
		"ORDER BY bool_or(CASE WHEN name LIKE '%.history' THEN coalesce(pg_read_file('pg_wal/' || name, 0, 1, true) <> '#', false) ELSE false END) DESC, 1 DESC LIMIT 1")
	if err != nil {
		return 0, err
	}
	return strconv.ParseUint(row[0], 16, 32)
}

// ownEnd is how far the log of a replica is.
const ownEnd = "greatest(coalesce(pg_last_wal_receive_lsn(), '0/0'), coalesce(pg_last_wal_replay_lsn(), '0/0'))"
