package daemon

import (
	"context"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/executor"
	"github.com/holdfast-ha/holdfast/crm/internal/node/standalone"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/rivals"
)

// standaloneDriver carries out the decisions of [standalone.Machine].
type standaloneDriver struct {
	*Daemon
	template executor.Config                // of the second executor
	events   chan func(*standalone.Machine) // run by the loop
	latest   atomic.Pointer[standaloneStep]
}

// standaloneStep is the result of the latest step.
type standaloneStep struct {
	standalone.Output
	exec *executor.Executor // nil unless there is a private cluster
	// roles were taken when the resources last changed executors, and are valid for [handoverLimit].
	roles  map[string]agents.Code
	handed time.Time
}

func (d *Daemon) newStandaloneDriver(cfg executor.Config) *standaloneDriver {
	s := &standaloneDriver{Daemon: d, events: make(chan func(*standalone.Machine))}
	cfg.RunDir, cfg.Log, cfg.CheckFromPeer, cfg.Logger = "", nil, nil, d.log.Named("standalone")
	cfg.Admit = nil // these resources need no watchdog lease, and their orders are not in the log
	cfg.Report = func(ctx context.Context, r state.Result) (uint64, error) {
		return s.apply(ctx, state.Command{Result: &r})
	}
	cfg.Regained = func(ctx context.Context, resource, operation string) {
		_, _ = s.apply(ctx, state.Command{Cleanup: &state.Cleanup{Resource: resource, Operation: operation}}) // fails only at the end
	}
	s.template = cfg
	s.latest.Store(&standaloneStep{Output: standalone.Output{Stopped: true}})
	return s
}

// mark is a file that exists while resources are borrowed, so that the next daemon hands them back.
func (s *standaloneDriver) mark() string { return filepath.Join(s.cfg.RunDir, "standalone") }

func (s *standaloneDriver) run(ctx context.Context) {
	views, cancel := s.member.Watch()
	defer cancel()
	defer func() { s.publish(standalone.Output{Stopped: true, Borrowed: s.latest.Load().Borrowed}) }()
	_, err := os.Stat(s.mark())
	m := standalone.New(time.Now(), err == nil, rand.Float64)
	for ctx.Err() == nil {
		changed := s.machine.Changed()
		out := m.Step(standalone.Input{Now: time.Now(), State: s.machine.State(), View: s.member.View(), Leaving: s.leaving.Load(), Unreached: s.pings.unreached()})
		s.publish(out)
		s.perform(ctx, out)
		var tick <-chan time.Time
		if !out.Idle {
			tick = time.After(standalone.Period)
		}
		select {
		case event := <-s.events:
			event(m)
		case _, open := <-views:
			if !open {
				views = nil
			}
		case <-changed:
		case <-tick:
		case <-ctx.Done():
		}
	}
}

// publish gives each executor its state.
func (s *standaloneDriver) publish(out standalone.Output) {
	was := s.latest.Load()
	is := &standaloneStep{out, was.exec, was.roles, was.handed}
	if (out.Private == nil) != (was.Private == nil) {
		is.roles, is.handed = map[string]agents.Code{}, time.Now()
		for name := range out.Borrowed {
			is.roles[name] = s.role(name)
		}
	}
	if out.Private != nil && is.exec == nil {
		is.exec = executor.New(s.template)
	} else if out.Private == nil && is.exec != nil {
		is.exec.Close()
		is.exec = nil
	}
	if s.latest.Store(is); len(was.Borrowed) != len(is.Borrowed) {
		s.machine.changes.Notify()
		if is.Borrowed == nil {
			_ = os.Remove(s.mark()) // a leftover only causes probes
		} else if err := os.WriteFile(s.mark(), nil, 0o600); err != nil {
			s.log.Warn("cannot record that resources run without quorum: run 'crm resource refresh' if the daemon restarts", "error", err)
		}
	}
	if is.exec != nil {
		is.exec.Sync(out.Private)
	}
}

