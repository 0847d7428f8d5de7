package importer

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/hclindex"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// convertRemoteNodes turns Pacemaker's remote nodes into nodes of [policy.KindRemote]. Guest nodes and
// the nodes of bundles stay as they are, and a cluster refuses them.
func convertRemoteNodes(c *model.Cluster) {
	for _, r := range c.Resources() {
		if connection, ok := asConnection(c, r); ok {
			convertConnection(c, connection)
		}
	}
	left := c.Resources()
	for _, t := range left {
		if t.Kind == policy.Template && static.IsRemote(t.Resource) && !slices.ContainsFunc(left, func(r *model.Resource) bool { return r.Template == t.ID }) {
			c.At = t.Pos
			deleteWithConstraints(c, t.ID)
		}
	}
	for _, n := range c.Config.Nodes {
		if strings.EqualFold(n.Type, "remote") && !slices.ContainsFunc(left, func(r *model.Resource) bool { return providesNode(r, n.Name) }) {
			c.At = originOf(c, hclindex.NodeKey(n.Name)).Pos
			makeRemote(c, n.Name, "the remote node becomes an observer")
		}
	}
}

// asConnection returns a resource with the values that it inherits, if it is the connection to a remote node.
func asConnection(c *model.Cluster, r *model.Resource) (_ policy.Resource, ok bool) {
	out := r.Resource
	if t := c.Find(r.Template); t != nil {
		out.Class, out.Provider, out.Type = t.Class, t.Provider, t.Type
		out.Params, out.Meta = slices.Concat(out.Params, t.Params), slices.Concat(out.Meta, t.Meta)
	}
	if r.Kind != policy.Primitive || !static.IsRemote(out) || r.Clone() != nil {
		return out, false
	}
	if r.Parent != nil {
		out.Meta = slices.Concat(out.Meta, r.Parent.Meta)
	}
	_, isGuest := model.Value(out.Meta, "container")
	return out, !isGuest
}

// providesNode reports whether a node exists only as a guest or container of a resource.
func providesNode(r *model.Resource, node string) bool {
	guest, _ := model.Value(r.Meta, "remote-node")
	return guest == node || r.ID == node || r.Kind == policy.Bundle && strings.HasPrefix(node, r.ID+"-")
}

// convertConnection moves what a connection says about its node into the node, and deletes the connection.
func convertConnection(c *model.Cluster, r policy.Resource) {
	c.At = r.Pos
	if origin := c.Origins[r.ID]; origin != nil {
		c.Pending, origin.Comments = origin.Comments, nil
	}
	n := makeRemote(c, r.ID, "the remote node becomes an observer, and its connection resource is left out")
	meta := func(name string) string { value, _ := model.Value(r.Meta, name); return value }
	if strings.EqualFold(meta("target-role"), "Stopped") {
		model.Update(&n.Attributes, policy.Pair{Name: "standby", Value: "true"})
	}
	if policy.IsFalse(meta("is-managed")) || policy.IsTrue(meta("maintenance")) {
		model.Update(&n.Attributes, policy.Pair{Name: "maintenance", Value: "true"})
	}
	server, _ := model.Value(r.Params, "server")
	if _, err := netip.ParseAddr(server); err == nil {
		c.AddMember(r.ID, []string{server})
	}
	deleteWithConstraints(c, r.ID)
}

func makeRemote(c *model.Cluster, name, remark string) *policy.Node {
	n := c.Node(name)
	n.Type, n.Kind = "", policy.KindRemote
	c.Remark(name, remark+"; install Holdfast on that machine, and run:", "crm cluster join TOKEN --observer --name "+name)
	return n
}

// deleteWithConstraints deletes a resource and the groups and tags that it leaves empty. It reports
// the constraints that are deleted with them.
func deleteWithConstraints(c *model.Cluster, id string) {
	constraints := slices.Clone(c.Config.Constraints)
	tags := lists.Map(c.Config.Tags, func(t policy.Tag) string { return t.ID })
	c.Delete(id)
	for _, tag := range tags {
		if !slices.ContainsFunc(c.Config.Tags, func(t policy.Tag) bool { return t.ID == tag }) {
			c.Delete(tag)
		}
	}
	for _, k := range constraints {
		if !c.Has(k.ID()) {
			c.At = originOf(c, k.ID()).Pos
			c.Remark(k.ID(), "this constraint is left out, because it refers to the connection resource "+id, "")
		}
	}
}
