package static

import (
	"cmp"
	"strings"

	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/policy"
)

// Topologies gathers the configured levels by target.
func Topologies(c *policy.Config) []fencing.Topology {
	var out []fencing.Topology
	index := map[string]int{}
	for _, l := range c.FencingLevels {
		key := strings.Join([]string{l.Target, l.TargetPattern, l.TargetAttribute, l.TargetValue}, "\x00")
		i, ok := index[key]
		if !ok {
			i = len(out)
			index[key] = i
			out = append(out, fencing.Topology{
				Name:   cmp.Or(l.Target, l.TargetPattern, l.TargetAttribute+"="+l.TargetValue),
				Target: l.Target, Pattern: l.TargetPattern, Attribute: l.TargetAttribute, Value: l.TargetValue,
			})
		}
		out[i].Levels = append(out[i].Levels, fencing.TopologyLevel{Index: l.Index, Devices: l.Devices})
	}
	return out
}
