package mariadb

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// beatEvery is how often a watch looks after its server.
const beatEvery = 200 * time.Millisecond

// Watch looks after the server between operations.
func (a *Agent) Watch(ctx context.Context, req agents.Request, emit func(agents.Event)) error {
	s, problems := read(req.Params)
	if err := replicated.Watchable(a.cfg.Cluster, problems); err != nil {
		return err
	}
	op := a.operation(ctx, req, s)
	op.hold.latest.CompareAndSwap(nil, &op.s) // a server that an earlier daemon started gets a new password, too
	w := replicated.Watch{Resource: req.Resource, Server: &server{agent: a, op: op, emit: emit}, Jobs: &op.hold.jobs, Every: beatEvery, Emit: emit, Log: op.log}
	w.Run(ctx)
	return nil
}

// server is this node's, as a watch looks after it.
type server struct {
	agent *Agent
	op    operation
	conn  *session
	emit  func(agents.Event)

	partial bool // the data was seen to have run through a filter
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
	if v.op.hold.killed.Load() {
		why = "the cluster killed the server because it did not shut down"
	}
	if full := replicated.NoRoom(v.op.s.data); full != "" {
		why += "; " + full
	}
	return why
}

// Trouble is what the watch has found wrong for a while.
func (v *server) Trouble() string {
	if v.op.hold.lockedOut() {
		return "root cannot log in through the socket"
	}
	seen := &v.op.hold.view
	return cmp.Or(v.agent.gutted(v.op.s), seen.alone.Lasts(), seen.locked.Lasts(), seen.backlog.String(), seen.behind.Lasts(), seen.halted.Lasts(), seen.others.Lasts(), seen.standing().surplus(), v.agent.instance(v.op).Unreached(v.op.Node), v.agent.blocked(v.op))
}

// HangUp ends the connection.
func (v *server) HangUp() {
	if v.conn != nil {
		v.op.hold.watching.CompareAndSwap(v.conn, nil)
		v.conn.close()
		v.conn = nil
	}
}

// Closed tells the cluster that clients can not read here, and that this node can not be promoted. If that fails, the
// stop repeats it.
func (v *server) Closed(ctx context.Context, gone bool) {
	if gone {
		_ = v.agent.ended(ctx, v.op)
	}
	_ = v.agent.tell(ctx, v.op, false)
}

// Look finds the server.
func (v *server) Look() (int, error) { return v.agent.look(v.op.s) }

// connect opens the watch's connection. Without root's login nobody sees whether a replica follows,
// so clients do not read there. A primary goes on as it is: its commits wait if they have to.
func (v *server) connect(ctx context.Context) error {
	if !v.op.hold.justRefused() {
		c, err := v.agent.local(ctx, v.op.s)
		if err == nil {
			v.conn = &c
			v.op.hold.watching.Store(v.conn)
			_ = c.exec(ctx, "SET GLOBAL "+purgeAlone) // for a server that an earlier release has started
		}
		if !rootRefused(err) {
			return err
		}
	}
	rec, err := v.agent.record(v.op.s)
	if err == nil && rec.Primary != v.op.Node {
		err = v.agent.tell(ctx, v.op, false)
	}
	return errors.Join(errors.New("root cannot log in through the socket"), err)
}

// Maintain does the next thing for the server.
func (v *server) Maintain(ctx context.Context, tell func(string, ...any)) error {
	defer v.agent.instance(v.op).NoteHang(ctx)
	resource := v.op.Resource
	defer time.AfterFunc(replicated.ReachWithin, func() { v.emit(agents.NewEvent(resource, "the server does not answer")) }).Stop() // asks for a monitor
	if v.conn == nil {
		if err := v.connect(ctx); err != nil {
			return err
		}
	}
	if why := v.agent.gutted(v.op.s); why != "" {
		tell("%s", why)
	}
	v.op.hold.mu.Lock()
	defer v.op.hold.mu.Unlock()
	replica, err := v.conn.replica(ctx)
	if err != nil {
		return err
	}
	if err := v.conn.enforceSettings(ctx, v.op); err != nil {
		return err
	}
	v.agent.survey(v.op)
	v.agent.markMember(ctx, v.op, *v.conn)
	if replica {
		v.op.hold.counters = nil
		v.agent.keepComparing(v.op)
		for _, text := range v.op.hold.view.takeNews() {
			v.emit(agents.NewEvent(v.op.Resource, "%s", text))
		}
		v.op.hold.view.alone.Note(false)
		err := errors.Join(v.conn.stopEvents(ctx), v.inspect(ctx, tell), v.agent.follow(ctx, v.op, *v.conn, tell))
		if err != nil {
			v.noteTrouble(ctx, err)
		}
		return errors.Join(err, v.agent.tellLink(ctx, v.op, *v.conn))
	}
	v.op.hold.view.halted.Is("")
	v.conn.noteAlone(ctx, v.op)
	if rec, err := v.agent.record(v.op.s); err == nil && rec.Primary != "" && rec.Primary != v.op.Node {
		tell("this server accepts writes, but %s is the primary", rec.Primary) // the cluster makes a replica of it
		return v.agent.tell(ctx, v.op, false)
	}
	if err := v.agent.checkCounters(ctx, v.op, *v.conn); err != nil {
		v.op.log.Info("cannot check the primary's GTID state", "error", err)
	}
	for {
		more, err := v.agent.lead(ctx, v.op, *v.conn)
		if err != nil || !more {
			v.noteTrouble(ctx, err)
			v.agent.forgetPrimary(v.op)
			v.agent.accept(ctx, v.op)
			return errors.Join(err, v.agent.instance(v.op).Score(ctx, replicated.PrimaryScore), v.agent.instance(v.op).Serves(ctx, true), v.agent.instance(v.op).NotDetached(ctx))
		}
	}
}

