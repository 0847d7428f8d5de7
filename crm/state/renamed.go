package state

import (
	"slices"

	"github.com/holdfast-ha/holdfast/policy"
)

// Settings go by name, so they end when a resource is renamed, or a rename is rolled back.
//
// Invariant: what an operator has stopped does not start because its name changes.

// renamedWhileStopped returns, by new name, the old names of the stopped resources that the next
// configuration has under another name. ends are the names that it no longer has.
func renamedWhileStopped(from *State, next *policy.Config, ends []string) map[string]string {
	var out map[string]string
	last := from.Config.Policy
	for _, name := range ends {
		if from.Settings.Resources[name].TargetRole != string(policy.RoleStopped) {
			continue
		}
		old, found := FindResource(last, name), false
		eachResource(next.Resources, func(r *policy.Resource) {
			if found || old == nil || out[r.ID] != "" || !sameButForNames(old, last, r, next) || FindResource(last, r.ID) != nil {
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

// keepStopped gives renamed resources the stop that was set under their old names.
func (t *transition) keepStopped(renamed map[string]string, before map[string]ResourceSetting) {
	if len(renamed) == 0 {
		return
	}
	t.s.Settings.Resources = clone(t.s.Settings.Resources)
	for _, name := range sortedKeys(renamed) {
		if old := before[renamed[name]]; old.TargetRole == string(policy.RoleStopped) {
			t.s.Settings.Resources[name] = ResourceSetting{TargetRole: old.TargetRole, By: old.By, At: old.At}
			t.audit("resource %s stays stopped, as it was under the name %s", name, renamed[name])
		}
	}
}
