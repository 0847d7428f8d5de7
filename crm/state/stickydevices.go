package state

import (
	"slices"

	"github.com/holdfast-ha/holdfast/policy"
)

// stickyDevices gives fence devices a stickiness of 1, unless the text gives them one. Without any, a device
// moves to the node with the least load, which is the one that a failing service is leaving, and the service's
// start waits for that move.
func stickyDevices(c *policy.Config) []policy.Resource {
	list, copied := c.Resources, false
	for i := range list {
		if r := &list[i]; r.Class != "stonith" || r.Template != "" || metaOf(r, c, "resource-stickiness") != "" {
			continue
		}
		if !copied {
			list, copied = slices.Clone(list), true
		}
		list[i].Meta = append(slices.Clip(list[i].Meta), policy.NVSet{ID: list[i].ID + "-sticky", Pairs: []policy.Pair{{Name: "resource-stickiness", Value: "1"}}})
	}
	return list
}