// noteTrouble tells the monitors what has failed, or with nil that nothing has. The end of the watch
// breaks off a statement, and is no trouble of the server.
func (v *server) noteTrouble(ctx context.Context, err error) {
	if !errors.Is(ctx.Err(), context.Canceled) {
		v.op.hold.view.behind.Is(inWords(err))
	}
}

// inspect notes how far a replica is behind, and stops a replication that somebody has altered.
func (v *server) inspect(ctx context.Context, tell func(string, ...any)) error {
	if replicated.NoRoom(v.op.s.data) != "" { // the server would not answer
		return nil
	}
	status, err := v.conn.row(ctx, "SHOW SLAVE STATUS")
	if err != nil {
		return err
	}
	undone, err := v.agent.stopAltered(ctx, v.op, *v.conn, status)
	if undone != "" && err == nil {
		ev := agents.NewEvent(v.op.Resource, "%s was reverted, because every replica must confirm commits and be ready to take over", undone)
		ev.Mended = true
		v.emit(ev)
	}
	why := v.agent.partial(v.op)
	if why != "" || v.partial { // a person may have removed the file
		v.op.hold.view.stray(why, false)
	}
	if v.partial = why != ""; v.partial {
		tell("%s", why)
	}
	return errors.Join(err, v.conn.noteBacklog(ctx, v.op, status))
}

// noteApplied looks how far the data of a replica goes.
func (c session) noteApplied(ctx context.Context, op operation) (position, error) {
	text, err := c.value(ctx, "SELECT @@GLOBAL.gtid_current_pos")
	if err != nil {
		return nil, err
	}
	at, err := parsePosition(text)
	if err == nil {
		op.hold.view.applied.Store(&at)
	}
	return at, err
}

// noteBacklog looks how much of what a replica has received is not applied.
func (c session) noteBacklog(ctx context.Context, op operation, status map[string]string) error {
	applied, err1 := c.noteApplied(ctx, op)
	received, err2 := parsePosition(status["Gtid_IO_Pos"])
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	if op.hold.view.locked.Now() != "" {
		op.hold.view.backlog.Excuse(time.Now())
	}
	op.hold.view.backlog.Note(received, applied, time.Now())
	return nil
}

// surveyEvery is how often a server asks the others whether they would answer it in a failover.
const surveyEvery = 2 * time.Second

// unlockAfterPause delays the next run of a background task. Each run opens new connections, which load a busy server.
func unlockAfterPause(task *sync.Mutex) { time.AfterFunc(surveyEvery, task.Unlock) }

