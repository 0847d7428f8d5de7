package model

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// Delete removes a resource, constraint, tag or alert, and the constraints that
// name it. The members of a group or clone stay.
func (c *Cluster) Delete(id string) {
	if !c.Has(id) {
		// Scripts often begin by deleting what an earlier run has left.
		c.Remark(id, "the input deletes an object that it has not defined, so nothing is deleted", "crm configure delete "+id)
		return
	}
	delete(c.defined, id)
	if r := c.byID[id]; r != nil {
		parent := r.Parent
		c.Dissolve(r)
		c.Prune(parent)
	}
	c.DeleteConstraints(func(k policy.Constraint) bool { return k.ID() == id || DropMember(k, id) })
	is := func(name string) bool { return name == id }
	cfg := &c.Config
	for i := range cfg.Tags {
		cfg.Tags[i].Members = slices.DeleteFunc(cfg.Tags[i].Members, is)
	}
	for i := range cfg.FencingLevels {
		cfg.FencingLevels[i].Devices = slices.DeleteFunc(cfg.FencingLevels[i].Devices, is)
	}
	cfg.Tags = slices.DeleteFunc(cfg.Tags, func(t policy.Tag) bool { return t.ID == id || len(t.Members) == 0 })
	cfg.FencingLevels = slices.DeleteFunc(cfg.FencingLevels, func(l policy.FenceLevel) bool { return len(l.Devices) == 0 })
	c.Alerts = slices.DeleteFunc(c.Alerts, func(a config.Alert) bool { return a.Name == id })
}

// Dissolve removes a resource, and leaves its members and all references to it.
func (c *Cluster) Dissolve(r *Resource) {
	for _, m := range r.Members {
		m.Parent = nil
	}
	r.Detach()
	r.removed = true
	delete(c.byID, r.ID)
}

// Prune deletes a group or clone that has no members left. It accepts nil.
func (c *Cluster) Prune(r *Resource) {
	if r != nil && len(r.Members) == 0 {
		c.Delete(r.ID)
	}
}

// DeleteConstraints removes the constraints that match.
func (c *Cluster) DeleteConstraints(match func(policy.Constraint) bool) {
	c.Config.Constraints = slices.DeleteFunc(c.Config.Constraints, func(k policy.Constraint) bool {
		gone := match(k)
		if gone {
			c.deleted[k] = true
			delete(c.defined, k.ID())
		}
		return gone
	})
}

// DropMember takes a resource out of the sets of a constraint, and reports whether
// the constraint has lost its meaning.
func DropMember(k policy.Constraint, id string) bool {
	_, sets := subjects(k)
	if len(*sets) == 0 {
		return slices.Contains(Named(k), id)
	}
	for i, s := range *sets {
		(*sets)[i].Resources = slices.DeleteFunc(s.Resources, func(name string) bool { return name == id })
	}
	*sets = slices.DeleteFunc(*sets, func(s policy.ResourceSet) bool { return len(s.Resources) == 0 && s.IDRef == "" })
	return len(*sets) == 0
}

// Rename makes the constraints on a resource name another one, and reports whether one with sets did.
func (c *Cluster) Rename(from, to string) (inSet bool) {
	for _, k := range c.ConstraintsOn(from) {
		names, sets := subjects(k)
		for _, name := range names {
			if *name == from {
				*name = to
			}
		}
		for _, s := range *sets {
			if i := slices.Index(s.Resources, from); i >= 0 {
				s.Resources[i], inSet = to, true
			}
		}
		c.naming[to] = append(c.naming[to], k)
	}
	delete(c.naming, from)
	return inSet
}

// ConstraintsOn lists the constraints that name a resource.
func (c *Cluster) ConstraintsOn(id string) []policy.Constraint {
	return slices.DeleteFunc(slices.Clone(c.naming[id]), func(k policy.Constraint) bool { return c.deleted[k] })
}

func (c *Cluster) addConstraint(k policy.Constraint) {
	c.Config.Constraints = append(c.Config.Constraints, k)
	for _, id := range Named(k) {
		c.naming[id] = append(c.naming[id], k)
	}
}

// Named lists the resources, tags and templates that a constraint names.
func Named(k policy.Constraint) []string {
	fields, sets := subjects(k)
	names := lists.Map(fields, func(name *string) string { return *name })
	for _, s := range *sets {
		names = append(names, s.Resources...)
	}
	return slices.DeleteFunc(names, func(name string) bool { return name == "" })
}

func subjects(k policy.Constraint) ([]*string, *[]policy.ResourceSet) {
	switch {
	case k.Location != nil:
		return []*string{&k.Location.Resource}, &k.Location.Sets
	case k.Colocation != nil:
		return []*string{&k.Colocation.Resource, &k.Colocation.With}, &k.Colocation.Sets
	case k.Order != nil:
		return []*string{&k.Order.First, &k.Order.Then}, &k.Order.Sets
	}
	return []*string{&k.Ticket.Resource}, &k.Ticket.Sets
}
