package api

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// metaAround are all meta-attributes of the text that can hold a resource back:
// its own, those of what it is a member of, of their templates, and the defaults.
func metaAround(c *policy.Config, r *policy.Resource) []policy.NVSet {
	sets := slices.Clone(c.ResourceDefaults)
	for _, related := range relatives(c, r) {
		sets = append(sets, related.Meta...)
		if i := slices.IndexFunc(c.Templates, func(t policy.Resource) bool { return t.ID == related.Template }); i >= 0 {
			sets = append(sets, c.Templates[i].Meta...)
		}
	}
	return sets
}

// relatives are a resource and what it is a member of, the outer ones first.
func relatives(c *policy.Config, r *policy.Resource) []*policy.Resource {
	var out []*policy.Resource
	var walk func([]policy.Resource)
	walk = func(list []policy.Resource) {
		for i := range list {
			if other := &list[i]; state.Descendants(other)[r.ID] {
				out = append(out, other)
				walk(other.Children)
			}
		}
	}
	walk(c.Resources)
	return out
}

// stoppedAround are the settings that keep a member of a resource stopped, or what it is a member of.
func stoppedAround(st *state.State, r *policy.Resource) []ManualRule {
	related := state.Descendants(r)
	for _, outer := range relatives(st.Config.Policy, r) {
		related[outer.ID] = true
	}
	b := &statusBuilder{state: st, out: &Status{}}
	for _, name := range mapkeys.Sorted(related) {
		if set := st.Settings.Resources[name]; name != r.ID && strings.EqualFold(set.TargetRole, string(policy.RoleStopped)) {
			b.resourceSetting(name, set)
		}
	}
	return slices.DeleteFunc(b.out.Manual, func(m ManualRule) bool { return m.ID != "target-role-"+m.Object })
}

// stoppedMembers has a note for each member that its text keeps stopped when its group or clone is started.
func stoppedMembers(st *state.State, r *policy.Resource) []string {
	var notes []string
	for i := range r.Children {
		member := &r.Children[i]
		if st.Settings.Resources[member.ID].TargetRole == "" && state.StoppedByText(st.Config.Policy, member) {
			notes = append(notes, fmt.Sprintf("%s stays stopped by its own target-role: 'crm resource start %s' starts it", member.ID, member.ID))
		}
		notes = append(notes, stoppedMembers(st, member)...)
	}
	return notes
}
