package api

import (
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// metaAround are all meta-attributes of the text that can hold a resource back:
// its own, those of what it is a member of, of their templates, and the defaults.
func metaAround(c *policy.Config, r *policy.Resource) []policy.NVSet {
	sets := slices.Clone(c.ResourceDefaults)
	for _, related := range lookup.Relatives(c, r) {
		sets = append(sets, related.Meta...)
		if i := slices.IndexFunc(c.Templates, func(t policy.Resource) bool { return t.ID == related.Template }); i >= 0 {
			sets = append(sets, c.Templates[i].Meta...)
		}
	}
	return sets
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
