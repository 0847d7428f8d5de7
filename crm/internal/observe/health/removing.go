package health

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// removing lists what was removed, and marks it where it is active.
func (b *statusBuilder) removing() {
	gone := map[string]bool{}
	for _, r := range b.state.Removed {
		for _, name := range r.Gone {
			gone[name] = true
			if nodes := r.On[name]; len(nodes) > 0 {
				b.out.Removing = append(b.out.Removing, apitypes.Removing{Resource: name, Nodes: nodes, Waits: r.Waits})
			}
		}
	}
	if len(gone) == 0 {
		return
	}
	b.out.Placement = slices.Clone(b.out.Placement)
	for i := range b.out.Placement {
		if p := &b.out.Placement[i]; gone[state.BaseName(p.Resource)] {
			p.Orphaned, p.Disabled = true, false
		}
	}
}

// WaitsFor says for what a configured resource waits that takes the place of a removed
// one, or "".
func WaitsFor(st *state.State, name string) string {
	for _, r := range st.Removed {
		for _, top := range r.Waits {
			if !state.Descendants(state.FindResource(st.Config.Policy, top))[name] {
				continue
			}
			var what []string
			for _, gone := range mapkeys.Sorted(r.On) {
				what = append(what, gone+" on "+strings.Join(r.On[gone], ", "))
			}
			return name + " starts when what was removed has stopped: " + strings.Join(what, "; ")
		}
	}
	return ""
}
