package importer

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/hclindex"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/policy"
)

// adapt changes what would not work in Holdfast as it stands, and remarks on what
// may surprise.
func adapt(c *model.Cluster, opt Options) {
	trailing := c.Pending
	c.Pending = nil
	dropObsolete(c)
	remarkDoubles(c)
	convertRemoteNodes(c)
	inlineFenceTemplates(c)
	for _, r := range c.Resources() {
		c.At = r.Pos
		switch remarkMisplaced(c, r); {
		case r.Kind != policy.Primitive:
		case r.Class == model.FenceClass:
			liftDevice(c, r)
			c.Remarks = append(c.Remarks, model.ReplacePlugin(&r.Resource, c.SBDDevices)...)
			remarkFenceSBD(c, r)
		case opt.Native:
			makeNative(c, r)
		}
	}
	nameCluster(c)
	remarkLeftovers(c)
	c.Pending = trailing
}

// inlineFenceTemplates copies templates into the fence devices that use them,
// because a fence block names its agent itself.
func inlineFenceTemplates(c *model.Cluster) {
	all := c.Resources()
	for _, t := range all {
		if t.Kind != policy.Template || t.Class != model.FenceClass {
			continue
		}
		var users []string
		for _, r := range all {
			if r.Template != t.ID {
				continue
			}
			r.Class, r.Type, r.Template = t.Class, t.Type, ""
			inherit(&r.Params, t.Params)
			inherit(&r.Meta, t.Meta)
			for _, op := range t.Operations.List {
				if !slices.ContainsFunc(r.Operations.List, func(own policy.Op) bool { return own.Name == op.Name }) {
					r.Operations.List = append(r.Operations.List, op)
				}
			}
			users = append(users, r.ID)
		}
		c.At = t.Pos
		c.Remark(t.ID, "fence devices cannot use templates, so the values of this template are copied into each device", "")
		dissolve(c, t, users)
	}
}

// inherit adds the values that a resource does not set itself; if names are given,
// only those.
func inherit(own *[]policy.NVSet, from []policy.NVSet, names ...string) {
	for _, s := range from {
		if !model.Plain(s) && len(names) == 0 {
			*own = append(*own, s)
			continue
		}
		for _, p := range s.Pairs {
			if _, set := model.Value(*own, p.Name); !set && len(s.Rules) == 0 && (len(names) == 0 || slices.Contains(names, p.Name)) {
				model.Update(own, policy.Pair{Name: p.Name, Value: p.Value})
			}
		}
	}
}

// liftDevice takes a fence device out of its clone or group. Only a device at the
// top level is used for fencing, and every node can use it there.
func liftDevice(c *model.Cluster, device *model.Resource) {
	parent := device.Parent
	if parent == nil {
		return
	}
	lifted := slices.DeleteFunc(slices.Clone(parent.Members), func(m *model.Resource) bool { return m.Class != model.FenceClass })
	var names []string
	for _, r := range lifted {
		for p := parent; p != nil; p = p.Parent {
			inherit(&r.Params, p.Params)
			inherit(&r.Meta, p.Meta, "target-role")
		}
		r.Detach()
		names = append(names, r.ID)
	}
	c.Remark(strings.Join(names, ", "), fmt.Sprintf("taken out of the %s %s: every node can already use a fence device", parent.Kind, parent.ID), "")
	for parent != nil && len(parent.Members) == 0 {
		next := parent.Parent
		dissolve(c, parent, names)
		parent = next
	}
}

// dissolve removes a resource. If constraints name it, a tag takes over its name.
func dissolve(c *model.Cluster, r *model.Resource, successors []string) {
	c.Dissolve(r)
	if len(c.ConstraintsOn(r.ID)) > 0 && len(successors) > 0 {
		c.Config.Tags = append(c.Config.Tags, policy.Tag{ID: r.ID, Members: successors})
	}
}

// remarkFenceSBD points from fence_sbd to the built-in device. The program only
// writes a message, and relies on the sbd daemon that runs with Pacemaker.
func remarkFenceSBD(c *model.Cluster, r *model.Resource) {
	if r.Type == "fence_sbd" {
		c.Remark(r.ID, "fence_sbd relies on the sbd daemon, which stops with Pacemaker; to have Holdfast monitor the SBD disks instead, write:", fmt.Sprintf(`fence "sbd" %q { … }`, r.ID))
	}
}

// nameCluster finds a name for a cluster block that has settings.
func nameCluster(c *model.Cluster) {
	s := &c.Settings
	if s.Name != "" || s.FailureTimeout == 0 && len(s.Networks) == 0 && !s.KeepVotes {
		return
	}
	if s.Name, _ = model.Value(c.Config.Options, "cluster-name"); s.Name == "" {
		s.Name = "cluster"
		c.At = originOf(c, hclindex.Cluster).Pos
		c.Remark("", "the cluster has no name; write the name that you pass to 'crm cluster init':", `cluster "NAME" { … }`)
	}
}

// remarkLeftovers points at what operators' commands have left in the configuration.
func remarkLeftovers(c *model.Cluster) {
	if value, _ := model.Value(c.Config.Options, "maintenance-mode"); policy.IsTrue(value) {
		c.At = originOf(c, hclindex.PairKey(hclindex.Options, "maintenance-mode")).Pos
		c.Remark("", "the cluster was in maintenance, and does not start or recover resources until you run:", "crm maintenance off")
	}
	for _, n := range c.Config.Nodes {
		for _, state := range []string{"standby", "maintenance"} {
			if value, _ := model.Value(n.Attributes, state); policy.IsTrue(value) {
				c.At = originOf(c, hclindex.NodeKey(n.Name)).Pos
				c.Remark(n.Name, "the node was in "+state+", and remains so while it has this attribute; to change that, write:", state+" = false")
			}
		}
	}
	for _, k := range c.Config.Constraints {
		if k.Location != nil && strings.HasPrefix(k.ID(), "cli-") {
			c.At = originOf(c, k.ID()).Pos
			c.Remark(k.ID(), "this constraint was created by a move or ban, and is restored whenever this file is applied; to remove the constraint, run:", "crm configure delete "+k.ID())
		}
	}
}

func originOf(c *model.Cluster, key string) model.Origin {
	return *cmp.Or(c.Origins[key], &model.Origin{Sequence: len(c.Origins)})
}
