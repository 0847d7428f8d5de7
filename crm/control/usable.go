package control

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/fencejob"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/policy"
)

// A device may name a node and still be of no use for it: its map cannot be read, it only guards
// other devices, or the node's topology leaves it out.
//
// Invariant: a device counts for a node only if the planner of fencings would use it.

// usableLevels returns the devices that a fencing of a node would use if all of them worked, level by
// level, and whether any device names the node at all. A fencing needs all devices of one level.
func usableLevels(c *policy.Config, nodes map[string]*state.Node, node string) (usable [][]string, named bool) {
	asked := policy.Config{Options: c.Options}
	var naming []string
	for i := range c.Resources {
		r := &c.Resources[i]
		if r.Class != "stonith" {
			continue
		}
		names := state.CanTarget(r, node)
		if names {
			naming = append(naming, r.ID)
		}
		if names || len(c.FencingLevels) > 0 {
			asked.Resources = append(asked.Resources, *r)
		}
	}
	if len(naming) == 0 {
		return nil, false
	}
	devices := fencejob.Devices(&asked)
	for i := range devices {
		// What only the device can tell is taken in its favour.
		if devices[i].Disabled = false; slices.Contains(naming, devices[i].Name) {
			if s, _ := devices[i].Settings(); s.HostCheck != fencing.StaticList {
				devices[i].Params["pcmk_host_check"] = string(fencing.NoCheck)
			}
		}
	}
	attributes := fencejob.Attributes(&state.State{Config: state.Config{Policy: c}, Nodes: nodes}, node)
	levels, _ := fencing.Plan(node, devices, fencejob.Topologies(c), attributes, fencing.Reboot)
	for _, l := range levels {
		if needed := slices.DeleteFunc(slices.Clone(naming), func(device string) bool {
			return !slices.ContainsFunc(l.Steps, func(s fencing.Step) bool { return s.Device == device && s.Class != fencing.Guard })
		}); len(needed) > 0 {
			usable = append(usable, needed)
		}
	}
	return usable, true
}

// HasUsableDevice says whether the configuration has a device that a fencing of a node would use.
func HasUsableDevice(s *state.State, node string) bool {
	usable, _ := usableLevels(s.Config.Policy, s.Nodes, node)
	return len(usable) > 0
}
