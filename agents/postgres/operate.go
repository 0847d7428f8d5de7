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
	"syscall"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/logfile"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// start makes a replica run. Where its data has to be copied or rewound first, the instance
// counts as started while that goes on.
func (a *Agent) start(ctx context.Context, op operation) error {
	if a.cfg.Cluster == nil {
		return errors.New("this operation needs a running daemon")
	}
	a.instance(op).TellData(ctx)
	if r, err := look(op.s.data); err != nil || r == nil {
		if err := a.validate(ctx, op); replicated.Refused(err) {
			return err
		}
		a.tellEnd(ctx, op)
	}
	if last := op.hold.latest.Swap(&op.s); last != nil && last.data != op.s.data { // the agent's findings describe other data
		op.hold.view.found()
	}
	j := a.begin(op)
	for {
		select {
		case <-j.Done():
			if j.Err() != nil {
				return j.Err()
			}
			return a.apply(ctx, op)
		case <-ctx.Done():
			return a.notReady(ctx, op, j)
		case <-j.Long():
			return replicated.Says(agents.OK, "%s", j.Doing())
		}
	}
}

// apply lets the cluster know how much a replica wants to be promoted, so that nobody has to
// wait for the watch.
func (a *Agent) apply(ctx context.Context, op operation) error {
	rec, err := a.record(op.s)
	if err != nil {
		return err
	}
	r, err := look(op.s.data)
	if err != nil || r == nil {
		return err
	}
	c, err := op.s.local(ctx, r)
	if refusal := loginRefusal(err); refusal != nil {
		return replicated.Says(agents.OK, "the server refuses the agent's login (%s): %s", refusal.Message, op.s.remedy(refusal))
	}
	if err != nil {
		return err
	}
	defer c.close()
	score, err := a.merit(ctx, op, c, rec)
	if err := errors.Join(err, a.tellFolder(ctx, op), a.instance(op).Score(ctx, score), a.instance(op).Serves(ctx, op.hold.view.Deaf.String() == "" && a.held(op) == "" && !op.isDelayed())); err != nil {
		op.log.Debug("cannot set the promotion score yet", "error", err)
	}
	return nil
}

// stop ends the server and any job on its data.
func (a *Agent) stop(ctx context.Context, op operation) error {
	op.hold.jobs.Drop()
	defer op.hold.progress.Store(nil)
	remark := a.shutDown(ctx, op, op.Timeout*3/4)
	if replicated.Refused(remark) {
		return remark
	}
	_ = os.Remove(a.adoptedConfig(op.s)) // a start removes it too
	if a.cfg.Cluster != nil {
		if err := errors.Join(a.instance(op).Score(ctx, ""), a.instance(op).Serves(ctx, false), a.instance(op).Flag(ctx, replicated.Hindered, false), a.instance(op).Flag(ctx, wantedFlag, false),
			a.instance(op).TellUnreached(ctx, nil), a.instance(op).NotDetached(ctx)); err != nil {
			op.log.Debug("cannot clear the promotion score", "error", err) // a node that is stopped is not promoted either way
		}
	}
	return remark
}

// tellKilled is the remark of an operation that had to end the server as in a crash, or nil.
func (a *Agent) tellKilled(op operation, after time.Duration) error {
	if after == 0 {
		return nil
	}
	after = after.Round(100 * time.Millisecond)
	op.log.Warn("the server did not shut down in time and was killed", "after", after)
	return replicated.Killed(after, a.serverLog(op).Path, op.s.data)
}

