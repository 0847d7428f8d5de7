package explain

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// WhyNot says in a line what keeps a resource from a node, and the way out. moving is the decision with
// the move in force: the present one would give preferences that the move outweighs.
func WhyNot(st *state.State, c apitypes.Cluster, moving *decide.Decision, name, node string, now time.Time) string {
	if held := Held(st, moving, name, "", now); len(held) > 0 {
		return strings.Join(held, "; ")
	}
	if len(lookup.ActiveNodes(st, moving.Plan.Placement, name)) > 0 {
		if why := pinned(st, moving.Plan.Placement, name, node, now); why != "" {
			return why
		}
	}
	x, err := Resource(st, c, moving, state.FindResource(st.Config.Policy, name), name, node, now)
	if err != nil {
		return err.Error()
	}
	reasons := slices.Clone(x.Stopped)
	for _, b := range x.Blocked {
		reasons = append(reasons, b.Reasons...)
	}
	for _, n := range x.Nodes {
		if n.Word != policy.Chosen {
			reasons = append(reasons, n.Why...)
		}
	}
	var why []string
	for _, r := range reasons {
		if text := r.Text + inBrackets(r.Pos); !slices.Contains(why, text) {
			why = append(why, text)
		}
	}
	if len(why) == 0 {
		return "the policy places it elsewhere"
	}
	text := strings.Join(why, "; ")
	if fixes := x.Fixes[node]; len(fixes) > 0 && !strings.HasPrefix(fixes[0], "crm resource move "+name+" ") {
		text += " (to run it there: " + strings.Join(fixes, "; ") + ")"
	}
	return text
}

// pinned names the constraint or setting that holds a resource on another node, or is "". It has the
// score of a move, so no move outweighs it. It may be about something that goes with the resource.
func pinned(st *state.State, placement []policy.Placement, name, node string, now time.Time) string {
	c := st.Config.Policy
	parts := state.Descendants(state.FindResource(c, name))
	holds := func(resource, on string) bool {
		together := slices.Contains(lookup.ActiveNodes(st, placement, resource), on) && slices.Contains(lookup.ActiveNodes(st, placement, name), on)
		return on != node && (lookup.Touches(c, resource, parts) || together && lookup.CloneOf(c, resource) == "" && lookup.Colocated(c, resource, name))
	}
	for _, k := range c.Constraints {
		if l := k.Location; l != nil && strings.HasPrefix(l.ID, "cli-prefer-") && holds(l.Resource, l.Node) {
			return fmt.Sprintf("location %s%s is left of a move under Pacemaker, and holds it: 'crm resource clear %s' deletes that", l.ID, inBrackets(l.Pos), l.Resource)
		}
	}
	for _, r := range st.Settings.Rules {
		if r.Resource != name && r.Pins(r.Resource) && (r.Expires == 0 || r.Expires > now.Unix()) && holds(r.Resource, r.Node) {
			return fmt.Sprintf("a setting holds %s on %s with the score INFINITY: 'crm resource clear %[1]s %[2]s' ends that", r.Resource, r.Node)
		}
	}
	return ""
}

func inBrackets(pos policy.Pos) string {
	if text := pos.String(); text != "" {
		return " (" + text + ")"
	}
	return ""
}