// survey notes which of the other servers does not let this node in: while replicas stay connected,
// a password that was changed shows nowhere else, and nobody could take over.
// A primary also measures the lags.
func (a *Agent) survey(op operation) {
	if !op.hold.surveying.TryLock() {
		return
	}
	a.tendLog(op)
	go func() {
		defer unlockAfterPause(&op.hold.surveying)
		ctx, cancel := context.WithTimeout(context.Background(), surveyEvery)
		defer cancel()
		if err := a.instance(op).ReportKept(ctx, time.Now()); err != nil {
			op.log.Debug("cannot report the kept data to the cluster", "error", err)
		}
		why, by, statuses := "", []string{}, map[string]map[string]string{}
		for _, r := range a.instance(op).Runs() {
			n, known := replicated.Find(a.cfg.Cluster, replicated.NodeOf(r))
			p, err := op.s.ask(ctx, n)
			statuses[n.Name] = p.status
			if known && objects(err) {
				why = fmt.Sprintf("the server on %s: %s", n.Name, inWords(err))
			}
			if known && refused(err) {
				by = append(by, r)
			}
		}
		op.hold.view.refusedBy.Store(&by)
		op.hold.view.others.Is(why)
		if !op.hold.justRefused() { // the watch's connection outlives root's login, and a promotion needs a new one
			if c, err := a.local(ctx, op.s); err == nil {
				// The next survey repeats a failed step. The stream comes first, because commits that wait for it block the others.
				_ = c.freeStuckStream(ctx, op)
				if !c.hasThread(ctx, "Info", "SHOW BINARY LOGS") { // a blocked statement keeps its connection after the agent has hung up
					a.measureLags(ctx, op, c, statuses)
					_ = c.recordManualRun(ctx, op.s)
				}
				c.close()
			}
		}
	}()
}

// forgetPrimary clears a new primary's replication settings. If the old primary is down, closing the connection takes a
// second or two, so this runs in the background.
func (a *Agent) forgetPrimary(op operation) {
	if op.hold.justRefused() || !op.hold.forgetting.TryLock() {
		return
	}
	go func() {
		defer unlockAfterPause(&op.hold.forgetting)
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		c, err := a.local(ctx, op.s)
		if err != nil {
			return
		}
		defer c.close()
		status, err := c.row(ctx, "SHOW SLAVE STATUS")
		replica, err2 := c.replica(ctx)
		if errors.Join(err, err2) == nil && status != nil && !replica {
			err = c.exec(ctx, "STOP SLAVE", "RESET SLAVE ALL")
		}
		if err != nil {
			op.log.Info("cannot clear replication settings for the previous primary yet", "error", err)
		}
	}()
}

// lead does the next thing that a primary has to do, and says whether there was any.
func (a *Agent) lead(ctx context.Context, op operation, c session) (bool, error) {
	v, err := a.scene(ctx, op, c)
	if err != nil {
		return false, err
	}
	do := replicated.Next(v)
	switch {
	case do.Write != nil:
		return true, a.write(ctx, op.s, Record(*do.Write))
	case do.Wait == nil:
		return false, nil
	}
	pid, err := a.look(op.s)
	if err != nil {
		return false, err
	}
	if *do.Wait {
		op.log.Info("commits are synchronous again: a replica is confirming them")
		return true, c.wait(ctx, pid)
	}
	op.log.Warn("commits are no longer synchronous: no replica is confirming them")
	return true, c.goAlone(ctx, pid)
}

// scene asks a primary. The order of the questions matters: see [replicated.Scene].
func (a *Agent) scene(ctx context.Context, op operation, c session) (replicated.Scene, error) {
	rec, err := a.record(op.s)
	if err != nil {
		return replicated.Scene{}, err
	}
	if rec.Primary != "" && rec.Primary != op.Node {
		return replicated.Scene{}, fmt.Errorf("this server accepts writes, but %s is the primary", rec.Primary)
	}
	v := replicated.Scene{Me: op.Node, Data: identity(op.s), Record: replicated.Record(rec), Runs: a.instance(op).Runs(), Mode: op.s.replication, SyncTimeout: op.s.syncTimeout}
	if v.System, err = c.system(ctx); err != nil {
		return v, err
	}
	patient, err := c.value(ctx, "SELECT @@GLOBAL.rpl_semi_sync_master_enabled AND @@GLOBAL.rpl_semi_sync_master_timeout="+never)
	if err != nil {
		return v, err
	}
	now, err := c.semiSync(ctx)
	if err != nil {
		return v, err
	}
	v.Waits = patient == "1" && now["status"] == "ON"
	v.Ready = now["status"] == "ON" && now["clients"] != "0"
	if !v.Ready && !v.Waits && now["clients"] != "0" { // the status changes with the next commit, which may be hours away
		v.Ready = a.caught(ctx, op, c, rec, false)
	}
	v.Stuck = op.hold.view.waited(now["clients"] == "0", now["wait_sessions"] != "0", now["get_ack"], time.Now())
	if v.Asks() {
		v.Caught = a.caught(ctx, op, c, rec, false)
	}
	return v, nil
}

// caught says whether a replica that is named in the record, or every one, has all that is in
// the primary's log at this moment.
func (a *Agent) caught(ctx context.Context, op operation, c session, rec Record, every bool) bool {
	mine, err := c.primaryPosition(ctx)
	if err != nil {
		return false
	}
	named := slices.DeleteFunc(a.instance(op).Runs(), func(r string) bool { return !slices.Contains(rec.With, r) })
	all, err := a.askAll(ctx, op, c, rec, named)
	if c.anyAhead(ctx, all) {
		return false
	}
	all = slices.DeleteFunc(all, func(o other) bool { return !o.at.Covers(mine) })
	return len(all) > 0 && (!every || err == nil && len(all) == len(named))
}

