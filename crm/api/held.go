package api

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// A change can be accepted and have no effect, because its object is unmanaged or in
// maintenance. Invariant: the operator is told so, because the next step may rely on the
// effect, such as rebooting a node that "goes to standby".

// actingVerbs are the changes of a resource or a node from which something is expected to happen.
var actingVerbs = []string{"start", "stop", "promote", "demote", "manage", "restart", "move", "ban", "prefer", "standby"}

// tellHeld adds to an accepted change what holds its effect back.
func (s *Server) tellHeld(r *http.Request, answer any, err error) (any, error) {
	node := r.PathValue("node")
	name, verb := r.PathValue("rsc"), r.PathValue("verb")
	switch c, ok := answer.(*apitypes.Change); {
	case !ok || err != nil:
	case c.DryRun:
		st := s.backend.State()
		if rsc := state.FindResource(st.Config.Policy, name); rsc != nil && verb == "start" {
			c.StillStopped = health.StoppedAround(st, rsc)
		}
	case slices.Contains(actingVerbs, verb):
		nodes := strings.Split(node, ",")
		for _, node := range nodes {
			for _, why := range s.held(name, node) {
				if !slices.Contains(c.Held, why) {
					c.Held = append(c.Held, why)
				}
			}
		}
		c.Partly = len(c.Held) > 0 && slices.ContainsFunc(nodes, func(node string) bool { return s.managesSome(name, node) })
		st := s.backend.State()
		if rsc := state.FindResource(st.Config.Policy, name); rsc != nil && verb == "start" {
			c.Notes, c.StillStopped = append(c.Notes, stoppedMembers(st, rsc)...), health.StoppedAround(st, rsc)
		}
	case verb == "maintenance" && name != "" && !policy.IsTrue(s.backend.State().Settings.Resources[name].Maintenance):
		// Its own maintenance has ended, but that of its clone, group or a member may go on.
		for _, why := range s.held(name, node) {
			c.Notes = append(c.Notes, "still in force: "+why)
		}
	}
	return answer, err
}

// managesSome says whether the cluster acts on any part of a resource, or on anything that a node runs.
func (s *Server) managesSome(resource, node string) bool {
	d, err := s.backend.Decision(time.Now())
	parts := state.Descendants(state.FindResource(s.backend.State().Config.Policy, resource))
	return err == nil && slices.ContainsFunc(d.Plan.Current, func(p policy.Placement) bool {
		return !p.Unmanaged && (parts[state.BaseName(p.Resource)] || node != "" && p.Node == node)
	})
}

// held lists what keeps the cluster from acting on a resource, or on what a node runs: whose
// word it is, since when, and what ends it.
func (s *Server) held(resource, node string) []string {
	st, now := s.backend.State(), time.Now()
	parts, nodes := state.Descendants(state.FindResource(st.Config.Policy, resource)), s.activeOn(resource)
	if node != "" {
		nodes = []string{node}
		if d, err := s.backend.Decision(now); err == nil {
			for _, p := range d.Plan.Current {
				if p.Node == node && lookup.Active(p) {
					parts[state.BaseName(p.Resource)] = true
				}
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
