package model

import (
	"fmt"
	"maps"
	"slices"

	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/nearest"
	"github.com/holdfast-ha/holdfast/policy"
)

// Resource is a resource that can still be moved into or out of a group or clone.
// Its children are in Members.
type Resource struct {
	policy.Resource
	Parent  *Resource
	Members []*Resource
	removed bool
}

func (r *Resource) tree() policy.Resource {
	out := r.Resource
	for _, m := range r.Members {
		out.Children = append(out.Children, m.tree())
	}
	return out
}

// Clone is the clone around the resource, or nil.
func (r *Resource) Clone() *Resource {
	for p := r.Parent; p != nil; p = p.Parent {
		if p.Kind == policy.Clone {
			return p
		}
	}
	return nil
}

// Detach takes the resource out of its group or clone.
func (r *Resource) Detach() {
	if p := r.Parent; p != nil {
		p.Members = slices.DeleteFunc(p.Members, func(m *Resource) bool { return m == r })
		r.Parent = nil
	}
}

// Insert puts a member into a group or clone, at an index of Members.
func (r *Resource) Insert(at int, member *Resource) error {
	switch {
	case member.Parent != nil:
		return fmt.Errorf("%q is already in %q", member.ID, member.Parent.ID)
	case member.Kind == policy.Primitive && r.Kind == policy.Group:
	case r.Kind == policy.Clone && (member.Kind == policy.Primitive || member.Kind == policy.Group):
	default:
		return fmt.Errorf("the %s %q cannot be in the %s %q", member.Kind, member.ID, r.Kind, r.ID)
	}
	member.Parent, r.Members = r, slices.Insert(r.Members, at, member)
	return nil
}

// Place moves a resource into a group: "before" or "after" another member, or to
// the end if beside is empty.
func (c *Cluster) Place(group *Resource, id, where, beside string) error {
	member, err := c.Resource(id)
	if err != nil {
		return err
	}
	if old := member.Parent; old != nil && old.Kind == policy.Group {
		member.Detach()
		if old != group {
			c.Prune(old)
		}
	}
	if beside == "" {
		return group.Insert(len(group.Members), member)
	}
	at := slices.IndexFunc(group.Members, func(m *Resource) bool { return m.ID == beside })
	if at < 0 {
		return fmt.Errorf("%q is not in %q", beside, group.ID)
	}
	if where == "after" {
		at++
	}
	return group.Insert(at, member)
}

// Release takes a member out of a group, and deletes the group if that empties it.
func (c *Cluster) Release(group *Resource, id string) error {
	member := c.byID[id]
	if member == nil || member.Parent != group {
		return fmt.Errorf("%q is not in %q", id, group.ID)
	}
	member.Detach()
	c.Prune(group)
	return nil
}

// AddResource defines a resource or template.
func (c *Cluster) AddResource(r policy.Resource) (*Resource, error) {
	r.Pos = c.At
	if err := c.Define(r.ID); err != nil {
		return nil, err
	}
	return c.add(r), nil
}

func (c *Cluster) add(from policy.Resource) *Resource {
	from.Children = nil
	r := &Resource{Resource: from}
	c.resources, c.byID[r.ID] = append(c.resources, r), r
	return r
}

// Resource finds a resource that the current statement is about.
func (c *Cluster) Resource(id string) (*Resource, error) {
	if r := c.byID[id]; r != nil {
		c.Touch(id)
		return r, nil
	}
	if near := nearest.Name(id, slices.Sorted(maps.Keys(c.byID))); near != "" {
		return nil, fmt.Errorf("the input defines no resource %q: did you mean %q?", id, near)
	}
	return nil, fmt.Errorf("the input defines no resource %q", id)
}

// Find is the resource of a name, or nil.
func (c *Cluster) Find(id string) *Resource { return c.byID[id] }

// Resources lists all resources and templates, members included.
func (c *Cluster) Resources() []*Resource {
	return slices.DeleteFunc(slices.Clone(c.resources), func(r *Resource) bool { return r.removed })
}

// SetMeta sets a meta-attribute on resources, or on the members of tags. An empty
// value removes it.
func (c *Cluster) SetMeta(ids []string, name, value string) error {
	for _, id := range ids {
		members := []string{id}
		if i := slices.IndexFunc(c.Config.Tags, func(t policy.Tag) bool { return t.ID == id }); i >= 0 {
			members = c.Config.Tags[i].Members
		}
		for _, member := range members {
			r, err := c.Resource(member)
			if err != nil {
				return err
			}
			Update(&r.Meta, policy.Pair{Name: name, Value: value})
		}
	}
	return nil
}

// Enable removes the target role of resources, of their members and of their parents.
func (c *Cluster) Enable(ids []string) error {
	role := policy.Pair{Name: "target-role"}
	var below func(*Resource)
	below = func(r *Resource) {
		for _, m := range r.Members {
			Update(&m.Meta, role)
			below(m)
		}
	}
	for _, id := range ids {
		if r := c.byID[id]; r != nil {
			below(r)
			for p := r.Parent; p != nil; p = p.Parent {
				Update(&p.Meta, role)
			}
		}
	}
	return c.SetMeta(ids, role.Name, "")
}

// AddOps adds operations to a primitive.
func (r *Resource) AddOps(ops ...policy.Op) error {
	if r.Kind != policy.Primitive {
		return fmt.Errorf("%q is a %s, and only a primitive has operations", r.ID, r.Kind)
	}
	r.Operations.List = append(r.Operations.List, ops...)
	return nil
}

// CheckReferences looks at constraints on resources that the input does not define.
// outside names the objects of the cluster that the input is loaded into, and any
// other name is a mistake. If outside is nil, the input may be one part of a
// configuration, and only a name that resembles a defined one counts as a mistake.
func (c *Cluster) CheckReferences(outside []string) error {
	var defined []string
	known := lists.Set(outside) // outside, or unlike all others
	for _, k := range c.Config.Constraints {
		if ConstraintPos(k).Line > 0 {
			continue // from a CIB, which is taken as it stands
		}
		for _, id := range Named(k) {
			if c.Has(id) || known[id] {
				continue
			}
			if defined == nil {
				defined = slices.Concat(slices.Sorted(maps.Keys(c.byID)), outside)
			}
			err := fmt.Errorf("there is no resource %q", id)
			if near := nearest.Name(id, defined); near != "" && nearest.Distance(id, near) <= 2 {
				err = fmt.Errorf("%w: did you mean %q?", err, near)
			} else if outside == nil {
				known[id] = true
				continue
			}
			return ErrorAt(c.defined[k.ID()], err)
		}
	}
	return nil
}
