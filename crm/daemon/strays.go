package daemon

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/balance"
	"github.com/holdfast-ha/holdfast/agents/filesystem"
	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/node/local"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb/lbservice"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/sleep"
	"github.com/holdfast-ha/holdfast/policy"
)

// A resource can be started here by hand, or as a dependency of a unit, while the cluster runs it
// on another node or nowhere. No monitor covers that copy. Two copies can destroy data, and only an
// operator knows which one is wanted, so nothing is stopped. This node reports the copy: the status
// shows it, and the controller probes here before it starts the resource anywhere.

const (
	strayEvery = fault.ScanInterval
	strayBatch = 25 // how many resources are asked for at a time
)

// strays are such copies on this node.
type strays struct {
	mu    sync.Mutex
	found map[string]string // by resource, how to stop the copy
}

// list describes the copies as they relate to a state.
func (s *strays) list(st *state.State, node string) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return api.DescribeStrays(st, node, s.found)
}

// faults are the findings as faults with a code: [fault.Stray] or [fault.MountedAside].
func (s *strays) faults(code finding.Code) (out fault.List) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(s.found)) {
		f := fault.Fault{Code: code, Resource: name, Text: plain.OneLine(s.found[name])}
		if code == fault.MountedAside {
			f.Object, f.Text = f.Text, ""
		}
		out = append(out, f)
	}
	return out
}

func (s *strays) has(resource string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.found[resource] != ""
}

// note stores how to stop a copy of a resource, or "" if there is none, and reports whether the
// copy is new.
func (s *strays) note(resource, remedy string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if remedy == "" {
		delete(s.found, resource)
		return false
	}
	if s.found == nil {
		s.found = map[string]string{}
	}
	news := s.found[resource] == ""
	s.found[resource] = remedy
	return news
}

// keep drops the findings about all other resources.
func (s *strays) keep(names map[string]bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.found, func(name, _ string) bool { return !names[name] })
}

// scanService scans this node for copies started outside the cluster and for missing prerequisites.
type scanService struct {
	local.Node
	checker       func() precheck.Machine
	secret        secretReader
	mounts        *filesystem.Agent
	balance       *balance.Agent
	firewall      *lbservice.Firewall
	borrowed      func(resource string) bool // by the private cluster of a node without quorum
	leftAlone     func(resource string) bool
	proposeOnce   local.ProposeFunc
	publishFaults func(context.Context)

	strays    strays
	asides    strays // by resource, the other directory on which its disk is mounted
	intruders intruders
	unfit     unfitness
}

// run looks for second copies, a few resources at a time.
func (s *scanService) run(ctx context.Context) {
	var all []policy.Action
	var mayRun int            // so many of all, from its beginning, may run here
	var known uint64          // the configuration and nodes that all is made of
	var names map[string]bool // of all
	next := 0
	tick := time.NewTicker(strayEvery)
	defer tick.Stop()
	var disks diskWatch
	defer disks.follow(nil, nil)
	for {
		select {
		case <-ctx.Done():
			return
		case <-disks.changed:
			s.lookAtDisks(ctx, disks.resources)
			continue
		case <-tick.C:
		}
		st := s.Machine.State()
		if changed := max(st.Changed["config"], st.Changed["nodes"]); changed != known {
			in := st.Allowed(time.Now())
			allowed := cheap(in, s.Name)
			all, mayRun, known, next = slices.Concat(allowed, forbidden(in, s.Name, allowed)), len(allowed), changed, 0
			names = map[string]bool{}
			for _, a := range all {
				names[a.Resource] = true
			}
			s.strays.keep(names)
			disks.follow(s.mounts, all)
			s.unfit.follow(st, s.Name)
		}
		s.asides.keep(names) // a probe may have found one that nobody would look at again
		for i := range all { // a report ends soon after its copy, however many resources there are
			if len(all) > strayBatch && (s.strays.has(all[i].Resource) || s.asides.has(all[i].Resource)) {
				s.lookForStray(ctx, &all[i], i < mayRun)
			}
		}
		for range min(strayBatch, len(all)) {
			if next >= len(all) {
				next = 0
			}
			s.lookForStray(ctx, &all[next], next < mayRun)
			next++
		}
		s.intruders.lookForKeepalived(all)
		s.intruders.lookForWriters(all[:mayRun])
		for _, device := range s.unfit.look(st, s.Name, s.lacksFor) {
			s.probeAgain(ctx, device)
		}
		s.firewall.Check()
		s.publishFaults(ctx)
	}
}

// cheap returns the single-instance resources that are cheap to probe. A node in standby is asked
// too: that is where people work by hand.
func cheap(in policy.Input, node string) []policy.Action {
	var out []policy.Action
	cloned := clonedIn(in.Config)
	for a := range policy.ValidationsOn(in, node) {
		ours := a.Class == "systemd" || a.Class == agents.BuiltIn && (a.Type == "filesystem" || a.Type == "vip")
		if ours && !strings.Contains(a.Resource, ":") && !cloned[a.Resource] {
			out = append(out, a)
		}
	}
	return out
}

// forbidden returns the units and addresses that are not among the allowed ones: people start copies on such nodes
// too. Disks are left out, since a device of the same name may be another disk there.
func forbidden(in policy.Input, node string, allowed []policy.Action) []policy.Action {
	open, known := *in.Config, map[string]bool{}
	open.Constraints, open.Options = nil, nil
	in.Config = &open
	for _, a := range allowed {
		known[a.Resource] = true
	}
	return slices.DeleteFunc(cheap(in, node), func(a policy.Action) bool { return known[a.Resource] || a.Type == "filesystem" })
}

