package state

import (
	"slices"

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
		x, y := identity(a, inA), identity(b, inB)
		return a.ID == b.ID || x[len(x)-1] == y[len(y)-1]
	}
	return slices.EqualFunc(a.Children, b.Children, func(x, y policy.Resource) bool { return sameButForNames(&x, inA, &y, inB) })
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
	for _, name := range sortedKeys(c.Renamed) {
		if kept := c.Carried(from, name); kept.stops() || kept.leavesAlone() {
			t.s.Settings.Resources[name] = kept
			t.audit("resource %s keeps what was set by hand under the name %s", name, c.Renamed[name])
		}
	}
}