// monitor tells the role.
func (a *Agent) monitor(ctx context.Context, op operation) error {
	a.instance(op).TellData(ctx) // a probe also reaches the nodes that start no instance
	if j := op.hold.jobs.Current(); j != nil {
		brief, cancel := context.WithTimeout(ctx, min(op.Timeout/4, 2*time.Second))
		_ = j.Await(brief) // the restart after a demotion is no fault; its result is read below
		cancel()
		select {
		case <-j.Done():
			if j.Err() != nil {
				return j.Err()
			}
		default:
			return replicated.Says(agents.Degraded, "%s", j.Doing())
		}
	}
	r, err := look(op.s.data)
	if err != nil {
		return err
	}
	if r == nil {
		a.tellEnd(ctx, op)
		return replicated.NoServer(op.Request, family(op.s.data))
	}
	if err := logfile.Trim(op.s.ownLog(a.cfg)); err != nil { // logrotate has the others
		op.log.Debug("cannot truncate the server log", "error", err)
	}
	if err := a.writePassword(op.s); err != nil {
		op.log.Warn("cannot update the password file", "error", err)
	}
	a.noteWALLink(ctx, op)
	var c session
	if hung := op.hold.hung.Connect(ctx, op.Timeout, func(ctx context.Context) error { c, err = op.s.local(ctx, r); return err }); hung != nil {
		return hung
	}
	if refusal := loginRefusal(err); refusal != nil {
		return a.monitorLockedOut(ctx, op, r, refusal)
	}
	if err != nil {
		return fmt.Errorf("server %d accepts no connections: %w", r.pid, err)
	}
	defer c.close()
	if yes, primary := a.adoptable(ctx, op, c); yes {
		if err := a.adopt(ctx, op, c, r, primary); replicated.Refused(err) {
			return fmt.Errorf("server %d was started outside the cluster, and cannot be adopted: %w", r.pid, err)
		}
	}
	row, err := c.row(ctx, 2, "SELECT pg_is_in_recovery(), "+governingConfig)
	void, usurper := op.hold.view.void.Now(), op.hold.view.usurper.Now()
	flaw := ""
	if err == nil && row[1] == a.ownConfig(op.s) {
		flaw = a.examine(ctx, op, c, row[0] == "f")
	}
	switch {
	case err != nil:
		return fmt.Errorf("server %d does not answer: %w", r.pid, err)
	case row[1] != a.ownConfig(op.s):
		return fmt.Errorf("server %d was started outside the cluster, with %s, so it lacks the cluster's settings", r.pid, row[1])
	case row[0] == "f" && usurper != "":
		return errors.New(usurper)
	case row[0] == "f":
		why, local := a.stalled(ctx, op, c)
		if err := a.instance(op).Commits(ctx, why, local, func() string { return a.tryCommit(ctx, op, c, r) }); err != nil {
			return replicated.CannotRestart(c.configError(ctx) != "", err)
		}
		if why := a.misconfigured(ctx, op, c); why != "" {
			return replicated.CannotRestart(true, replicated.Says(agents.DegradedMaster, "%s", why))
		}
		if flaw != "" {
			return a.instance(op).Flawed(agents.DegradedMaster, flaw)
		}
		if why := cmp.Or(c.expiry(ctx, op.s), c.md5Password(ctx, op.s)); why != "" {
			return replicated.Says(agents.DegradedMaster, "%s", why)
		}
		if pending, _ := a.pendingLimit(ctx, op.s, r); pending != "" {
			return replicated.Says(agents.DegradedMaster, "%s: run crm resource restart %s", pending, op.s.name)
		}
		if why := cmp.Or(op.hold.view.gap.Lasts(), a.archiveBehind(ctx, op, c), c.idleSlot(ctx, muchWAL), lostWALLink(op.s.data), op.hold.view.trial.Late.String()); why != "" {
			return replicated.Says(agents.DegradedMaster, "%s", why)
		}
		return replicated.Says(agents.RunningMaster, "")
	}
	_ = a.instance(op).Stalled(ctx, "")
	if why := op.hold.view.astray(); why != "" {
		return a.diverged(op, why)
	}
	if why := a.held(op); why != "" {
		return replicated.Says(agents.Degraded, "%s", why)
	}
	if full := noRoom(op.s.data); full != "" {
		return replicated.Says(agents.Degraded, "%s: this replica cannot keep up with the primary", full)
	}
	if why := a.misconfigured(ctx, op, c); why != "" {
		return replicated.CannotRestart(true, replicated.Says(agents.Degraded, "%s", why))
	}
	if why := cmp.Or(flaw, a.stale(ctx, op, c), op.hold.view.conflict.Lasts()); why != "" {
		return a.instance(op).Flawed(agents.Degraded, why)
	}
	if void != "" {
		return replicated.Says(agents.Degraded, "this replica may not become primary: %s", void)
	}
	if why := op.hold.view.alone.Now(); why != "" {
		return replicated.Says(agents.Degraded, "this replica is not replicating: %s", why)
	}
	if why := a.shutOut(ctx, op); why != "" {
		return replicated.Says(agents.Degraded, "this replica would be unable to reconnect, for example after a failover: %s", why)
	}
	if why := op.hold.view.slotless.Now(); why != "" {
		return a.loadSlots(ctx, op, c, why)
	}
	if why := cmp.Or(c.idleSlot(ctx, muchWAL), lostWALLink(op.s.data)); why != "" {
		return replicated.Says(agents.Degraded, "%s", why)
	}
	if pending, needed := a.pendingLimit(ctx, op.s, r); needed {
		return replicated.Says(agents.OK, "%s, because a replica's setting must not be lower than the primary's", pending)
	} else if pending != "" {
		return replicated.Says(agents.Degraded, "%s: %s", pending, a.instance(op).HowToRestart())
	}
	return nil
}

