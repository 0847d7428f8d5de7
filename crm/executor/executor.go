package executor

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/node/nameserver"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/check"
	"github.com/holdfast-ha/holdfast/internal/sleep"
	"github.com/holdfast-ha/holdfast/policy"
)

// Config is what an executor needs.
type Config struct {
	Node        string
	Incarnation uint64
	// Agents finds the agent for a class, provider and type.
	Agents func(agents.Spec) (agents.Agent, error)
	// Report brings a result to the log. It returns the log's index without an
	// error when the log has it or has refused it for good; otherwise it is called
	// again.
	Report func(context.Context, state.Result) (uint64, error)
	// Regained is called when a missing prerequisite that made an operation fail is available
	// again. operation is, for example, "start_0" or "monitor_10000". May be nil.
	Regained func(ctx context.Context, resource, operation string)
	// FoundAside is called when a probe or a start finds the resource's disk mounted on another directory. The
	// probe's result, which may lead to a start elsewhere, is reported after it returns. May be nil.
	FoundAside func(ctx context.Context, resource, directory string)
	// Log tells when the cluster had no leader. May be nil.
	Log LogWaits
	// Names says whether name servers answer. Nil if nobody needs them.
	Names *nameserver.Watch
	// LeftAlone reports whether a resource is unmanaged or in maintenance on this node. May be
	// nil.
	LeftAlone func(resource string) bool
	// RuledOut reports whether the configuration keeps a resource off this node. May be nil.
	RuledOut func(resource string) bool
	// CheckFromPeer has another node run a check, and reports whether one has. turn selects the node.
	// If a node is up but has not answered, the answer is Unable. May be nil.
	CheckFromPeer func(ctx context.Context, resource string, c check.Check, turn int) (check.Answer, bool)
	// Admit is called before each order, which is void unless ok. release is called once [Runs] reflects the result. May be nil.
	Admit func(context.Context, *state.Operation) (release func(), ok bool)
	// Secret returns the value behind a secret reference.
	Secret func(name string) (string, error)
	// Sensitive lists the values in these parameters that the configuration marks as sensitive.
	// May be nil.
	Sensitive func(params map[string]string) []string
	// RunDir keeps Runs for the next daemon. It must be empty after a boot of the
	// machine. "" keeps them in memory only.
	RunDir string
	Logger hclog.Logger
}

// Executor runs this node's operations.
type Executor struct {
	cfg    Config
	ctx    context.Context
	cancel context.CancelFunc
	wg     sync.WaitGroup

	mu        sync.Mutex
	ledger    Ledger
	lanes     map[string]*lane
	out       map[string]*lane
	monitored MonitoredResources
	alone     LocalEnds
	state     *state.State // of the latest Sync
	runs      Runs
	commands  commands
	monitors  map[string]*monitorSet // the goroutines of each monitored resource

	kept   map[string]keptState          // what the files of runs say
	lacks  map[string]*lack              // what has failed for lack of something, by resource
	checks map[string]context.CancelFunc // recurring monitors that run at this moment, by resource
	starts map[string]startInProgress    // by operation
	held   map[string]secretValues       // the secrets that each resource runs with

	repeats    map[string]int    // by the key of an ordered monitor, how often its result was withheld
	endedAlone map[string]string // by resource, its last operation if that was a stop or demote without an order

	inherited []*state.Operation // the orders of earlier incarnations, until their resources are adopted or stopped
	adopted   bool               // the resources of an earlier incarnation have been adopted
	reported  map[string]uint64  // per resource, the index of its last report
}

