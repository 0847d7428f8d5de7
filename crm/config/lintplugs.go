package config

import (
	"fmt"

	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/policy"
)

// lintPlugs objects to a node whose plug has the name of another node: with two lines mixed
// up, the wrong machine is fenced, and the right one counts as off while it runs.
func (d *decoder) lintPlugs() {
	d.objectTo(func(c *policy.Config) []objection {
		var out []objection
		for _, r := range c.Resources {
			if r.Class != fenceClass {
				continue
			}
			f := fenceOf(r, nil)
			s, _ := fencing.Device{Name: f.Name, Agent: f.Agent, Params: f.Params, Meta: f.Meta}.Settings()
			for _, node := range sortedKeys(s.HostMap) {
				plug := s.HostMap[node]
				if _, other := d.names.nodes[plug]; !other || plug == node {
					continue
				}
				out = append(out, objection{
					key: fmt.Sprintf("plug %q %q %q", r.ID, node, plug), pos: f.Pos, title: "Wrong machine", forcing: true,
					text: fmt.Sprintf("%q fences %s by switching %q off, which is the name of another node: the wrong machine would be shot, and %s count as off while it runs; write the plug of %s itself",
						r.ID, node, plug, node, node),
				})
			}
		}
		return out
	})
}
