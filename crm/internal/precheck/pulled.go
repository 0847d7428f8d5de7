package precheck

import (
	"context"
	"fmt"
	"maps"
	"slices"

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

// UnitOwners returns the primitives that are systemd units, by the unit's complete name.
func UnitOwners(c *policy.Config) map[string]string {
	owners := map[string]string{}
	state.EachResource(c, func(r *policy.Resource) {
		if r.Class != "systemd" {
			return
		}
		if unit, err := systemd.UnitName(r.Type); err == nil {
			owners[unit] = r.ID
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
			for _, unit := range a.Pulls {
				if other := owners[unit]; other != "" && apart(name, other) {
					nodes[unit] = append(nodes[unit], node)
				}
			}
		}
		for _, unit := range slices.Sorted(maps.Keys(nodes)) {
			out = append(out, Finding{Weight: Lack, Resource: name, Nodes: slices.Sorted(slices.Values(nodes[unit])), Text: fmt.Sprintf(
				"its unit also starts %s (Requires=, Wants= or BindsTo=), which is the resource %q, and is not tied to that: put both into one group, %[2]q first, or write an order and a colocation",
				unit, owners[unit])})
		}
	}
	return out
}
