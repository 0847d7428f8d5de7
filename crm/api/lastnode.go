package api

import (
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
)

// leavesNoNode says which services a command stops for lack of another node, or is "".
func (f *forecast) leavesNoNode() string {
	devices, ended := lookup.FenceDevices(f.from), []string{}
	for _, m := range f.moves {
		if len(m.To) == 0 && !devices[m.Resource] {
			ended = append(ended, m.Resource)
		}
	}
	switch len(ended) {
	case 0:
		return ""
	case 1:
		return "no other node may run " + ended[0] + ", so it stops"
	}
	return fmt.Sprintf("no other node may run %s and %d more, so they stop", ended[0], len(ended)-1)
}

// stopsForGood says which service a command stops that could not even come back to its node, or is "".
func (f *forecast) stopsForGood() string {
	devices := lookup.FenceDevices(f.from)
	for _, m := range f.moves {
		if len(m.From) == 0 || devices[m.Resource] || !control.FencingEnabled(f.before.Input.Config) {
			continue
		}
		goesOn := len(m.To) > 0 && len(f.before.Exposed([]string{m.To[0].Node}))+len(f.before.NotYetProtected([]string{m.To[0].Node})) == 0
		if why := f.before.Unprotected(m.From[0].Node); why != "" && !goesOn {
			return fmt.Sprintf("%s would stop, and start on no node, %s included: %s", m.Resource, m.From[0].Node, why)
		}
	}
	return ""
}

// takesLastNode reports whether a resource has a place on a node without the command, and none at all with it.
func (f *forecast) takesLastNode(name, node string) bool {
	return slices.Contains(lookup.ActiveNodes(f.from, f.before.Plan.Placement, name), node) && len(lookup.ActiveNodes(f.from, f.after.Plan.Placement, name)) == 0
}
