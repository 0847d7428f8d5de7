package precheck

import (
	"context"
	"maps"
	"slices"

	"github.com/coreos/go-systemd/v22/unit"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/systemd"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// A unit may start the unit of another resource along with itself. Its agent refuses that where the other
// one does not run, so the two have to be tied together. Two units that stop each other have to be kept apart.

// puller is an agent whose resources start or stop systemd units beside their own.
type puller interface {
	PulledIn(context.Context, agents.Spec, map[string]string) []string
	Conflicts(context.Context, agents.Spec, map[string]string) []string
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

// unitTies finds the units of a change that start a resource which may run elsewhere, or stop one that may run
// on the same node.
func (r *Round) unitTies() (out finding.List) {
	if r.after == nil {
		return nil
	}
	owners := UnitOwners(r.after)
	if len(owners) < 2 {
		return nil
	}
	never := config.NeverTogether(r.after)
	return slices.Concat(
		r.involving(UnitStartsOther, owners, func(a Answer) []string { return a.Pulls }, config.Apart(r.after),
			"its unit also starts %s (Requires=, Wants=, BindsTo= or RequiresMountsFor=), which is the resource %q, and is not tied to that: put both into one group, %[2]q first, or write an order and a colocation"),
		r.involving(UnitsConflict, owners, func(a Answer) []string { return a.Conflicts }, func(a, b string) bool { return !never(a, b) },
			"its unit and %s, which is the resource %q, stop each other (Conflicts=): keep the two apart by a colocation with the score -INFINITY"))
}

// involving has a finding for each unit in the answers that belongs to another resource, if the pair is wrong.
// The format gets the unit and its resource.
func (r *Round) involving(code finding.Code, owners map[string]string, units func(Answer) []string, wrong func(name, other string) bool, format string) (out finding.List) {
	for _, name := range r.order {
		nodes := map[string][]string{} // by unit
		for node, a := range r.cases[name].Answers {
			for _, u := range units(a) {
				if other := owners[u]; other != "" && other != name && wrong(name, other) {
					nodes[u] = append(nodes[u], node)
				}
			}
		}
		for _, u := range slices.Sorted(maps.Keys(nodes)) {
			out = append(out, on(nodes[u], finding.New(code, finding.NeedsForce, format, u, owners[u]).About(name, "")))
		}
	}
	return out
}
