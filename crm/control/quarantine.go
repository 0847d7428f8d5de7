package control

import (
	"maps"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// endQuarantines takes a node out of the standby that the cluster imposed for repeated
// fencing, if a resource that runs nowhere could run there. An unreliable node is better
// than none. (If no other node is left at all, package state ends the quarantine.)
func (t *turn) endQuarantines(d *Decision) {
	s := t.c.state
	quarantined := map[string]bool{}
	for name, set := range s.Settings.Nodes {
		if n := s.Nodes[name]; set.Quarantine != "" && n != nil && n.Phase == state.PhaseMember && !n.Leaving {
			quarantined[name] = true
		}
	}
	if len(quarantined) == 0 {
		return
	}
	unplaced := map[string]bool{}
	for _, p := range d.Plan.Placement {
		if r := state.FindResource(s.Config.Policy, state.BaseName(p.Resource)); r == nil || r.Class != "stonith" { // a fence device needs no node to do its work
			unplaced[state.BaseName(p.Resource)] = true
		}
	}
	for _, p := range d.Plan.Placement {
		if p.Role != policy.RoleStopped {
			delete(unplaced, state.BaseName(p.Resource))
		}
	}
	if len(unplaced) == 0 {
		return
	}
	trial := *s
	trial.Settings.Nodes = maps.Clone(s.Settings.Nodes)
	for name := range quarantined {
		set := trial.Settings.Nodes[name]
		set.Standby = false
		trial.Settings.Nodes[name] = set
	}
	with, err := Decide(&trial, t.now, t.c.cfg.Self, true)
	if err != nil {
		return
	}
	for _, p := range with.Plan.Placement {
		if p.Role == policy.RoleStopped || !quarantined[p.Node] || !unplaced[state.BaseName(p.Resource)] {
			continue
		}
		delete(quarantined, p.Node) // said once
		off := false
		if t.propose("end quarantine "+p.Node, state.Command{SetNode: &state.SetNode{Node: p.Node, Standby: &off}}) {
			t.note("node %s leaves standby, though it was %s: no other node may run %s", p.Node, s.Settings.Nodes[p.Node].Quarantine, p.Resource)
		}
	}
}
