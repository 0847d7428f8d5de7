package api

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// Removing is what was removed from the configuration and still runs.
type Removing struct {
	Resource string   `json:"resource"`
	Nodes    []string `json:"nodes"`           // on which it may run
	Waits    []string `json:"waits,omitempty"` // what is configured and starts, or changes, afterwards
}

// String is a line of the status.
func (r Removing) String() string {
	text := fmt.Sprintf("%s, until it has stopped on %s", r.Resource, strings.Join(r.Nodes, ", "))
	if len(r.Waits) > 0 {
		text += "; " + strings.Join(r.Waits, ", ") + " as configured afterwards"
	}
	return text
}

// removing lists what was removed, and marks it where it is active.
func (b *statusBuilder) removing() {
	gone := map[string]bool{}
	for _, r := range b.state.Removed {
		for _, name := range r.Gone {
			gone[name] = true
			if nodes := r.On[name]; len(nodes) > 0 {
				b.out.Removing = append(b.out.Removing, Removing{Resource: name, Nodes: nodes, Waits: r.Waits})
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

// waitsFor says for what a configured resource waits that takes the place of a removed
// one, or "".
func waitsFor(st *state.State, name string) string {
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
