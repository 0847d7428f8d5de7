package adopt

import (
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// A remote node joins Holdfast only after the adoption. Until then, Holdfast cannot probe it, and assumes
// that it runs nothing.
//
// Invariant: an adoption begins only after Pacemaker has stopped every remote node, and will not start it again.

// connections returns the resources that connect to remote nodes.
func connections(c *policy.Config) []*policy.Resource {
	return slices.DeleteFunc(allResources(c), func(r *policy.Resource) bool {
		inherits := slices.ContainsFunc(c.Templates, func(t policy.Resource) bool { return t.ID == r.Template && static.IsRemote(t) })
		return r.Kind != policy.Primitive || !static.IsRemote(*r) && !inherits
	})
}

// surveyRemoteNodes finds the remote nodes that may still run a service.
func (s *Survey) surveyRemoteNodes(old *snapshot, t *translation, now time.Time) error {
	if t.Invalid || !slices.ContainsFunc(t.Decoded.Policy.Nodes, policy.Node.IsRemote) {
		return nil
	}
	plan, err := policy.Decide(policy.Input{Now: now, Config: old.Config, Status: old.Status})
	if err != nil {
		return err
	}
	for _, n := range t.Decoded.Policy.Nodes {
		if n.IsRemote() && (old.mayConnect(n.Name) || old.mayBeActive(plan, n.Name)) {
			s.refuse("remote node %s must be stopped first: run 'crm_resource -r %[1]s --meta -p target-role -v Stopped', and wait until it is offline", n.Name)
		}
	}
	return nil
}

func (s *snapshot) mayConnect(node string) bool {
	r := state.FindResource(s.Config, node)
	if r == nil {
		return false
	}
	role, _ := model.Value(r.Meta, "target-role")
	return !strings.EqualFold(role, "Stopped")
}

// mayBeActive reports whether a remote node is connected, has an active resource, or waits to be fenced.
func (s *snapshot) mayBeActive(plan *policy.Plan, node string) bool {
	active := func(p policy.Placement) bool {
		return p.Role != policy.RoleStopped && (p.Resource == node || p.Node == node)
	}
	unclean := func(n policy.NodeView) bool { return n.Name == node && n.Unclean }
	return slices.ContainsFunc(plan.Current, active) || len(s.nodeState(node).History) > 0 && slices.ContainsFunc(plan.Nodes, unclean)
}

// releaseRemoteNodes removes the stops that the adoption has required, and returns the names of the remote nodes.
func releaseRemoteNodes(c *policy.Config) map[string]bool {
	names := map[string]bool{}
	for _, n := range c.Nodes {
		names[n.Name] = n.Type == "remote"
	}
	for _, r := range connections(c) {
		names[r.ID] = true
		take(&r.Meta, func(name string) bool { return name == "target-role" })
	}
	return names
}
