package control

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// awaitsServers says whether the start of a virtual server waits for the probes of its clone. Those may
// find servers that answer clients already, and a virtual server without a server refuses them.
//
// Invariant: once an instance is known to run, no probe holds up a change of director.
func awaitsServers(s *state.State, d *Decision, a policy.Action) bool {
	if a.Task != policy.TaskStart || a.Type != state.VirtualServerType || a.Params["servers"] == "" {
		return false
	}
	parts := state.Descendants(state.FindResource(s.Config.Policy, a.Params["servers"]))
	if len(instances(d.Plan.Current, parts)) > 0 {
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
