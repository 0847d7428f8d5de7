package balance

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/balance/internal/table"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
)

// resource is one virtual server on this node, whether it runs or not.
type resource struct {
	agent   *Agent
	name    string
	wake    chan struct{} // has the director look now
	suspect atomic.Bool   // the kernel's table may have changed

	lock     chan struct{} // held for all work in the kernel; guards the fields below
	director *director     // nil unless it runs
	watch    *watch        // nil unless it is watched
	resumed  io.Closer     // the guard from Resume, until there is a director
	stopped  bool          // this daemon has stopped it, so a memo that is left means nothing

	applied    atomic.Pointer[table.Table]   // the director's, for those who do not hold the lock
	unrepaired atomic.Pointer[harm]          // what the director has found and may not repair, for the same; nil: nothing
	silence    atomic.Pointer[silentServers] // for the same

	// unseal removes the table that its last stop has left. That would drop what other virtual servers adopt
	// from the same servers when they return too.
	unseal func()
}

// harm is a foreign change to a table.
type harm struct {
	condition table.Condition
	text      string
}

func (r *resource) acquire(ctx context.Context) error {
	select {
	case r.lock <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (r *resource) release() { <-r.lock }

// failure is the result for an error of the kernel.
func failure(err error) agents.Result {
	if !errors.Is(err, table.ErrUnavailable) {
		return outcome.Of(agents.ErrGeneric, "%v", err)
	}
	result := outcome.Of(agents.ErrInstalled, "%v", err)
	result.Lasting = true
	return result
}

func (r *resource) validate(s Service) agents.Result {
	if result := r.agent.lacks(s); result.Code != agents.OK {
		return result
	}
	return advised(s)
}

// lacks says what keeps this node from running a service. It changes nothing.
func (a *Agent) lacks(s Service) agents.Result {
	if err := a.kernel(s.Method).Available(); err != nil {
		return failure(fmt.Errorf("method %s: %w", s.Method, err))
	}
	if why := cannotStart(s); why != "" {
		return lacking(why)
	}
	return outcome.OK()
}

// lacking is the result on a node that [Agent.Await] waits for.
func lacking(why string) agents.Result {
	result := outcome.Of(agents.ErrInstalled, "%s", why)
	result.Lacks, result.Lasting = true, true
	return result
}

// probed completes the result of a probe that found nothing running. A node that has lost its forwarding in a
// reboot says so now, or the cluster would stop a good director in order to find that out by a start. While
// there is no director, that start costs nothing.
func (r *resource) probed(s Service, stopped agents.Result) agents.Result {
	if c := r.agent.cluster(); c == nil || r.director != nil || !c.RunsElsewhere(r.name) {
		return stopped
	}
	if why := cannotStart(s); why != "" {
		return lacking(why)
	}
	return stopped
}

// Lacks says what would keep a virtual server with these parameters from starting on this node, or "".
func (a *Agent) Lacks(params map[string]string) string {
	s, problems := Parse(params)
	if problems != nil {
		return ""
	}
	return a.lacks(s).Reason
}

// advised is a success, with the advice for this node.
func advised(s Service) agents.Result {
	return outcome.Of(agents.OK, "%s", strings.Join(Advice(s), "; "))
}

// start makes the table from the verdicts in the log. It succeeds however few servers are good:
// only a running director can see them come back.
func (r *resource) start(s Service) agents.Result {
	if last := r.lastTable(); last != nil && !s.continues(*last) {
		if result := r.stop(s); result.Code != agents.OK {
			return result
		}
	}
	if r.director != nil {
		return r.reload(s)
	}
	if result := r.agent.lacks(s); result.Code != agents.OK {
		return result
	}
	if err := r.agent.admit(r.name, s); err != nil {
		return outcome.Of(agents.ErrInstalled, "%v", err)
	}
	d := r.direct(s, memo{Started: time.Now().UnixMilli(), Table: s.emptyTable()})
	_, first := d.plan()
	d.former = first.Table.Targets
	if err := d.enforce(); err != nil {
		if result := r.stop(s); result.Code != agents.OK {
			return outcome.Of(agents.ErrGeneric, "%v; %s", err, result.Reason)
		}
		return failure(err)
	}
	return advised(s) // some settings exist only now that connection tracking is loaded
}

func (r *resource) reload(s Service) agents.Result {
	if result, runs := r.adopt(s); !runs {
		return result
	}
	d := r.director
	if !s.continues(d.applied) {
		return outcome.Of(agents.ErrGeneric, "address and method cannot change while %s runs; restart it", r.name)
	}
	if err := r.agent.admit(r.name, s); err != nil {
		return outcome.Of(agents.ErrGeneric, "%v", err)
	}
	if s.Clone != d.service.Clone { // the old servers may well live on
		d.instances = nil
		defer d.judge.forgetAway()
	}
	d.service, d.quorate = s, false
	if err := d.enforce(); err != nil {
		return outcome.Of(agents.ErrGeneric, "%v", err)
	}
	return advised(s)
}

// continues reports whether the service can take over a table without a stop.
func (s Service) continues(t table.Table) bool { return s.Address == t.Address && s.Method == t.Method }

// lastTable is the table that this node made last, or nil if it was stopped since.
func (r *resource) lastTable() *table.Table {
	if r.director != nil {
		return &r.director.applied
	}
	if m := r.readMemo(); m != nil {
		return &m.Table
	}
	return nil
}

func (r *resource) stop(s Service) agents.Result {
	last := s.emptyTable()
	if t := r.lastTable(); t != nil {
		last = *t
	}
	if d := r.director; d != nil && d.guard != nil {
		defer d.guard.Close() // it keeps connections translated until they are all forgotten
		d.guard = nil
	}
	if r.director == nil {
		r.disownMemo()
	}
	r.dismiss()
	r.unrepaired.Store(nil)
	err := r.remove(last)
	switch {
	case errors.Is(err, table.ErrUnavailable): // such a kernel balances nothing
		err = nil
	case err != nil && !errors.Is(err, table.ErrTracking):
		return outcome.Of(agents.ErrGeneric, "%v", err)
	}
	r.stopped = true
	// The table is gone. What else is left is no reason to fail the stop and have the node fenced.
	if err := errors.Join(err, r.removeMemo()); err != nil {
		return outcome.Of(agents.OK, "%v", err)
	}
	return outcome.OK()
}

// remove takes the table out of the kernel. What is done for its clients after that does not delay the stop.
func (r *resource) remove(last table.Table) error {
	if last.Method != table.NAT {
		return r.agent.lvs.Remove(r.name, last)
	}
	follow, err := r.agent.nft.Leave(r.name, last)
	if end := r.agent.handOver(follow); last.Return == table.Route {
		r.unseal = end
	}
	return err
}

// refuse answers a request with wrong parameters. What was started with others is still seen and stopped.
func (r *resource) refuse(req agents.Request, problems []agents.Problem) agents.Result {
	switch {
	case req.Action != agents.Stop && req.Action != agents.Monitor, r.lastTable() == nil:
		return agents.Refuse(req, problems)
	case req.Action == agents.Stop:
		return r.stop(Service{})
	case r.director != nil:
		return r.monitor(r.director.service)
	}
	return outcome.Of(agents.ErrGeneric, "the virtual server was started with different parameters; the current ones are invalid: %s", agents.Sentence(problems))
}

// adopt resumes the checks and repairs of a table that an earlier daemon left. It changes nothing in
// the table. If the virtual server does not run, the result says so.
//
// A virtual server that was started in this boot and never stopped still runs if its table is gone:
// somebody flushed the ruleset while no daemon watched, and the table is repaired as at any other time.
func (r *resource) adopt(s Service) (result agents.Result, runs bool) {
	if r.director != nil {
		return outcome.OK(), true
	}
	m := r.readMemo()
	if m == nil {
		m = &memo{Started: time.Now().UnixMilli(), Table: s.emptyTable()}
	}
	condition, err := r.agent.kernel(m.Table.Method).Inspect(r.name, m.Table)
	switch {
	case errors.Is(err, table.ErrUnavailable), err == nil && condition == table.Absent && (r.stopped || !m.ofThisBoot()):
		return outcome.Of(agents.NotRunning, ""), false
	case err != nil:
		return failure(err), false
	case !s.continues(m.Table):
		return outcome.Of(agents.ErrGeneric, "the virtual server is running on %s with the method %s, which does not match its parameters", m.Table.Address, m.Table.Method), false
	}
	_ = r.agent.admit(r.name, s) // it runs already
	r.direct(s, *m).condition = condition
	return outcome.OK(), true
}

func (r *resource) monitor(s Service) agents.Result {
	found := r.director == nil
	if result, runs := r.adopt(s); !runs {
		return result
	}
	d := r.director
	if err := d.update(true); err != nil {
		return outcome.Of(agents.ErrGeneric, "%v", err)
	}
	switch {
	case d.condition != table.Intact && found: // the watch that follows a probe repairs it
		return outcome.Of(agents.Degraded, "%s", d.damage(d.condition))
	case d.condition == table.Absent:
		return outcome.Of(agents.NotRunning, "%s", d.damage(d.condition))
	case d.condition == table.Altered:
		return outcome.Of(agents.ErrGeneric, "%s", d.damage(d.condition))
	}
	return d.monitored()
}

// admit counts a virtual server against the limits of the node.
func (a *Agent) admit(name string, s Service) error {
	own := len(s.Checks) * len(a.members(s))
	a.mu.Lock()
	defer a.mu.Unlock()
	others, checks := 0, own
	for other, n := range a.checks {
		if other != name {
			others, checks = others+1, checks+n
		}
	}
	switch {
	case others >= MaxVirtualServers:
		return fmt.Errorf("this node already runs %d virtual servers, which is the limit; place some on other nodes", others)
	case checks > MaxChecks:
		return fmt.Errorf("this node would run %d server checks, more than the limit of %d; place some virtual servers on other nodes", checks, MaxChecks)
	}
	a.checks[name] = own
	return nil
}