// stalled returns the arguments of [replicated.Instance.Commits].
func (a *Agent) stalled(ctx context.Context, op operation, c session) (why string, local error) {
	if full := noRoom(op.s.data); full != "" {
		return "", fmt.Errorf("%s: %w%s", full, replicated.ErrFull, a.roomRemedy(op))
	}
	row, err := c.row(ctx, 4, "SELECT current_setting('listen_addresses'), current_setting('synchronous_standby_names'), "+
		"NOT EXISTS (SELECT FROM pg_stat_replication WHERE sync_state = 'sync'), "+refusesClients)
	if err != nil {
		return "", nil
	}
	alone := row[2] == "t"
	op.hold.view.unconfirmed.Note(alone && op.s.replication == Strict)
	if alone {
		if why := c.configError(ctx); why != "" && row[1] != "" { // the server takes no order to stop waiting
			return why, nil
		}
		if why := op.hold.view.unconfirmed.Lasts(); why != "" {
			return why, nil
		}
	}
	return cmp.Or(a.instance(op).NotServing(row[0], "*", listenEverywhere), row[3]), nil
}

// refusesClients is the reason why an ordinary client could not write, or "". A trial write would not show all of
// these, because the agent is a superuser. The server stops assigning transaction IDs three million before a wraparound.
const refusesClients = `CASE
	WHEN (SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()) >= (SELECT
		sum(setting::int * CASE name WHEN 'max_connections' THEN 1 ELSE -1 END) FROM pg_settings
		WHERE name IN ('max_connections', 'superuser_reserved_connections', 'reserved_connections'))
		THEN 'all connections are in use: close some, or raise max_connections'
	WHEN current_setting('transaction_read_only') = 'on' THEN 'clients cannot write, because default_transaction_read_only is on'
	WHEN (SELECT max(age(datfrozenxid)) FROM pg_database) > 2144483000 THEN 'the server is running out of transaction IDs: run VACUUM in every database'
	ELSE '' END`

// demote turns a primary into a replica. The server shuts down cleanly, so the replicas get all of its WAL.
func (a *Agent) demote(ctx context.Context, op operation) error {
	r, err := look(op.s.data)
	if err != nil {
		return err
	}
	if r == nil {
		if j := op.hold.jobs.Current(); j != nil && !j.Ended() {
			return nil // it is being made a replica already
		}
		return endLeftovers(ctx, op.s.data) // the watch has told that it ended; a backend might still commit
	}
	if replica := !op.hold.hung.Load() && checkpointPrimary(ctx, op, r); replica {
		return nil
	}
	remark := a.shutDown(ctx, op, min(op.Timeout/2, a.instance(op).StopGrace(op.Timeout)))
	if replicated.Refused(remark) {
		return remark
	}
	if at, err := op.s.control(ctx); err == nil && at.state == "shut down" {
		if rec, err := a.record(op.s); err == nil && rec.Primary == op.Node {
			rec.End = at.end.String()
			if w, err := openWAL(&op.s); err == nil {
				if w.close(); rec.Archive != nil {
					rec.Archive = a.archiveNow(op, rec, w.start(at.end), w.segment)
				}
			}
			if err := a.write(ctx, op.s, rec); err != nil {
				op.log.Info("cannot report the final WAL position to the next primary", "error", err)
			}
		}
	}
	a.begin(op)
	a.instance(op).Resign(ctx)
	return remark
}

// checkpointPrimary writes a checkpoint while clients are still served, so that the one at the end is
// short. It says whether the server is a replica instead. A server that hangs gets no checkpoint.
func checkpointPrimary(ctx context.Context, op operation, r *running) (replica bool) {
	brief, cancel := context.WithTimeout(ctx, min(op.Timeout/8, hangLimit))
	defer cancel()
	c, err := op.s.local(brief, r)
	if err != nil {
		return false
	}
	defer c.close()
	row, err := c.row(brief, 1, "SELECT pg_is_in_recovery()")
	if err != nil || row[0] == "t" {
		return err == nil
	}
	short, cancel := context.WithTimeout(ctx, op.Timeout/4)
	defer cancel()
	_, _ = c.rows(short, "CHECKPOINT") // the shutdown does what is left
	return false
}

// reload takes over changed parameters. The watch goes by them from now on, and tells the server.
func (a *Agent) reload(_ context.Context, op operation) error {
	op.hold.latest.Store(&op.s)
	return nil
}