// follow does the next thing that a replica has to do.
func (a *Agent) follow(ctx context.Context, op operation, c session, tell func(string, ...any)) error {
	if rec, err := a.record(op.s); err == nil && (rec.Primary == "" || rec.Primary == op.Node) && op.hold.view.compared.Load() != nil {
		op.hold.view.stray(a.partial(op), false) // an operator has given up the primary with which the data was compared
		if err := a.dropStanding(ctx, op); err != nil {
			return err
		}
	}
	if out, err := a.withdraw(ctx, op, c); out {
		return err
	}
	if rec, _ := a.record(op.s); rec.Primary != "" && rec.Primary != op.Node && replicated.MemberOf(op.s.data) != rec.System {
		if foreign, err := a.foreign(ctx, op, c, rec, tell); foreign || err != nil { // before it gets a promotion score
			return err
		}
	}
	if err := a.tell(ctx, op, op.hold.view.astray() == ""); err != nil { // nobody is to read another database
		return err
	}
	rec, err := a.record(op.s)
	if err == nil {
		err = a.watchLocks(ctx, op, c, rec)
	}
	if err != nil || rec.Primary == "" || rec.Primary == op.Node {
		why := a.void(rec, op)
		if rec.Primary == "" {
			why = a.besideBackup(op)
		}
		if rec.Primary == "" && a.instance(op).Chosen(op.s.first) == "" {
			why = a.notFirst(op)
		}
		op.hold.view.behind.Is(cmp.Or(why, a.outdone(rec, op)))
		return err
	}
	n, known := replicated.Find(a.cfg.Cluster, rec.Primary)
	if !known || !slices.Contains(rec.With, a.instance(op).RunOn(op.Node)) {
		op.hold.view.behind.Is(a.unrecorded(op, rec))
		return nil
	}
	status, err := c.row(ctx, "SHOW SLAVE STATUS")
	if err != nil {
		return err
	}
	if status["Master_Host"] == n.Address && !outdated(status, op.hold.attached.Load(), op.s.replPass) {
		op.hold.view.behind.Is(map[bool]string{true: ioError(status)}[status["Slave_IO_Running"] != "Yes"])
		if status["Slave_IO_Running"] == "Yes" && status["Slave_SQL_Running"] == "Yes" {
			op.hold.view.stray("", false)        // a person may have mended it
			if status["Master_Log_File"] != "" { // the primary has taken its position
				a.accept(ctx, op)
			}
		}
		if status["Slave_IO_Running"] != "No" {
			op.hold.check(status, tell)
			return c.apply(ctx, status)
		}
		if status["Last_IO_Errno"] != "0" && status["Slave_SQL_Running"] == "Yes" && !op.hold.reconnect {
			op.hold.check(status, tell)
			return c.receive(ctx, op.hold)
		}
	}
	if (status == nil || status["Master_Host"] == n.Address) && time.Since(op.hold.retried) < time.Second {
		return nil // it has just failed
	}
	if foreign, err := a.foreign(ctx, op, c, rec, tell); foreign || err != nil {
		return err
	}
	if full := replicated.NoRoom(op.s.data); full != "" { // attach writes to InnoDB, which may not recover from failing at that
		op.hold.view.behind.Is(full)
		return nil
	}
	// What was confirmed by this server must not go with its relay log.
	at, err := c.position(ctx)
	if errors.Is(err, errDropped) { // the primary has those commits, but this run no longer does
		return errors.Join(a.register(ctx, op), c.exec(ctx, "RESET SLAVE ALL"))
	}
	if err != nil {
		return err
	}
	if err := c.exec(ctx, "STOP SLAVE IO_THREAD"); err != nil {
		return err
	}
	if op.hold.view.locked.Now() != "" { // the next steps would wait for the lock
		op.hold.view.behind.Is("a lock prevented this replica from following " + n.Name)
		return nil
	}
	if op.hold.view.backlog.String() != "" {
		op.hold.view.behind.Is("this replica is far behind, and must first apply its backlog of received transactions")
		return nil
	}
	if err := c.reach(ctx, at); err != nil {
		return err
	}
	if err := a.admit(ctx, op, c, n); errors.Is(err, errNotWritable) {
		op.hold.view.behind.Is(inWords(err))
		return nil
	} else if err != nil || op.hold.view.standing().Extra != "" {
		op.hold.retried = time.Now()
		return err
	}
	op.hold.reconnect = false
	op.log.Info("this replica has switched to another primary", "node", n.Name)
	if err := a.attach(ctx, op, c, n); err != nil {
		op.hold.retried = time.Now()
		return err
	}
	op.hold.view.behind.Is("")
	return nil
}

