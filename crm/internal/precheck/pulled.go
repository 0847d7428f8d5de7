package precheck

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/coreos/go-systemd/v22/unit"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/systemd"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// A unit may start the unit of another resource along with itself. Its agent refuses that where the other
// one does not run, so the two have to be tied together.

// puller is an agent whose resources start systemd units beside their own.
type puller interface {
	PulledIn(context.Context, agents.Spec, map[string]string) []string
}

// UnitOwners returns the primitives that are systemd units, by the unit's complete name. A file system counts
// as the mount unit of its directory, which systemd makes of a line in fstab too (systemd.mount(5)).
func UnitOwners(c *policy.Config) map[string]string {
	owners, mounts := map[string]string{}, config.MountPoints(c)
	for _, name := range slices.Sorted(maps.Keys(mounts)) {
		owners[unit.UnitNamePathEscape(mounts[name])+".mount"] = name
	}
	state.EachResource(c, func(r *policy.Resource) {
		if r.Class != "systemd" {
			return
		}
		if name, err := systemd.UnitName(r.Type); err == nil {
			owners[name] = r.ID
		}
	})
	return owners
}

// pulledApart finds the units of a change that start one which may run elsewhere.
func (r *Round) pulledApart() (out []Finding) {
	if r.after == nil {
		return nil
	}
	owners := UnitOwners(r.after)
	if len(owners) < 2 {
		return nil
	}
	apart := config.Apart(r.after)
	for _, name := range r.order {
		nodes := map[string][]string{} // by the unit that is pulled in
		for node, a := range r.cases[name].Answers {
			for _, pulled := range a.Pulls {
				if other := owners[pulled]; other != "" && apart(name, other) {
					nodes[pulled] = append(nodes[pulled], node)
				}
			}
		}
		for _, pulled := range slices.Sorted(maps.Keys(nodes)) {
			out = append(out, Finding{Weight: Lack, Resource: name, Nodes: slices.Sorted(slices.Values(nodes[pulled])), Text: fmt.Sprintf(
				"its unit also starts %s (Requires=, Wants=, BindsTo= or RequiresMountsFor=), which is the resource %q, and is not tied to that: put both into one group, %[2]q first, or write an order and a colocation",
				pulled, owners[pulled])})
		}
	}
	return out
}
