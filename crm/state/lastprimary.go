package state

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state/internal/reconfig"
	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// The agents redis and mysql of resource-agents keep the last primary in the cluster's attribute NAME_REPL_INFO.
// Without it they promote any node, and the others then copy its older data.

const lastPrimarySuffix = "_REPL_INFO"

// noPrimary is no node's name. With wait_last_known_master, the agent redis waits until a person has replaced it.
const noPrimary = "(unknown)"

// renamedPrimaries returns the old names, by the new ones, of the attributes that follow a renamed resource.
// A new resource with the agent of one that ends counts as renamed; the same parameters decide among several.
func renamedPrimaries(from *State, next *policy.Config, ends []string) (renamed map[string]string) {
	last := from.Config.Policy
	for _, name := range ends {
		if from.Attributes[name+lastPrimarySuffix] == "" {
			continue
		}
		old, heir := tree.FindResource(last, name), ""
		tree.EachPrimitive(next.Resources, func(r, _ *policy.Resource) {
			if old != nil && r.Type == old.Type && r.Template == old.Template && tree.FindResource(last, r.ID) == nil &&
				(heir == "" && renamed[r.ID+lastPrimarySuffix] == "" || reconfig.SameButForNames(old, last, r, next)) {
				heir = r.ID
			}
		})
		if heir != "" {
			renamed = clone(renamed)
			renamed[heir+lastPrimarySuffix] = name + lastPrimarySuffix
		}
	}
	return renamed
}

// withRenamed returns the attributes with some under new names.
func withRenamed(attributes, renamed map[string]string) map[string]string {
	for _, name := range mapkeys.Sorted(renamed) {
		if value := attributes[renamed[name]]; value != "" {
			attributes = clone(attributes)
			attributes[name] = value
			delete(attributes, renamed[name])
		}
	}
	return attributes
}

// AwaitPrimaries has each Redis wait for a person whose record is among the omitted ones. It returns their attributes by resource.
func (r *RestoreBackup) AwaitPrimaries(omitted []string) map[string]string {
	waiting := map[string]string{}
	tree.EachPrimitive(r.Config.Policy.Resources, func(rsc, _ *policy.Resource) {
		if name := rsc.ID + lastPrimarySuffix; awaitsPrimary.of(rsc.Class, rsc.Type) && slices.Contains(omitted, name) {
			r.Attributes[name], waiting[rsc.ID] = noPrimary, name
		}
	})
	return waiting
}
