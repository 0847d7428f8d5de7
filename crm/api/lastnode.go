package api

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// leavesNoNode says which services a command stops for lack of another node, or is "".
func (f *forecast) leavesNoNode() string {
	devices, ended := fenceDevices(f.from), []string{}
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
	devices := fenceDevices(f.from)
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

// renamedInVain says what a configuration removes while nothing that it adds could start, for lack of a fence
// device; or it is "". A rollback would not bring that back either.
func (s *Server) renamedInVain(present *control.Decision, to *state.State, now time.Time) string {
	from, devices := s.backend.State(), fenceDevices(s.backend.State())
	if !control.FencingEnabled(to.Config.Policy) || len(to.Removed) == 0 || len(present.Exposed(sortedKeys(from.Nodes))) == 0 {
		return ""
	}
	added := ""
	state.EachResource(to.Config.Policy, func(r *policy.Resource) {
		if r.Kind == policy.Primitive && r.Class != "stonith" && state.FindResource(from.Config.Policy, r.ID) == nil {
			added = r.ID
		}
	})
	after, err := s.decide(to, now)
	if nodes := sortedKeys(to.Nodes); added == "" || err != nil || len(after.ExposedAfter(nodes)) < len(nodes) {
		return ""
	}
	for _, p := range present.Plan.Current {
		if name := state.BaseName(p.Resource); running(p) && !devices[name] && state.FindResource(to.Config.Policy, name) == nil {
			return fmt.Sprintf("%s would stop, and %s could not start: %s", name, added, after.Unprotected(p.Node))
		}
	}
	return ""
}

// takesLastNode reports whether a resource has a place on a node without the command, and none at all with it.
func (f *forecast) takesLastNode(name, node string) bool {
	return slices.Contains(activeNodes(f.from, f.before.Plan.Placement, name), node) && len(activeNodes(f.from, f.after.Plan.Placement, name)) == 0
}

func fenceDevices(st *state.State) map[string]bool {
	devices := map[string]bool{}
	for _, r := range st.Config.Policy.Resources {
		devices[r.ID] = r.Class == "stonith"
	}
	return devices
}
