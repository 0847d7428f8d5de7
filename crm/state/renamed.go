package state

import (
	"slices"

	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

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
		old, found := FindResource(last, name), false
		eachResource(next.Resources, func(r *policy.Resource) {
			if found || old == nil || out[r.ID] != "" || !sameButForNames(old, last, r, next) || FindResource(last, r.ID) != nil {
				return
			}
			if !set.stops() && !sameMembers(old, r) {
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

// sameButForNames reports whether two resources have the same agents with the same parameters.
// Members that keep their name may have other parameters.
func sameButForNames(a *policy.Resource, inA *policy.Config, b *policy.Resource, inB *policy.Config) bool {
	if a.Kind != b.Kind || len(a.Children) != len(b.Children) {
		return false
	}
	if a.Kind == policy.Primitive {
		return a.ID == b.ID || callOf(a, inA) == callOf(b, inB)
	}
	return slices.EqualFunc(a.Children, b.Children, func(x, y policy.Resource) bool { return sameButForNames(&x, inA, &y, inB) })
}

// callOf is the agent of a primitive with all its parameters.
func callOf(r *policy.Resource, c *policy.Config) string {
	keys := identity(r, c)
	return keys[len(keys)-1]
}

// FormerNames returns the old names, by the new ones, of the primitives that keep their agent and parameters under
// another name. Without parameters nothing says that two are the same service.
func FormerNames(last, next *policy.Config) map[string]string {
	only := func(c, other *policy.Config) map[string][]string { // by call
		common, names := map[string]bool{}, map[string][]string{}
		EachResource(other, func(r *policy.Resource) { common[r.ID] = true })
		EachResource(c, func(r *policy.Resource) {
			if r.Kind == policy.Primitive && !common[r.ID] && (len(r.Params) > 0 || r.Class == "systemd") {
				call := callOf(r, c)
				names[call] = append(names[call], r.ID)
			}
		})
		return names
	}
	gone, former := only(last, next), map[string]string{}
	for call, added := range only(next, last) {
		if len(added) == 1 && len(gone[call]) == 1 {
			former[added[0]] = gone[call][0]
		}
	}
	return former
}

// sameMembers reports whether two groups or clones have members of the same names. Only then does a
// rename remove nothing that runs, so that a maintenance can go on.
func sameMembers(a, b *policy.Resource) bool {
	return len(a.Children) > 0 && slices.EqualFunc(a.Children, b.Children, func(x, y policy.Resource) bool { return x.ID == y.ID })
}

func (r ResourceSetting) stops() bool { return r.TargetRole == string(policy.RoleStopped) }

func (r ResourceSetting) leavesAlone() bool { return r.Maintenance == "true" || r.Managed == "false" }

// Carried is what a renamed resource takes along of the setting under its old name.
func (c *SetConfig) Carried(from *State, name string) ResourceSetting {
	old := from.Settings.Resources[c.Renamed[name]]
	kept := ResourceSetting{By: old.By, At: old.At}
	if old.stops() {
		kept.TargetRole = old.TargetRole
	}
	a, b := FindResource(from.Config.Policy, c.Renamed[name]), FindResource(c.Policy, name)
	if old.leavesAlone() && a != nil && b != nil && sameMembers(a, b) {
		kept.Maintenance, kept.Managed = old.Maintenance, old.Managed
	}
	return kept
}

// keepHeld gives renamed resources what they carry. from is the state before the change.
func (t *transition) keepHeld(c *SetConfig, from *State) {
	if len(c.Renamed) == 0 {
		return
	}
	t.s.Settings.Resources = clone(t.s.Settings.Resources)
	for _, name := range mapkeys.Sorted(c.Renamed) {
		if kept := c.Carried(from, name); kept.stops() || kept.leavesAlone() {
			t.s.Settings.Resources[name] = kept
			t.audit("resource %s keeps what was set by hand under the name %s", name, c.Renamed[name])
		}
	}
}