// validate says what this node lacks.
func (a *Agent) validate(ctx context.Context, op operation) error {
	s := op.s
	o, err := ownerOf(s.user)
	if err != nil {
		return replicated.Says(agents.ErrInstalled, "%v", err)
	}
	for _, program := range []string{"postgres", "pg_controldata", "pg_rewind", "pg_basebackup"} {
		if path := s.program(program); !isFile(path) {
			return replicated.Says(agents.ErrInstalled, "%s", s.whyNoProgram(path))
		}
	}
	r, _ := look(s.data)
	switch why := s.unsupported(ctx); {
	case why != "" && r == nil:
		return replicated.Says(agents.ErrInstalled, "%s", why)
	case why != "" && !op.Routine: // monitors tell it
		return replicated.Unstartable(why)
	}
	if !isFile(s.configFile()) && hasData(s.data) {
		return replicated.Says(agents.ErrInstalled, "there is no %s on this node", s.configFile())
	}
	if wrong := a.unfit(op); wrong != nil {
		return wrong
	}
	info, err := os.Stat(s.data)
	if errors.Is(err, os.ErrNotExist) {
		if _, err := os.Stat(filepath.Dir(s.data)); err != nil {
			return replicated.Says(agents.ErrInstalled, "there is no directory %s on this node", filepath.Dir(s.data))
		}
		if op.Routine {
			return nil
		}
		return replicated.Says(agents.OK, "%s does not exist on this node yet: a copy of the primary's data will be made there", s.data)
	}
	if err != nil {
		return replicated.Says(agents.ErrInstalled, "%v", err)
	}
	if st, ok := info.Sys().(*syscall.Stat_t); ok && st.Uid != o.UID {
		return replicated.Says(agents.ErrInstalled, "%s is not owned by %s", s.data, s.user)
	}
	if op.Routine { // monitors find the faults among the rest, and the remarks may be intended
		return nil
	}
	if op.Action != agents.ValidateAll || !hasData(s.data) {
		return replicated.Remarks(s.unreachable())
	}
	why := s.unstartable(ctx, s.configFile()) // a start finds that out by itself
	if r != nil {
		if why = cmp.Or(why, a.badFilesNow(ctx, op, r)); why != "" {
			return replicated.Unstartable(why)
		}
		if err := a.checkAdoption(ctx, op, r); err != nil {
			return replicated.Says(agents.ErrConfigured, "the running server cannot be adopted: %v", err)
		}
	}
	if why != "" {
		return replicated.Remarks(why)
	}
	return replicated.Remarks(s.unreachable(), s.unusedOptions(), s.slots(ctx), a.unlikeWAL(op), a.unlikePrimary(ctx, op))
}

// unreachable is the remark on a server that listens on its own node only, or "".
func (s *settings) unreachable() string {
	if at := settingIn(s.configFile(), "listen_addresses", 0); isFile(s.configFile()) && (at == "" || at == "localhost") {
		return "replicas on other nodes cannot reach this server: set listen_addresses = '*' in " + s.configFile()
	}
	return ""
}

// whyNoProgram explains a program that is not found. Programs are found by the version of the data,
// so a wrong data folder hides them, too.
func (s *settings) whyNoProgram(path string) string {
	if s.bin != "" || s.version() != "" {
		return fmt.Sprintf("there is no %s on this node: install PostgreSQL, or set bin to its directory", path)
	}
	entries, _ := os.ReadDir(s.data) // a folder that is missing has no database below it
	for _, e := range entries {
		if below := filepath.Join(s.data, e.Name()); hasData(below) || debian().MatchString(below) && e.IsDir() {
			return fmt.Sprintf("parameter data: %s holds no database: did you mean %s?", s.data, below)
		}
	}
	return fmt.Sprintf("parameter data: %s holds no database, so the version of %s to run is unknown: check the path; if this is a new replica, set the parameter bin", s.data, path)
}

// unfit says what is wrong with the parameters as far as that shows in the cluster.
func (a *Agent) unfit(op operation) error {
	for _, name := range []string{"promoted-max", "master-max"} {
		if n, err := strconv.Atoi(op.Meta[name]); err == nil && n > 1 {
			return replicated.Says(agents.ErrConfigured, "%s = %d: a database can have only one primary", name, n)
		}
	}
	if a.cfg.Cluster == nil || op.Action != agents.ValidateAll {
		return nil
	}
	if err := replicated.CheckFirst(a.cfg.Cluster, op.s.first); err != nil {
		return err
	}
	for _, node := range slices.Concat(op.s.neverSync, op.s.delayed) {
		if _, member := a.node(node); !member && !op.Routine {
			return replicated.Says(agents.ErrConfigured, "parameter delayed or never-synchronous: %q is not a cluster member", node)
		}
	}
	if now := op.hold.latest.Load(); now != nil && now.data != op.s.data && hasData(now.data) && !hasData(op.s.data) {
		return replicated.Says(agents.ErrInstalled, "parameter data: %s holds no database, but this node has a database in %s: check the path", op.s.data, now.data)
	}
	return nil
}