// tellLink lets the cluster know whether a replica receives from the primary.
func (a *Agent) tellLink(ctx context.Context, op operation, c session) error {
	rec, err := a.record(op.s)
	if err != nil {
		return err
	}
	follows, _ := a.observe(ctx, op, c)
	return op.hold.link.Tell(ctx, a.instance(op), rec.Primary, follows && op.hold.view.standing().lacks() == "", time.Now())
}

// unrecorded explains a replica that the record does not name.
func (a *Agent) unrecorded(op operation, rec Record) string {
	if a.cfg.Cluster.Attribute(rec.Primary, op.s.name+"-server") != "" {
		return "the primary on " + rec.Primary + " has not registered this replica yet"
	}
	return fmt.Sprintf("the last primary, on %[1]s, is not running, and this replica may lack its commits: bring the server on %[1]s back (if in standby, run crm node online)", rec.Primary)
}

// receive lets a replica connect again that has given up, for a reason that may have passed.
func (c session) receive(ctx context.Context, h *hold) error {
	if broken, _ := h.view.fault(); broken || h.view.standing().Extra != "" || time.Since(h.retried) < time.Second {
		return nil
	}
	h.retried = time.Now()
	return c.exec(ctx, "START SLAVE IO_THREAD")
}

// ioError is why a replica has no connection to its primary.
func ioError(status map[string]string) string {
	text := status["Last_IO_Error"]
	if _, why, ok := strings.Cut(text, "message: "); ok {
		text = why
	}
	number, _ := strconv.ParseUint(status["Last_IO_Errno"], 10, 16) // 0 has no remedy
	if what := remedy(uint16(number)); what != "" {
		text += ": " + what
	}
	return text
}

// outdated says whether a replica is kept out for a password that has changed since it was told to follow.
func outdated(status map[string]string, told *string, now string) bool {
	number, _ := strconv.ParseUint(status["Last_IO_Errno"], 10, 16)
	return status["Slave_IO_Running"] != "Yes" && remedy(uint16(number)) != "" && (told == nil || *told != now)
}

// check tells of a replica that can not follow by itself.
func (h *hold) check(status map[string]string, tell func(string, ...any)) {
	switch broken, _ := h.view.fault(); {
	case broken:
		return
	case status["Last_SQL_Errno"] != "0" && status["Slave_SQL_Running"] == "No":
		h.view.stray("replication has stopped: "+status["Last_SQL_Error"], false)
	case strings.Contains(status["Last_IO_Error"], "Binary log is not open"):
		return // a server that was started by hand answers in the primary's place, which says nothing of this data
	case status["Last_IO_Errno"] == "1236": // ER_MASTER_FATAL_ERROR_READING_BINLOG: the primary lacks the binary log from this position on
		h.view.strayBehind("this server cannot replicate from the primary: " + status["Last_IO_Error"])
	default:
		return
	}
	tell("%s", h.view.astray())
}

// merit is the promotion score of a replica.
func (a *Agent) merit(rec Record, op operation) string {
	switch {
	case op.hold.view.astray() != "" || op.hold.lockedOut():
		return ""
	case a.void(rec, op) != "" || a.outdone(rec, op) != "":
		return ""
	case rec.Primary == op.Node:
		return "900"
	case op.hold.view.standing().rows.Altered:
		return ""
	case rec.Primary != "" && replicated.NoRoom(op.s.data) != "": // its promotion would hang
		return ""
	case slices.Contains(rec.With, a.instance(op).RunOn(op.Node)) && a.instance(op).Replaceable(replicated.Record(rec)):
		// A promotion has to ask the other replicas. It would fail if they refuse this node's password, and
		// the restart after that would keep all of them from being promoted.
		if by := op.hold.view.refusedBy.Load(); by != nil && slices.ContainsFunc(*by, func(r string) bool { return slices.Contains(rec.With, r) }) {
			return ""
		}
		if a.instance(op).Closed() != "" {
			return "600"
		}
		if op.hold.view.locked.Lasts() != "" || op.hold.view.backlog.String() != "" || a.instance(op).Detached() || a.instance(op).Flaw() != "" { // whoever is promoted fetches what it lacks
			return "700"
		}
		return "800"
	case rec.Primary == "" && a.notFirst(op) == "":
		return "10"
	}
	return ""
}
