package explain

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/advice"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// Held lists what keeps the cluster from acting on a resource, or on what a node runs: whose
// word it is, since when, and what ends it.
func Held(st *state.State, d *decide.Decision, resource, node string, now time.Time) []string {
	parts, nodes := state.Descendants(state.FindResource(st.Config.Policy, resource)), lookup.ActiveNodes(st, d.Plan.Current, resource)
	if node != "" {
		nodes = []string{node}
		for _, p := range d.Plan.Current {
			if p.Node == node && lookup.Active(p) {
				parts[state.BaseName(p.Resource)] = true
			}
		}
	}
	var out []string
	for _, m := range health.ManualRules(st, now) {
		if m.Kind == "cluster" || m.Kind == "node" && st.Settings.Nodes[m.Object].Maintenance && m.ID == "maintenance-"+m.Object && slices.Contains(nodes, m.Object) ||
			m.Kind == "resource" && handsOff(st.Settings.Resources[m.Object], m.ID) && lookup.Touches(st.Config.Policy, m.Object, parts) {
			out = append(out, fmt.Sprintf("%s%s: '%s' ends it", m.Text, bySince(m), m.Undo))
		}
	}
	if !st.Settings.Cluster.Maintenance && policy.IsTrue(state.Option(st.Config.Policy, "maintenance-mode")) {
		out = append(out, "the configuration keeps the cluster in maintenance (maintenance-mode): 'crm maintenance off' ends it")
	}
	return append(out, heldByText(st, st.ResourceSettings(), st.Config.Policy.Resources, parts)...)
}

func bySince(m apitypes.ManualRule) string {
	if m.Author == "" {
		return ""
	}
	return ", by " + m.Author + " since " + m.At.Format("2006-01-02 15:04:05 MST")
}

// handsOff says whether a setting of a resource, by its id in the status, is one that keeps the
// cluster from acting on it.
func handsOff(set state.ResourceSetting, id string) bool {
	return strings.HasPrefix(id, "maintenance-") && policy.IsTrue(set.Maintenance) || strings.HasPrefix(id, "managed-") && !policy.IsTrue(set.Managed)
}

// heldByText finds meta-attributes that do the same, where no setting says otherwise.
func heldByText(st *state.State, settings map[string]state.ResourceSetting, list []policy.Resource, parts map[string]bool) []string {
	var out []string
	for i := range list {
		r := &list[i]
		set := settings[r.ID]
		if lookup.Touches(st.Config.Policy, r.ID, parts) {
			if policy.IsTrue(static.Lookup(r.Meta, "maintenance").Any()) && set.Maintenance == "" {
				out = append(out, fmt.Sprintf("the configuration keeps %s in maintenance: 'crm configure unset %s.meta.maintenance' ends it", r.ID, r.ID))
			}
			if text := static.Lookup(r.Meta, "is-managed").Any(); text != "" && !policy.IsTrue(text) && set.Managed == "" {
				out = append(out, fmt.Sprintf("%s is configured as unmanaged: 'crm resource manage %s' overrides this", r.ID, r.ID))
			}
		}
		out = append(out, heldByText(st, settings, r.Children, parts)...)
	}
	return out
}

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
	why := lists.Distinct(lists.Map(reasons, func(r policy.Reason) string { return r.Text + inBrackets(r.Pos) }))
	if len(why) == 0 {
		return "the placement policy selects another node"
	}
	text := strings.Join(why, "; ")
	if steps := x.Advice[node]; len(steps) > 0 && !slices.Equal(steps[0].Command, []string{"resource", "move", name, node}) {
		text += " (to run it there: " + strings.Join(lists.Map(steps, func(c advice.Change) string { return c.Text }), "; ") + ")"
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
			return fmt.Sprintf("location %s%s is left over from a move under Pacemaker, and pins the resource: delete the constraint with 'crm resource clear %s'", l.ID, inBrackets(l.Pos), l.Resource)
		}
	}
	for _, r := range st.Settings.Rules {
		if r.Resource != name && r.Pins(r.Resource) && r.InForce(now) && holds(r.Resource, r.Node) {
			return fmt.Sprintf("a manual preference pins %s to %s with the score INFINITY: remove the preference with 'crm resource clear %[1]s %[2]s'", r.Resource, r.Node)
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
