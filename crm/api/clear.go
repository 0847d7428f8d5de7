package api

import (
	"net/http"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// clear removes the bans, preferences and moves of a resource, or of those the ones that
// are about a node.
func (s *Server) clear(r *http.Request, name, node string, force bool) (any, error) {
	if !dryRun(r) {
		if err := s.catchUp(r.Context()); err != nil {
			return nil, err
		}
	}
	set := s.backend.State().Settings
	var cmds []state.Command
	for _, rule := range set.Rules {
		if rule.Resource == name && rule.Node == node {
			cmds = append(cmds, state.Command{ClearRules: &state.ClearRules{Resource: name, ID: rule.ID}})
		}
	}
	if m, moving := set.Moves[name]; moving && m.Node == node {
		cmds = append(cmds, state.Command{EndMove: &state.EndMove{Resource: name, At: m.At}})
	}
	text := "the manual rules of " + name + " are removed"
	if node == "" {
		_, moving := set.Moves[name]
		if moving || slices.ContainsFunc(set.Rules, func(r state.ManualRule) bool { return r.Resource == name }) {
			cmds = []state.Command{{ClearRules: &state.ClearRules{Resource: name}}}
		}
	} else {
		text = "the manual rules of " + name + " about " + node + " are removed"
	}
	clone := lookup.CloneOf(s.backend.State().Config.Policy, name) // the move of a part is that of its clone
	if m, moving := set.Moves[clone]; moving && clone != name && (node == "" || m.Node == node) {
		cmds = append(cmds, state.Command{EndMove: &state.EndMove{Resource: clone, At: m.At}})
	}
	if len(cmds) == 0 {
		return &apitypes.Change{Text: "there is no ban, preference or move of " + name + aboutNode(node) + " to remove", Object: name, Notes: relatedRules(s.backend.State(), name, node)}, nil
	}
	if err := s.refuseUnservedReturn(r.Context(), force, cmds...); err != nil {
		return nil, err
	}
	last := len(cmds) - 1
	for _, cmd := range cmds[:last] {
		if _, err := s.change(withoutKey(r), cmd, name, text); err != nil {
			return nil, err
		}
	}
	return s.change(r, cmds[last], name, text)
}

// relatedRules names the manual rules of other resources that place this one too, as those of a group's members do.
func relatedRules(st *state.State, name, node string) (notes []string) {
	related := control.Related(st, name)
	for _, rule := range st.Settings.Rules {
		if note := rule.Resource + " has one: crm resource clear " + rule.Resource; related[rule.Resource] && (node == "" || rule.Node == node) && !slices.Contains(notes, note) {
			notes = append(notes, note)
		}
	}
	return notes
}

func aboutNode(node string) string {
	if node == "" {
		return ""
	}
	return " about " + node
}