// New makes an executor that does nothing until Sync.
func New(cfg Config) *Executor {
	ctx, cancel := context.WithCancel(context.Background())
	e := &Executor{
		cfg: cfg, ctx: ctx, cancel: cancel,
		ledger: Ledger{Node: cfg.Node, Incarnation: cfg.Incarnation}, lanes: map[string]*lane{}, out: map[string]*lane{},
		monitored: MonitoredResources{}, monitors: map[string]*monitorSet{}, reported: map[string]uint64{},
		kept: map[string]keptState{}, checks: map[string]context.CancelFunc{}, lacks: map[string]*lack{},
		starts: map[string]startInProgress{}, endedAlone: map[string]string{}, repeats: map[string]int{},
	}
	var err error
	if e.runs, err = readRuns(cfg.RunDir); err != nil {
		cfg.Logger.Warn("using only the cluster history to determine which resources were started before the daemon restarted", "error", err)
	}
	e.held, e.inherited = readSecrets(cfg.RunDir, e.runs), e.runs.Orders()
	return e
}

// Close ends all work. Resources keep running; operations under way are
// cancelled.
func (e *Executor) Close() {
	e.cancel()
	e.mu.Lock()
	for _, c := range e.monitors {
		c.stop()
	}
	e.mu.Unlock()
	e.wg.Wait()
}

// Sync takes on what the state orders. It returns at once; calling it with any
// newer state loses nothing, because an order stays in the state until it is
// answered.
func (e *Executor) Sync(s *state.State) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.ctx.Err() != nil {
		return
	}
	e.state = s
	me := s.Nodes[e.cfg.Node]
	adopted := e.adopt(s)
	for _, op := range e.ledger.Take(s) {
		e.interrupt(op)
		e.noteStart(s, op)
		e.enqueue(e.lanes, op.Action.HistoryID, func() { e.carryOut(op) })
	}
	e.endSuperseded(s)
	for _, name := range adopted {
		c := e.monitors[name]
		e.enqueue(e.lanes, name, func() { e.lookOnce(c, name, "found when the daemon started") })
	}
	if e.ledger.Member(s) {
		settled := func(name string) bool { return !e.busyLane(name) && !e.owes(name) && s.Index >= e.reported[name] }
		for _, name := range e.monitored.DropUnknown(me, settled) {
			e.syncMonitors(name)
		}
	}
}

// MayRun are the resources that this boot of the machine has made run, or found, and not stopped.
func (e *Executor) MayRun() map[string]bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.runs.Names()
}

// owed says whether an order is still in force.
func (e *Executor) owed(id string) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.ledger.Owed(id)
}

// lane runs functions one after the other. It and its goroutine exist only while
// there is something to run.
type lane struct{ queue []func() }

// enqueue adds work to a lane. e.mu is held.
func (e *Executor) enqueue(lanes map[string]*lane, name string, f func()) {
	if e.ctx.Err() != nil {
		return
	}
	if l := lanes[name]; l != nil {
		l.queue = append(l.queue, f)
		return
	}
	l := &lane{queue: []func(){f}}
	lanes[name] = l
	e.wg.Go(func() {
		for {
			e.mu.Lock()
			if len(l.queue) == 0 || e.ctx.Err() != nil {
				delete(lanes, name)
				e.mu.Unlock()
				return
			}
			next := l.queue[0]
			l.queue = l.queue[1:]
			e.mu.Unlock()
			next()
		}
	})
}

