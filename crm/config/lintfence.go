package config

import (
	"cmp"
	"fmt"
	"maps"

	"github.com/hashicorp/hcl/v2"

	"github.com/holdfast-ha/holdfast/crm/internal/change/static"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// mostPlans bounds how often a device is looked at for a node: a text that is made to
// take long is only read. 128 nodes with a device each are well below.
const mostPlans = 20_000

// lintPlans warns of what would stand in the way of fencing each node: in the middle
// of the night is no time to find out.
func (d *decoder) lintPlans() {
	if len(d.out.Fences) == 0 || d.fencingOff() || len(d.out.Fences)*len(d.names.nodes) > mostPlans {
		return
	}
	devices, levels := d.fenceDevices(), d.fenceLevels()
	told := map[string]bool{}
	for _, node := range mapkeys.Sorted(d.names.nodes) {
		attrs := map[string]string{}
		for _, n := range d.out.Policy.Nodes {
			if n.Name == node {
				attrs = static.Flat(n.Attributes)
			}
		}
		_, problems := fencing.Plan(node, devices, levels, attrs, fencing.Reboot)
		for _, p := range problems {
			if !told[p.String()] {
				told[p.String()] = true
				d.cautionf(d.fenceRange(p.Subject), "Fencing", "%s", p.Text)
			}
		}
	}
}

// fenceRange is where a problem of fencing is best mended.
func (d *decoder) fenceRange(subject string) hcl.Range {
	for _, r := range []hcl.Range{d.ranges[subject], d.names.nodes[subject]} {
		if r.Filename != "" {
			return r
		}
	}
	return d.ranges[d.out.Fences[0].Name]
}

// fenceDevices are the devices as far as their text tells. One that names no targets
// finds them by itself, and is taken to find all.
func (d *decoder) fenceDevices() []fencing.Device {
	var out []fencing.Device
	for _, f := range d.out.Fences {
		dev := fencing.Device{Name: f.Name, Agent: f.Agent, Targets: f.Targets, Params: f.Params, Meta: f.Meta}
		if len(f.Targets) == 0 && f.Params["pcmk_host_list"]+f.Params["pcmk_host_map"]+f.Params["pcmk_host_check"] == "" {
			dev.Params = maps.Clone(f.Params)
			if dev.Params == nil {
				dev.Params = map[string]string{}
			}
			dev.Params["pcmk_host_check"] = string(fencing.NoCheck)
		}
		out = append(out, dev)
	}
	return out
}

// fenceLevels gathers the levels by what they are for.
func (d *decoder) fenceLevels() []fencing.Topology {
	var out []fencing.Topology
	index := map[string]int{}
	for _, l := range d.out.Policy.FencingLevels {
		key := fmt.Sprintf("%q %q %q %q", l.Target, l.TargetPattern, l.TargetAttribute, l.TargetValue)
		i, ok := index[key]
		if !ok {
			i = len(out)
			index[key] = i
			out = append(out, fencing.Topology{
				Name:   cmp.Or(l.Target, l.TargetPattern, l.TargetAttribute),
				Target: l.Target, Pattern: l.TargetPattern, Attribute: l.TargetAttribute, Value: l.TargetValue,
			})
		}
		out[i].Levels = append(out[i].Levels, fencing.TopologyLevel{Index: l.Index, Devices: l.Devices})
	}
	return out
}
