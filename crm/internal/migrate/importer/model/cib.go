package model

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/cib"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/hclindex"
	"github.com/holdfast-ha/holdfast/policy"
)

// AddCIB adds the configuration of a CIB as it stands. Duplicate names are left
// for the check of the resulting HCL to report.
func (c *Cluster) AddCIB(doc *cib.Document) {
	from, to := doc.Config, &c.Config
	for _, p := range doc.Problems {
		c.Remarks = append(c.Remarks, Remark{Pos: p.Pos, Object: p.Object, Text: p.Text})
	}
	c.addNodes(from.Nodes)
	for _, m := range doc.Members {
		c.AddMember(m.Name, m.Addresses)
	}
	c.addSets(hclindex.Options, from.Options)
	c.addSets(hclindex.ResourceDefaults, from.ResourceDefaults)
	c.addSets(hclindex.OpDefaults, from.OpDefaults)
	for _, r := range slices.Concat(from.Templates, from.Resources) {
		if c.addTree(r, nil); c.TooLarge() != nil {
			return
		}
	}
	if len(from.FencingLevels) > 0 {
		c.At = from.FencingLevels[0].Pos
		c.Touch(hclindex.Topology)
	}
	for _, k := range from.Constraints {
		c.At = ConstraintPos(k)
		c.claim(k.ID())
		c.addConstraint(k)
	}
	for _, t := range from.Tags {
		c.At = t.Pos
		c.claim(t.ID)
	}
	for _, a := range doc.Alerts {
		c.At = a.Pos
		c.claim(a.Name)
	}
	for _, r := range doc.Roles {
		c.At = r.Pos
		c.claim(r.Name)
	}
	to.FencingLevels = append(to.FencingLevels, from.FencingLevels...)
	to.Tags = append(to.Tags, from.Tags...)
	c.Alerts, c.Roles, c.Users = append(c.Alerts, doc.Alerts...), append(c.Roles, doc.Roles...), append(c.Users, doc.Users...)
}

// addNodes replaces the nodes that an earlier file has named, and keeps their attributes.
func (c *Cluster) addNodes(nodes []policy.Node) {
	earlier := len(c.Config.Nodes)
	for _, n := range nodes {
		c.At = n.Pos
		c.Touch(hclindex.NodeKey(n.Name))
		i := slices.IndexFunc(c.Config.Nodes[:earlier], func(o policy.Node) bool { return o.Name == n.Name })
		if i < 0 {
			c.Config.Nodes = append(c.Config.Nodes, n)
			continue
		}
		old := c.Config.Nodes[i]
		n.Attributes, n.Utilization = append(n.Attributes, old.Attributes...), append(n.Utilization, old.Utilization...)
		c.Config.Nodes[i] = n
	}
}

func (c *Cluster) addSets(section string, sets []policy.NVSet) {
	for _, s := range sets {
		c.At = s.Pos
		c.Touch(section)
		for _, p := range s.Pairs {
			c.At = p.Pos
			c.Touch(hclindex.PairKey(section, p.Name))
		}
	}
	to := c.Section(section)
	*to = append(*to, sets...)
}

func (c *Cluster) addTree(from policy.Resource, parent *Resource) *Resource {
	c.At = from.Pos
	c.claim(from.ID)
	r := c.add(from)
	r.Parent = parent
	for _, child := range from.Children {
		r.Members = append(r.Members, c.addTree(child, r))
	}
	return r
}

// ConstraintPos is where a constraint was written.
func ConstraintPos(k policy.Constraint) policy.Pos {
	switch {
	case k.Location != nil:
		return k.Location.Pos
	case k.Colocation != nil:
		return k.Colocation.Pos
	case k.Order != nil:
		return k.Order.Pos
	}
	return k.Ticket.Pos
}
