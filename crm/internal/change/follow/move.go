package follow

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// WentBack reports an operator's move that has ended with the resource, or its promoted role,
// elsewhere: its agents prefer another node, or the target was lost on the way.
func WentBack(s *state.State, d *decide.Decision, m state.Move) []policy.Blocked {
	if m.Node == "" || m.Returns {
		return nil
	}
	at := lookup.Homes(s, d.Plan.Current, m.Resource)
	if len(at) == 0 || slices.Contains(at, m.Node) {
		return nil
	}
	what, task := m.Resource, policy.TaskStart
	if lookup.Promotable(s.Config.Policy, m.Resource) {
		what, task = "the role", policy.TaskPromote
	}
	why := "the move has ended with " + what + " on " + strings.Join(at, ", ")
	if n := s.Nodes[m.Node]; n != nil && (n.Phase != state.PhaseMember || n.Since > m.At) {
		why += ", because " + m.Node + " has dropped out meanwhile: see 'crm history'"
	} else if failed := decide.PassedOver(s, m.Resource, m.Node); len(failed) > 0 {
		why += ": " + failed[0].Text
	} else {
		why += ": see 'crm explain " + m.Resource + " " + m.Node + "'"
	}
	return []policy.Blocked{{Resource: m.Resource, Node: m.Node, Task: task, Reasons: []policy.Reason{{Rule: "move", Object: m.Resource, Text: why}}}}
}

// moveOf is the move that a command asks for, if any. One with a lifetime is a rule, and counts if it
// would take the resource to its node.
func moveOf(w preview.World, from *state.State, cmd state.Command) state.Move {
	if m := cmd.StartMove; m != nil {
		return state.Move{Resource: m.Resource, Node: m.Node, Returns: m.Returns, At: w.Now.UnixMilli()}
	}
	if r := cmd.AddRule; r != nil && r.Expires != 0 && r.Pins(r.Resource) {
		if slices.Contains(lookup.Homes(from, w.Placement(w.With(from, cmd)), r.Resource), r.Node) {
			return state.Move{Resource: r.Resource, Node: r.Node, At: w.Now.UnixMilli()}
		}
	}
	return state.Move{}
}
