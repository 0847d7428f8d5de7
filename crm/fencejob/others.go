package fencejob

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// Others returns the members that a miswired device could hit instead of the target, with their
// last heartbeats. Witnesses and nodes that left cleanly are excluded. This node is included,
// but would not live to see itself hit.
func Others(s *state.State, v core.View, target string, now time.Time) fencing.OthersHeard {
	out := fencing.OthersHeard{v.SelfName: {Boot: v.Boot, At: now, Goes: true}}
	for _, m := range v.Members {
		n := s.Nodes[m.Name]
		if m.Name == v.SelfName || m.Name == target || m.Witness || n == nil || n.Phase == state.PhaseDown && !n.Fenced {
			continue
		}
		goes := n.Phase != state.PhaseMember || n.Leaving || s.Fencing[m.Name] != nil
		out[m.Name] = fencing.Heard{Boot: m.Boot, At: m.LastHeard, Goes: goes}
	}
	return out
}

// Findings are one daemon's evidence against fence devices, by target. Without a majority it
// does not reach the log, but it must count when the daemon tries a takeover with the same
// device.
type Findings map[string]Finding

// Finding is about one target. It ends with the configuration in which it was made.
type Finding struct {
	Version int64
	Doubts  []fencing.Doubt
}

// Add notes a doubt, made under a configuration.
func (f Findings) Add(target string, version int64, d fencing.Doubt) {
	f[target] = Finding{Version: version, Doubts: append(f.About(target, version), d)}
}

// About is what is known against the devices for a target.
func (f Findings) About(target string, version int64) []fencing.Doubt {
	if x := f[target]; x.Version == version {
		return slices.Clone(x.Doubts)
	}
	return nil
}

// Suspect adds to spec the evidence against its devices, and the other members that they could
// hit. own are this daemon's findings.
func Suspect(spec *fencing.Spec, s *state.State, v core.View, own Findings, now time.Time) {
	spec.Others = Others(s, v, spec.Target, now)
	spec.Doubts = append(s.DoubtsAbout(spec.Target), own.About(spec.Target, s.Config.Version)...)
	f := s.Fencing[spec.Target]
	if f == nil {
		return
	}
	spec.Asked = f.Requested != ""
	fell := f.Fell
	if e := s.Nodes[f.Executor]; e != nil && f.Running && e.Name != v.SelfName {
		fell = append(slices.Clip(fell), state.Fell{Node: e.Name, Boot: e.Boot}) // during a takeover the log can not record that the executor was lost
	}
	for _, x := range fell {
		spec.Doubts = append(spec.Doubts, fencing.Doubt{Hit: x.Node, HitBoot: x.Boot, Unsure: true, Text: x.Node + " was assigned to fence " + spec.Target + ", but stopped responding"})
	}
}