func (s *standaloneDriver) perform(ctx context.Context, out standalone.Output) {
	for _, text := range out.Notes {
		s.template.Logger.Info(text)
	}
	for _, a := range out.Probes {
		s.work.Go(func() {
			code := s.agents.vip.Run(ctx, agents.Request{Resource: a.Resource, Action: rivals.Probe, Params: a.Params, Timeout: time.Second}).Code
			s.send(ctx, func(m *standalone.Machine) { m.Probed(a.Resource, code) })
		})
	}
	if out.Announce {
		s.work.Go(func() { s.addresses.announce(ctx) })
	}
	if len(out.Propose) > 0 {
		s.work.Go(func() {
			wait, cancel := context.WithTimeout(ctx, standalone.ProposalLimit)
			defer cancel()
			for _, c := range out.Propose {
				if _, err := s.Propose(wait, c); err != nil {
					<-wait.Done() // the pause before the next attempt
				}
			}
			s.send(ctx, (*standalone.Machine).Proposed)
		})
	}
}

func (s *standaloneDriver) send(ctx context.Context, event func(*standalone.Machine)) bool {
	select {
	case s.events <- event:
		return true
	case <-ctx.Done():
		return false
	}
}

// apply enters a command in the private cluster. The index is 0 if that has ended.
func (s *standaloneDriver) apply(ctx context.Context, c state.Command) (uint64, error) {
	index := make(chan uint64, 1)
	if !s.send(ctx, func(m *standalone.Machine) { defer close(index); index <- m.Apply(time.Now(), c) }) {
		return 0, ctx.Err()
	}
	return <-index, nil
}

// leave stops the private cluster's resources, unless they can be left to the leader.
func (s *standaloneDriver) leave() {
	for end := time.Now().Add(s.cfg.DrainLimit); time.Now().Before(end) && !s.latest.Load().Stopped; {
		s.leaving.Store(true)
		time.Sleep(standalone.Period)
	}
}

func (d *Daemon) borrowed(resource string) bool {
	return d.standalone.latest.Load().Borrowed.Has(resource)
}

// handoverLimit is the time that an executor gets to probe the resources that it takes from the other one.
const handoverLimit = 3 * time.Second

// role asks the executor that is responsible for a resource. Until that has probed it, the previous answer stands.
func (s *standaloneDriver) role(resource string) agents.Code {
	step, exec, st := s.latest.Load(), s.exec, s.machine.State()
	stale := step.Borrowed.Has(resource)
	if stale && step.exec != nil {
		exec, st, stale = step.exec, step.Private, false
	}
	if role, known := step.roles[resource]; known && time.Since(step.handed) < handoverLimit {
		if me := st.Nodes[s.name]; stale || me != nil && me.History[resource] == nil {
			return role
		}
	}
	return exec.Role(resource)
}

// active returns the primitives of the private cluster, and whether each runs.
func (s *standaloneDriver) active() map[string]bool {
	private := s.latest.Load().Private
	if private == nil {
		return nil
	}
	me, out := private.Nodes[s.name], map[string]bool{}
	for name, h := range me.History {
		out[name] = executor.Running(name, h)
	}
	return out
}

// trackCluster keeps the results of tracked scripts in the private cluster while there is one.
type trackCluster struct{ databaseCluster }

func (c trackCluster) Attribute(node, name string) string {
	if private := c.standalone.latest.Load().Private; private != nil && node == c.name {
		return private.Nodes[node].Attributes[name]
	}
	return c.databaseCluster.Attribute(node, name)
}

func (c trackCluster) SetAttribute(ctx context.Context, node, name, value string) error {
	return c.change(ctx, state.Command{SetAttribute: &state.SetAttribute{Node: node, Name: name, Value: value, Delete: value == ""}})
}

func (c trackCluster) RenameAttribute(ctx context.Context, from, to string) error {
	return c.change(ctx, state.Command{RenameAttribute: &state.RenameAttribute{From: from, To: to}})
}

func (c trackCluster) change(ctx context.Context, cmd state.Command) error {
	if c.standalone.latest.Load().Private != nil {
		if index, err := c.standalone.apply(ctx, cmd); index > 0 || err != nil {
			return err
		}
	}
	return c.proposeOnce(ctx, cmd)
}