// carryOut runs one ordered operation in its resource's lane.
func (e *Executor) carryOut(op *state.Operation) {
	a := &op.Action
	log := e.cfg.Logger.With("resource", a.Resource, "action", a.Task, "op", op.ID)
	if !e.owed(op.ID) {
		log.Info("operation skipped: it became obsolete while queued")
		return
	}
	if e.cfg.Admit != nil {
		release, ok := e.cfg.Admit(e.ctx, op)
		if !ok {
			log.Info("operation skipped: it is obsolete, or this node has no watchdog lease")
			e.void(op)
			return
		}
		defer release()
	}
	if e.outdated(op) {
		log.Info("skipping an outdated operation: the cluster scheduled it before learning that this node had stopped resources after losing quorum")
		e.void(op)
		return
	}
	op = e.before(op)
	if a.Task == policy.TaskCancel || a.Task == policy.TaskDelete {
		e.report(op, a.HistoryID, Record(agents.Result{Status: agents.Done})) // there is nothing to ask the agent
		return
	}
	if !e.awaitStartDelay(a) {
		return
	}
	res, nameless := e.runOrder(op)
	if e.ctx.Err() != nil {
		return // the daemon ends: the next one finds out what is true
	}
	if e.orderAgain(op, res) {
		log.Info("the result is inconclusive, so the operation will be repeated", "result", res.String())
		e.void(op)
		return
	}
	rec := e.runsWith(e.ctx, op, e.afterwards(op, res))
	log.Info("operation done", "result", res.String(), "took", res.Finished.Sub(res.Started).Round(time.Millisecond))
	if e.missesNothing(a, rec) {
		rec.Status, rec.RC, rec.ExitReason = policy.OpDone, int64(agents.NotRunning), ""
	} else if rec.RC != int64(res.Code) {
		log.Info("the resource has not been started since this machine booted, so there is nothing to stop")
	}
	e.report(op, a.HistoryID, rec)
	if op.Refresh == nil {
		e.regain(op, recordOf(a), res, nameless)
	}
}

// void ends an order without a record, so that the controller decides again.
func (e *Executor) void(op *state.Operation) {
	name := op.Action.HistoryID
	e.send(name, state.Result{Op: op.ID, Node: e.cfg.Node, Incarnation: e.cfg.Incarnation, Resource: name, Void: true}, nil)
}

// awaitStartDelay waits for an order's start-delay, and returns false if the daemon ends
// first. Only the ordered run waits: a monitor's repetitions and checks after an event do not.
func (e *Executor) awaitStartDelay(a *policy.Action) bool {
	if a.StartDelayMS <= 0 {
		return true
	}
	return sleep.For(e.ctx, time.Duration(a.StartDelayMS)*time.Millisecond) == nil
}

// before stops the monitors that an operation would disturb, and returns the operation as
// the agent needs it.
func (e *Executor) before(op *state.Operation) *state.Operation {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.endAwait(&op.Action)
	e.keepEndedAlone(op.Action.HistoryID, "")
	op = e.runs.Before(e.monitored.Before(op))
	e.keepRun(op.Action.HistoryID)
	e.syncMonitors(op.Action.HistoryID)
	return op
}

// missesNothing reports whether a probe has found a resource not installed on a node that may never run it.
// The engine takes that for stopped anyway, and people should not be told of a failure.
func (e *Executor) missesNothing(a *policy.Action, rec policy.OpRecord) bool {
	lacks := rec.Status == policy.OpNotInstalled || rec.Status == policy.OpDone && rec.RC == int64(agents.ErrInstalled)
	return lacks && a.Task == policy.TaskMonitor && a.IntervalMS == 0 && e.cfg.RuledOut != nil && e.cfg.RuledOut(a.Resource)
}

// afterwards starts monitoring a resource that the operation left running, and returns the
// record for the log.
func (e *Executor) afterwards(op *state.Operation, res agents.Result) policy.OpRecord {
	e.mu.Lock()
	defer e.mu.Unlock()
	switch rec := Record(res); {
	case op.Adopts(rec):
		delete(e.runs, op.Action.HistoryID)
		delete(e.monitored, op.Action.HistoryID)
	case op.Refresh != nil:
		return rec
	}
	e.monitored.After(op, res)
	rec := e.runs.After(op, res)
	e.keepRun(op.Action.HistoryID)
	e.syncMonitors(op.Action.HistoryID)
	return rec
}

// run asks the agent.
func (e *Executor) run(ctx context.Context, op *state.Operation) agents.Result {
	started := time.Now()
	res := e.ask(ctx, op)
	if res.Started.IsZero() {
		res.Started = started
	}
	if res.Finished.IsZero() {
		res.Finished = time.Now()
	}
	return res
}

