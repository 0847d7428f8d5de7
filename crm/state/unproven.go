package state

import (
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/policy"
)

// unproven returns the nodes with a proven fencing whose device is changed or removed by
// the next configuration.
func unproven(from *State, next *policy.Config) []string {
	if from.Config.Policy == nil {
		return nil
	}
	was, is := fenceDevices(from.Config.Policy), fenceDevices(next)
	names := map[string]bool{}
	for id, old := range was {
		if now, there := is[id]; there && maps.Equal(old, now) {
			continue
		}
		for name, n := range from.Nodes {
			if n.Proven.At != 0 && mayTarget(old, name) {
				names[name] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// fenceDevices are what is written about each fence device, by its name.
func fenceDevices(c *policy.Config) map[string]map[string]string {
	out := map[string]map[string]string{}
	for i := range c.Resources {
		r := &c.Resources[i]
		if r.Class != "stonith" {
			continue
		}
		r = expanded(r, c)
		said := map[string]string{"agent": r.Type}
		for _, set := range r.Params {
			for _, p := range set.Pairs {
				said["param "+p.Name] = p.Value
			}
		}
		out[r.ID] = said
	}
	return out
}

// mayTarget says whether a device may fence a node. One that lists no nodes finds out by itself.
func mayTarget(device map[string]string, node string) bool {
	list := device["param pcmk_host_list"] + " " + device["param pcmk_host_map"]
	return strings.TrimSpace(list) == "" || slices.Contains(strings.FieldsFunc(list, func(r rune) bool { return strings.ContainsRune(" ,;:=\t\n", r) }), node)
}