// clonedIn returns the resources that are part of a clone.
func clonedIn(c *policy.Config) map[string]bool {
	cloned := map[string]bool{}
	for i := range c.Resources {
		if r := &c.Resources[i]; r.Kind == policy.Clone {
			maps.Copy(cloned, state.Descendants(r))
		}
	}
	return cloned
}

// lookForStray asks whether a resource runs here that the cluster takes to be stopped here.
func (s *scanService) lookForStray(ctx context.Context, a *policy.Action, allowed bool) {
	if s.borrowed(a.Resource) || !countsAsStopped(s.Machine.State(), a.Resource, s.Name) {
		s.strays.note(a.Resource, "")
		return
	}
	r, err := s.probeAside(ctx, a)
	if err != nil || r.Status != agents.Done { // no answer: what was found before stands
		return
	}
	if s.asides.note(a.Resource, r.Aside) {
		s.Log.Warn("a resource's disk is mounted here outside the cluster", "resource", a.Resource, "on", r.Aside)
	}
	if allowed && a.Type == "vip" && r.Code == agents.ErrInstalled && r.Lacks {
		s.probeAgain(ctx, a.Resource)
	}
	switch {
	case r.Code != agents.OK || !countsAsStopped(s.Machine.State(), a.Resource, s.Name):
		s.strays.note(a.Resource, "")
	case s.strays.note(a.Resource, remedyFor(a)):
		s.Log.Warn("a resource is running on this node outside the cluster's control", "resource", a.Resource)
	}
}

// probeAside probes a resource without an order.
func (s *scanService) probeAside(ctx context.Context, a *policy.Action) (agents.Result, error) {
	return s.runAside(ctx, a, agents.Monitor, strayEvery)
}

// runAside calls the agent of a resource without an order.
func (s *scanService) runAside(ctx context.Context, a *policy.Action, action agents.Action, timeout time.Duration) (agents.Result, error) {
	return s.checker().Run(ctx, agents.Request{
		Resource: a.Resource, Agent: agents.Spec{Class: a.Class, Provider: a.Provider, Type: a.Type},
		Action: action, Timeout: timeout, Params: a.Params, Meta: a.Meta, Node: s.Name,
	})
}

// remedyFor tells an operator how to stop the local copy.
func remedyFor(a *policy.Action) string {
	switch {
	case a.Class == "systemd":
		return "systemctl stop " + a.Type
	case a.Type == "filesystem":
		return "umount " + a.Params["directory"]
	}
	return "remove " + a.Params["ip"] + " from its interface"
}

// countsAsStopped reports whether the cluster takes a resource to be stopped on a member, with no
// operation under way there.
func countsAsStopped(st *state.State, name, node string) bool {
	for _, op := range st.Pending {
		if op.Node == node && state.BaseName(op.Action.Resource) == name && state.Changes(op.Action.Task) {
			return false
		}
	}
	n := st.Nodes[node]
	return n != nil && n.Phase == state.PhaseMember && n.History[name] != nil && !n.MayRun(name)
}

// A script that mounts a disk by hand may start its resource a second later. So file systems are not
// only looked for at intervals, but also whenever the table of mounts changes.

// diskPause is the least time between two such looks. A host of containers mounts all the time.
const diskPause = 200 * time.Millisecond

// diskWatch listens to the table of mounts while there are file systems to look for.
type diskWatch struct {
	resources []policy.Action
	changed   <-chan struct{} // nil while it does not listen
	end       func()
}

// follow takes the first file systems among some resources. If it cannot listen, the intervals remain.
func (w *diskWatch) follow(agent *filesystem.Agent, all []policy.Action) {
	w.resources = nil
	for _, a := range all {
		if a.Type == "filesystem" && len(w.resources) < strayBatch {
			w.resources = append(w.resources, a)
		}
	}
	switch {
	case len(w.resources) > 0 && w.changed == nil:
		w.changed, w.end, _ = agent.Changes()
	case len(w.resources) == 0 && w.changed != nil:
		w.end()
		w.changed = nil
	}
}

func (s *scanService) lookAtDisks(ctx context.Context, disks []policy.Action) {
	for i := range disks {
		s.lookForStray(ctx, &disks[i], true)
	}
	s.publishFaults(ctx)
	_ = sleep.For(ctx, diskPause)
}

// foundAside notes what a probe or a refused start has found. It is published with that result.
func (s *scanService) foundAside(_ context.Context, resource, directory string) {
	s.asides.note(resource, directory)
}

// publishAside fails until the log has this node's note on a resource, if there is one.
//
// Invariant: the log has it before that result. A new resource starts as soon as its probes are in, and a
// refused one goes on to the next node.
func (s *scanService) publishAside(ctx context.Context, resource string) error {
	if !s.asides.has(resource) {
		return nil
	}
	s.publishFaults(ctx)
	if me := s.Machine.State().Nodes[s.Name]; me != nil && me.Phase == state.PhaseMember && !me.ReportsAside(resource) {
		return errors.New("the resource's disk was mounted manually on this node, and the cluster has not recorded the mount yet")
	}
	return nil
}
