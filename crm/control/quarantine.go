package control

import (
	"maps"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// endQuarantines takes a node out of the standby that the cluster imposed for repeated
// fencing, if a resource that runs nowhere, or is promoted nowhere, could run there. An unreliable
// node is better than none. (If no other node is left at all, package state ends the quarantine.)
func (t *turn) endQuarantines(d *decide.Decision) {
	s := t.c.state
	quarantined := map[string]bool{}
	for name, set := range s.Settings.Nodes {
		if n := s.Nodes[name]; set.Quarantine != "" && n != nil && n.Phase == state.PhaseMember && !n.Leaving {
			quarantined[name] = true
		}
	}
	if len(quarantined) == 0 {
		clear(t.c.unledSince)
		return
	}
	unplaced, unled := unplacedIn(d), withoutPrimary(d)
	maps.DeleteFunc(t.c.unledSince, func(name string, _ time.Time) bool { return !unled[name] })
	for name := range unled {
		if _, known := t.c.unledSince[name]; !known {
			t.c.unledSince[name] = t.now
		}
	}
	if len(unplaced)+len(unled) == 0 {
		return
	}
	trial := *s
	trial.Settings.Nodes = maps.Clone(s.Settings.Nodes)
	for name := range quarantined {
		set := trial.Settings.Nodes[name]
		set.Standby = false
		trial.Settings.Nodes[name] = set
	}
	with, err := decide.Decide(&trial, d.At, t.c.cfg.Self, true)
	if err != nil {
		return
	}
	for _, p := range with.Plan.Placement {
		name, why := state.BaseName(p.Resource), "no other node may run"
		if p.Role == policy.RoleStopped || !quarantined[p.Node] || !unplaced[name] && !unled[name] {
			continue
		}
		if unled[name] {
			since := t.c.unledSince[name]
			if back := t.c.since[joinKey(s.Nodes[p.Node])]; back.After(since) {
				since = back
			}
			if due := since.Add(promotionTime); t.now.Before(due) {
				t.wake(due)
				continue
			}
			why = "no other node may promote"
		}
		delete(quarantined, p.Node) // said once
		if t.propose("end quarantine "+p.Node, state.Command{SetNode: &state.SetNode{Node: p.Node, Standby: new(false)}}) {
			t.note("node %s is taken out of standby although it was %s, because %s %s", p.Node, s.Settings.Nodes[p.Node].Quarantine, why, p.Resource)
		}
	}
}

// promotionTime is how long the others may take to offer a primary: after a fenced node's return, and
// after the last primary has gone, as in a restart of the clone.
const promotionTime = 30 * time.Second

// unplacedIn returns the primitives that will run nowhere. A fence device needs no node to do its work.
func unplacedIn(d *decide.Decision) map[string]bool {
	unplaced := map[string]bool{}
	for _, p := range d.Plan.Placement {
		if r := state.FindResource(d.Input.Config, state.BaseName(p.Resource)); r == nil || r.Class != "stonith" {
			unplaced[state.BaseName(p.Resource)] = true
		}
	}
	for _, p := range d.Plan.Placement {
		if p.Role != policy.RoleStopped {
			delete(unplaced, state.BaseName(p.Resource))
		}
	}
	return unplaced
}

// withoutPrimary returns the primitives that will run, and should be promoted somewhere but are not.
// Whether a node has the data for that, its agent says only when it runs there.
func withoutPrimary(d *decide.Decision) map[string]bool {
	unled, view := map[string]bool{}, static.Read(d.Input.Config)
	for _, p := range d.Plan.Placement {
		if name := state.BaseName(p.Resource); p.Role == policy.RoleUnpromoted && !p.Unmanaged && !keptUnpromoted(view, name) {
			unled[name] = true
		}
	}
	for _, p := range d.Plan.Placement {
		if p.Role == policy.RolePromoted {
			delete(unled, state.BaseName(p.Resource))
		}
	}
	return unled
}

// keptUnpromoted reports whether somebody has asked that the clone around a primitive, or a part of it, be not promoted.
func keptUnpromoted(view *static.View, primitive string) bool {
	clone := view.Top(primitive)
	for r := range static.Parts(clone) {
		if view.Meta(r, "target-role").MayBe("Unpromoted", "Slave") {
			return true
		}
	}
	return clone == nil // the primitive was removed
}
