package explain

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/state"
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
			if policy.IsTrue(lookup.Meta(r, "maintenance")) && set.Maintenance == "" {
				out = append(out, fmt.Sprintf("the configuration keeps %s in maintenance: 'crm configure unset %s.meta.maintenance' ends it", r.ID, r.ID))
			}
			if text := lookup.Meta(r, "is-managed"); text != "" && !policy.IsTrue(text) && set.Managed == "" {
				out = append(out, fmt.Sprintf("by the configuration %s is not managed: 'crm resource manage %s' ends it", r.ID, r.ID))
			}
		}
		out = append(out, heldByText(st, settings, r.Children, parts)...)
	}
	return out
}
