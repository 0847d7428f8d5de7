package config

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
	"github.com/holdfast-ha/holdfast/policy"
)

// group reads a group: its resources start in the order written, on one node.
func (d *decoder) group(b *block, suffix string) (policy.Resource, bool) {
	if !b.labels("NAME") {
		return policy.Resource{}, false
	}
	name := b.label(0) + suffix
	r := policy.Resource{ID: name, Kind: policy.Group, Pos: posOf(b.head())}
	d.ranges[name] = b.head()
	d.sugar(b, name)
	r.Description = b.text("description")
	r.Params = d.nvsets(b, "params", name+"-params", setParams.of(name))
	r.Meta = d.withReaches(b, name, d.withRequires(b, name, d.nvsets(b, "meta", name+"-meta", setMeta)))
	for _, c := range b.blocks("resource") {
		d.innerOnly(c)
		if child, ok := d.resource(c, suffix); ok {
			r.Children = append(r.Children, child)
		}
	}
	d.addressVirtualServers(r.Children)
	if len(b.blocks("resource")) == 0 {
		d.errorf(b.head(), syntax.MissingArgument, "Empty group", "a group needs at least one resource")
	}
	for _, g := range b.blocks("group") {
		d.errorf(g.head(), syntax.WrongBlock, "Group inside a group", "a group can contain only resources; link the two groups with \"with\" and \"after\" instead")
	}
	b.wanted = append(b.wanted, "clone", "promotable")
	b.done()
	return r, true
}

// innerOnly refuses what only a resource of its own can have.
func (d *decoder) innerOnly(b *block) {
	for _, inner := range innerOfType(b.Block, "clone", "promotable") {
		d.errorf(inner.TypeRange, syntax.WrongBlock, "Wrong block", "a member of a group cannot be cloned individually; put %s {} into the group", inner.Type)
	}
	if a := b.Body.Attributes["for_each"]; a != nil {
		d.errorf(a.NameRange, syntax.WrongExpression, "Wrong for_each", "for_each is allowed only in the outermost block")
		b.asked = append(b.asked, "for_each")
	}
}

// wrapped puts the clone around a resource that has a clone or promotable
// sub-block.
func (d *decoder) wrapped(b *block, r policy.Resource, suffix string) policy.Resource {
	all := b.blocks("clone", "promotable")
	if len(all) == 0 || r.Kind == policy.Clone || r.Kind == policy.Bundle {
		return r
	}
	for _, extra := range all[1:] {
		d.errorf(extra.head(), syntax.WrittenTwice, "Duplicate block", "a %s can be cloned only once; the first clone block is in line %d", b.Type, all[0].TypeRange.Start.Line)
	}
	c := all[0]
	c.labels()
	clone := policy.Resource{ID: r.ID + "-clone", Kind: policy.Clone, Pos: posOf(c.head()), Children: []policy.Resource{r}}
	if id := c.text("id"); id != "" {
		clone.ID = id + suffix
	}
	d.ranges[clone.ID] = c.head()
	clone.Description = c.text("description")
	clone.Meta = d.cloneMeta(c, clone.ID)
	clone.Params = d.nvsets(c, "params", clone.ID+"-params", setParams.of(clone.ID))
	c.done()
	d.checkPromotable(c, clone)
	return clone
}

// cloneMeta reads the arguments of a clone sub-block, which are its
// meta-attributes, and further meta blocks.
func (d *decoder) cloneMeta(c *block, id string) []policy.NVSet {
	more := d.nvsets(c, "meta", id+"-meta-more", setMeta)
	set := policy.NVSet{ID: id + "-meta", Pos: posOf(c.head())}
	if c.Type == "promotable" || c.Type == "master" {
		set.Pairs = append(set.Pairs, policy.Pair{ID: set.ID + "-promotable", Name: "promotable", Value: "true", Pos: set.Pos})
	}
	for _, reaches := range d.withReaches(c, id, nil) {
		set.Pairs = append(set.Pairs, reaches.Pairs...)
	}
	set.Pairs = append(set.Pairs, d.pairs(c, c.takeRest(), set.ID, setMeta)...)
	if len(set.Pairs) == 0 {
		return more
	}
	return append([]policy.NVSet{set}, more...)
}

// cloneBlock reads the long form: clone "NAME" { resource … }.
func (d *decoder) cloneBlock(b *block) (policy.Resource, bool) {
	if !b.labels("NAME") {
		return policy.Resource{}, false
	}
	r := policy.Resource{ID: b.label(0), Kind: policy.Clone, Pos: posOf(b.head())}
	d.ranges[r.ID] = b.head()
	d.sugar(b, r.ID)
	r.Description = b.text("description")
	for _, c := range b.blocks("resource", "group") {
		var child policy.Resource
		var ok bool
		if c.Type == "group" {
			child, ok = d.group(c, "")
		} else {
			d.innerOnly(c)
			child, ok = d.resource(c, "")
		}
		if ok {
			r.Children = append(r.Children, child)
		}
	}
	if n := len(b.blocks("resource", "group")); n != 1 {
		d.errorf(b.head(), syntax.WrongBlock, "Wrong clone", "a clone must contain exactly one resource or group; this one has %d", n)
	}
	r.Params = d.nvsets(b, "params", r.ID+"-params", setParams.of(r.ID))
	r.Meta = d.cloneMeta(b, r.ID)
	b.done()
	d.checkPromotable(b, r)
	return r, len(r.Children) == 1
}

// checkPromotable refuses roles for agents that know none.
func (d *decoder) checkPromotable(b *block, clone policy.Resource) {
	if len(clone.Children) != 1 || !static.True(clone.Meta, "promotable") {
		return
	}
	for _, p := range static.Primitives(clone.Children[0]) {
		if class, typ := d.classOf(p); class != "" && !policy.Promotable(class, typ) && !slices.Contains(d.literalAgents, p.ID) {
			d.errorf(b.head(), syntax.WrongBlock, "Not promotable", "%q is of class %s, and only ocf agents and the built-in agents postgres, mariadb, mysql and redis support the promoted role", p.ID, class)
		}
	}
}

// classOf is the class and the type of a primitive, those of its template included.
func (d *decoder) classOf(r policy.Resource) (class, typ string) {
	if r.Template == "" {
		return r.Class, r.Type
	}
	for _, t := range d.out.Policy.Templates {
		if t.ID == r.Template {
			return t.Class, t.Type
		}
	}
	return "", "" // the template comes later; policy.Check sees it
}
