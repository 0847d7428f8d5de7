package state

import (
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state/internal/reconfig"
	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/policy"
)

// Part fills in what a configuration change removes, and what must stay in force until the
// removed resources have stopped. The proposer calls it with the state on which the change
// is based.
func (c *SetConfig) Part(from *State) {
	c.Ends, c.Remains, c.Again, c.Unproven = ended(from, c.Policy), nil, timeoutCorrected(from, c.Policy), unproven(from, c.Policy)
	c.Untried, c.Renamed = from.creditRuns(untried(from.Config.Policy, c.Policy, from.works)), renamedWhileHeld(from, c.Policy, c.Ends)
	c.RenamedAttributes = renamedPrimaries(from, c.Policy, c.Ends)
	for _, r := range reconfig.Removals(from.InForce(), c.Policy) {
		c.Remains = append(c.Remains, Remains{Gone: r.Gone, Resources: r.Resources, Constraints: r.Constraints, Waits: r.Waits, Later: r.Later})
	}
}

// ended returns the resource names that may have operator settings and that the next
// configuration removes, or reuses for another kind or agent.
func ended(from *State, next *policy.Config) []string {
	last := from.Config.Policy
	olds, _ := tree.Index(last)
	names := map[string]bool{}
	for name := range olds {
		names[name] = true
	}
	for name := range from.Settings.Resources {
		names[name] = true
	}
	for _, r := range from.Settings.Rules {
		names[r.Resource] = true
	}
	for name := range from.Settings.Moves {
		names[name] = true
	}
	tree.Each(next.Resources, func(r *policy.Resource) {
		if old := olds[r.ID]; old != nil && old.Kind == r.Kind && tree.Agent(old, last) == tree.Agent(r, next) {
			delete(names, r.ID)
		}
	})
	return slices.Sorted(maps.Keys(names))
}

// Settings go by name, so they end when a resource is renamed, or a rename is rolled back.
//
// Invariant: what an operator has stopped, or taken out of the cluster's hands, does not start because
// a name changes.

// renamedWhileHeld returns, by new name, the old names of the held resources that the next
// configuration has under another name. ends are the names that it no longer has.
func renamedWhileHeld(from *State, next *policy.Config, ends []string) map[string]string {
	var out map[string]string
	last := from.Config.Policy
	for _, name := range ends {
		set := from.Settings.Resources[name]
		if !set.stops() && !set.leavesAlone() {
			continue
		}
		old, found := tree.FindResource(last, name), false
		tree.Each(next.Resources, func(r *policy.Resource) {
			if found || old == nil || out[r.ID] != "" || !reconfig.SameButForNames(old, last, r, next) || tree.FindResource(last, r.ID) != nil {
				return
			}
			if !set.stops() && !reconfig.SameMembers(old, r) {
				return
			}
			if out == nil {
				out = map[string]string{}
			}
			out[r.ID], found = name, true
		})
	}
	return out
}

// timeoutCorrected are the resources of which an operation ran out of time and has another
// timeout in the next configuration. Like a corrected parameter, that calls for another
// try: fixing a mistyped timeout brings the service back without a cleanup.
func timeoutCorrected(from *State, next *policy.Config) []string {
	last := from.Config.Policy
	if last == nil {
		return nil
	}
	olds, _ := tree.Index(last)
	nexts, _ := tree.Index(next)
	names := map[string]bool{}
	for _, n := range from.Nodes {
		for rsc, h := range n.History {
			name := tree.BaseName(rsc)
			was, is := olds[name], nexts[name]
			if was == nil || is == nil || names[name] {
				continue
			}
			for _, r := range h.Records {
				if r.Status == policy.OpTimeout && timeoutText(was, last, r.Operation) != timeoutText(is, next, r.Operation) {
					names[name] = true
				}
			}
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// timeoutText is the timeout of an operation as it is written, with the resource or else in the defaults that may apply.
func timeoutText(r *policy.Resource, c *policy.Config, operation string) string {
	for _, op := range static.Expanded(r, c).Operations.List {
		if text := tree.OpAttribute(op, "timeout"); op.Name == operation && text != "" {
			return text
		}
	}
	defaults := static.Lookup(c.OpDefaults, "timeout")
	return strings.Join(append(defaults.Ruled, defaults.Text), " ")
}

// unproven returns the nodes with a proven fencing whose device is changed or removed by
// the next configuration.
func unproven(from *State, next *policy.Config) []string {
	if from.Config.Policy == nil {
		return nil
	}
	was, is := fenceDevicesWithSets(from.Config.Policy), fenceDevicesWithSets(next)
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

// mayTarget says whether a device may fence a node. One that lists no nodes finds out by itself.
func mayTarget(device map[string]string, node string) bool {
	list := device["param pcmk_host_list"] + " " + device["param pcmk_host_map"]
	return strings.TrimSpace(list) == "" || slices.Contains(strings.FieldsFunc(list, func(r rune) bool { return strings.ContainsRune(" ,;:=\t\n", r) }), node)
}
