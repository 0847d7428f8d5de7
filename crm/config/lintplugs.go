package config

import (
	"cmp"
	"fmt"
	"maps"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/change/static"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// lintPlugs objects to a node whose plug has the name of another node, or is another's too: with two lines mixed
// up, the wrong machine is fenced, and the right one counts as off while it runs.
func (d *decoder) lintPlugs() {
	d.objectTo(func(c *policy.Config) []objection {
		var out []objection
		owners := map[[2]string]string{} // by switch and plug
		for _, r := range c.Resources {
			if r.Class != static.FenceClass {
				continue
			}
			f := fenceOf(r, nil)
			plugs, at := plugsOf(f), switchOf(f)
			for _, node := range mapkeys.Sorted(plugs) {
				plug, which := plugs[node], ""
				owner := cmp.Or(owners[[2]string{at, plug}], node)
				if _, named := d.names.nodes[plug]; named && plug != node {
					which = "is the name of another node"
				} else if owner != node && !d.oneMachine(r.Type) {
					which = "is also the plug of " + owner
				} else {
					owners[[2]string{at, plug}] = node
					continue
				}
				out = append(out, objection{
					key: fmt.Sprintf("plug %q %q %q", r.ID, node, plug), pos: f.Pos, title: "Wrong machine", forcing: true,
					text: fmt.Sprintf("%q fences %s by switching %q off, which %s: the wrong machine would be shot, and %[2]s count as off while it runs; write the plug of %[2]s itself",
						r.ID, node, plug, which),
				})
			}
		}
		return out
	})
}

// plugsOf are the plugs that a device names, by node.
func plugsOf(f Fence) map[string]string {
	s, _ := fencing.Device{Name: f.Name, Agent: f.Agent, Params: f.Params, Meta: f.Meta}.Settings()
	if fixed := cmp.Or(f.Params["plug"], f.Params["port"]); fixed != "" && len(s.HostList) == 1 {
		return map[string]string{s.HostList[0]: fixed}
	}
	return s.HostMap
}

// switchOf is the same for devices that differ only in their plugs and timing.
func switchOf(f Fence) string {
	params := maps.Clone(f.Params)
	maps.DeleteFunc(params, func(name, _ string) bool {
		return name == "plug" || name == "port" || name == "delay" || strings.HasPrefix(name, "pcmk_")
	})
	return fmt.Sprintf("%s %q", f.Agent, params)
}
