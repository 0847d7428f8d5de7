package control

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// awaitsServers says whether an action waits so that a virtual server is not left without servers.
func awaitsServers(s *state.State, d *decide.Decision, a policy.Action) bool {
	return awaitsProbes(s, d, a) || len(s.Directed) > 0 && awaitsHandover(s, d, a)
}

// awaitsProbes says whether the start of a virtual server waits for the probes of its clone. Those may
// find servers that answer clients already, and a virtual server without a server refuses them.
//
// Invariant: once an instance is known to run, no probe holds up a change of director.
func awaitsProbes(s *state.State, d *decide.Decision, a policy.Action) bool {
	if a.Task != policy.TaskStart || serversOf(a) == "" {
		return false
	}
	parts := state.Descendants(state.FindResource(s.Config.Policy, serversOf(a)))
	if len(decide.Instances(d.Plan.Current, parts)) > 0 {
		return false
	}
	probes := func(x policy.Action) bool {
		return x.Task == policy.TaskMonitor && x.IntervalMS == 0 && parts[state.BaseName(x.Resource)]
	}
	for _, op := range s.Pending {
		if probes(op.Action) {
			return true
		}
	}
	return slices.ContainsFunc(d.Ready, probes)
}

// A change may give a running virtual server other servers: the nodes of a clone in place of a list,
// or the other way round.
//
// Invariant: new servers start before the reload, and old ones stop after it. Neither wait holds up an
// action that it waits for.

// awaitsHandover says whether a reload waits for the first instance of its new clone, or the stop of a
// former clone for that reload.
func awaitsHandover(s *state.State, d *decide.Decision, a policy.Action) bool {
	if a.Task != policy.TaskStop {
		return awaitsClone(s, d, a)
	}
	leaves := func(reload policy.Action) bool {
		former, changes := formerClone(s, reload)
		return changes && partsOf(s, former)[state.BaseName(a.Resource)]
	}
	for _, op := range s.Pending {
		if leaves(ordered(op)) {
			return true
		}
	}
	return slices.ContainsFunc(d.Ready, func(x policy.Action) bool { return leaves(x) && !awaitsClone(s, d, x) })
}

// formerClone is the clone whose nodes were the servers, or "", if an action is a reload that changes that.
func formerClone(s *state.State, a policy.Action) (clone string, changes bool) {
	if a.Task != policy.TaskReload || !trait.Balancer.Has(a.Class, a.Type) || s.Nodes[a.Node] == nil {
		return "", false
	}
	h := s.Nodes[a.Node].History[decide.HistoryName(a)]
	if h == nil || h.Last == nil {
		return "", false
	}
	return h.Last.Params[serversParam], h.Last.Params[serversParam] != serversOf(a)
}

// partsOf names a resource and what is in it, also if it is being removed.
func partsOf(s *state.State, name string) map[string]bool {
	r := state.FindResource(s.Config.Policy, name)
	for i := 0; r == nil && i < len(s.Removed); i++ {
		r = state.FindResource(&policy.Config{Resources: s.Removed[i].Resources}, name)
	}
	return state.Descendants(r)
}

// awaitsClone says whether an action is a reload to a clone that runs nowhere, and is about to start.
func awaitsClone(s *state.State, d *decide.Decision, a policy.Action) bool {
	if _, changes := formerClone(s, a); !changes {
		return false
	}
	clone := state.FindResource(s.Config.Policy, serversOf(a))
	if clone == nil || len(s.ServingNodes(clone)) > 0 {
		return false
	}
	if state.FindResource(s.InForce(), clone.ID) == nil { // it comes when something else has stopped
		return true
	}
	parts := state.Descendants(clone)
	starts := func(x policy.Action) bool { return x.Task == policy.TaskStart && parts[state.BaseName(x.Resource)] }
	for _, op := range s.Pending {
		if starts(op.Action) {
			return true
		}
	}
	behind := decide.Behind(d.Plan.Actions, func(x *policy.Action) bool { return x.ID == a.ID })
	return slices.ContainsFunc(d.Plan.Actions, func(x policy.Action) bool { return starts(x) && !behind[x.ID] })
}

// serversOf is the clone to which an action's resource forwards clients, or "".
func serversOf(a policy.Action) string {
	if !trait.Balancer.Has(a.Class, a.Type) {
		return ""
	}
	return a.Params[serversParam]
}

// serversParam is the parameter by which a balancer may name a clone as its servers.
const serversParam = "servers"