func (e *Executor) ask(ctx context.Context, op *state.Operation) agents.Result {
	agent, err := e.cfg.Agents(specOf(op))
	if err != nil {
		return agents.Result{Status: agents.NotInstalled, Code: agents.ErrInstalled, Reason: err.Error()}
	}
	return e.askWithSecrets(ctx, agent, op)
}

func specOf(op *state.Operation) agents.Spec {
	return agents.Spec{Class: op.Class, Provider: op.Provider, Type: op.Type}
}

// request turns an operation into what an agent is asked.
func (e *Executor) request(op *state.Operation, secrets secretValues) agents.Request {
	a := &op.Action
	params, _ := secrets.reveal(a)
	delete(params, policy.CheckParameter)
	meta := map[string]string{"on_node": e.cfg.Node, "on_node_uuid": e.cfg.Node}
	maps.Copy(meta, a.Meta)
	timeout := time.Duration(a.TimeoutMS) * time.Millisecond
	if timeout <= 0 {
		timeout = 20 * time.Second
	}
	return agents.Request{
		Resource: a.HistoryID, Agent: specOf(op), Action: agents.Action(a.Task), Interval: time.Duration(a.IntervalMS) * time.Millisecond,
		Timeout: timeout, Params: params, Meta: meta, Node: e.cfg.Node,
		Returns: op.Returns, LetGo: a.Meta[state.LetGo] == "true", Released: a.Meta[state.Released] == "true" && fresh(op),
	}
}

// fresh says whether an order was given just now, by the clocks of its leader and this
// node. What was true when it was given need not be true any more after a pause.
func fresh(op *state.Operation) bool { return time.Since(time.UnixMilli(op.At)).Abs() < 2*time.Second }

// statuses maps an agent's way of ending to the history's.
var statuses = map[agents.Status]int64{
	agents.Done: policy.OpDone, agents.TimedOut: policy.OpTimeout, agents.Failed: policy.OpError,
	agents.Cancelled: policy.OpCancelled, agents.NotInstalled: policy.OpNotInstalled, agents.NotSupported: policy.OpNotSupported,
}

// Record converts an agent's result to a history record.
func Record(r agents.Result) policy.OpRecord {
	status, ok := statuses[r.Status]
	if !ok {
		status = policy.OpError
	}
	rec := policy.OpRecord{RC: int64(r.Code), Status: status, ExitReason: r.Reason, CannotRestart: r.CannotRestart}
	if !r.Finished.IsZero() {
		rec.LastRun, rec.LastChange = r.Started.Unix(), r.Finished.Unix()
		rec.ExecMS = r.Finished.Sub(r.Started).Milliseconds()
	}
	if status != policy.OpDone && rec.RC == 0 {
		rec.RC = 1
	}
	return rec
}

// report brings the result of an operation to the log.
func (e *Executor) report(op *state.Operation, name string, rec policy.OpRecord) {
	e.send(name, state.Result{Op: op.ID, Node: e.cfg.Node, Incarnation: e.cfg.Incarnation, Resource: name, Record: rec}, nil)
}

// send reports until the log has it. Reports of one resource keep their order. heard may be
// nil; it is called with the log's index, and e.mu is held.
func (e *Executor) send(name string, r state.Result, heard func(index uint64)) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.enqueue(e.out, name, func() {
		for pause := 20 * time.Millisecond; e.ctx.Err() == nil; pause = min(2*pause, time.Second) {
			index, err := e.cfg.Report(e.ctx, r)
			if err == nil {
				e.mu.Lock()
				e.reported[name] = index
				if heard != nil {
					heard(index)
				}
				e.mu.Unlock()
				return
			}
			e.cfg.Logger.Debug("an operation result is not yet recorded in the cluster log", "resource", name, "error", err)
			_ = sleep.For(e.ctx, pause)
		}
	})
}
