package pcs

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/policy"
)

// clauses are the words that begin a part of "resource create".
var clauses = []string{"op", "meta", "clone", "promotable", "master", "group", "bundle"}

// wrapper is the clone that a command asks for.
type wrapper struct {
	kind, id string // kind is "clone", "promotable" or "master"
	meta     []policy.Pair
}

func (c *call) create() error {
	names := c.Names(clauses[:2]...)
	if len(names) < 2 {
		return usage("ID AGENT [NAME=VALUE]…")
	}
	c.Words = append(names[2:], c.Words...)
	agent := names[1]
	if c.noun == "stonith" {
		agent = "stonith:" + strings.TrimPrefix(agent, "stonith:")
	}
	r, err := c.Cluster.AddResource(model.Primitive(names[0], agent))
	if err != nil {
		return err
	}
	clone := c.createClauses(r)
	if c.has("master") {
		c.moveToMaster(r, &clone)
	}
	if !static.IsRemote(r.Resource) { // the import drops a connection with its operations
		c.defaultOps(r)
	}
	outer := r
	switch {
	case clone.kind != "":
		outer, err = c.wrap(r, clone)
	case c.has("group"):
		err = c.addToGroup(c.flags["group"], []string{r.ID})
	}
	if err == nil && c.has("disabled") {
		model.Update(&outer.Meta, policy.Pair{Name: "target-role", Value: "Stopped"})
	}
	return err
}

// moveToMaster gives a master the options that stand in the meta of its primitive, as pcs up to 0.9.152 does.
func (c *call) moveToMaster(r *model.Resource, master *wrapper) {
	for _, name := range model.CloneOptions {
		if value, ok := model.Value(r.Meta, name); ok {
			master.meta = slices.Insert(master.meta, 0, policy.Pair{Name: name, Value: value})
			model.Update(&r.Meta, policy.Pair{Name: name})
			c.Cluster.Remark(r.ID, name+" is set on the promotable clone, as in pcs up to 0.9.152; later pcs versions left it on the primitive, where it has no effect", "")
		}
	}
}

func (c *call) createClauses(r *model.Resource) (clone wrapper) {
	c.Take("params") // tolerated by pcs 0.9
	model.Update(&r.Params, c.Pairs()...)
	for {
		switch {
		case c.Take("op"):
			r.Operations.List = append(r.Operations.List, c.ops()...)
		case clone.kind != "" && c.Take("meta"):
			// pcs 0.12 gives these to the clone. Earlier versions gave them to the
			// primitive, where the options of a clone have no effect.
			clone.meta = append(clone.meta, c.Pairs()...)
		case c.Take("meta"):
			for _, p := range c.Pairs() {
				if old, ok := model.Value(r.Meta, p.Name); ok && old != p.Value {
					c.Cluster.Remark(r.ID, model.Overruled(p.Name, p.Value, old), "")
				}
				model.Update(&r.Meta, p)
			}
		case c.At("clone", "promotable", "master"):
			clone = c.wrapper(strings.ToLower(c.Next()))
		case c.At("group", "before", "after"):
			flag := strings.ToLower(c.Next())
			c.flags[flag] = c.Next()
		default:
			return clone
		}
	}
}

// wrapper reads "[ID] [meta] NAME=VALUE…".
func (c *call) wrapper(kind string) wrapper {
	w := wrapper{kind: kind}
	if !c.AtPair() && !c.At(clauses...) {
		w.id = c.Next()
	}
	w.meta = c.Pairs()
	for c.Take("meta") {
		w.meta = append(w.meta, c.Pairs()...)
	}
	return w
}

func (c *call) wrap(r *model.Resource, w wrapper) (*model.Resource, error) {
	if group := r.Parent; group != nil && group.Kind == policy.Group && group.Parent == nil {
		r.Detach()
		c.Cluster.Prune(group)
	}
	suffix := "clone"
	if w.kind == "master" {
		suffix = w.kind
	}
	clone, err := c.Cluster.AddResource(policy.Resource{ID: cmp.Or(w.id, c.Cluster.FreeID(r.ID, suffix)), Kind: policy.Clone})
	if err != nil {
		return nil, err
	}
	if w.kind != "clone" {
		model.Update(&clone.Meta, model.Promotable())
	}
	model.Update(&clone.Meta, w.meta...)
	if c.Cluster.Rename(r.ID, clone.ID) { // pcs points the other constraints at the clone itself
		c.Cluster.Remark(r.ID, "resource sets that referred to this resource now refer to its clone "+clone.ID+"; pcs would leave them unchanged", "")
	}
	return clone, clone.Insert(0, r)
}

func cloneAs(kind string) func(*call) error {
	return func(c *call) error {
		r, err := c.Cluster.Resource(c.Next())
		if err == nil {
			_, err = c.wrap(r, c.wrapper(kind))
		}
		return err
	}
}

// master reads the form of pcs 0.9, in which the clone's name comes first.
func (c *call) master() error {
	names := c.Names("meta")
	slices.Reverse(names)
	c.Words = append(names, c.Words...)
	return cloneAs("master")(c)
}

func (c *call) unclone() error {
	r, err := c.Cluster.Resource(c.Next())
	if err != nil {
		return err
	}
	clone := cmp.Or(r.Clone(), r)
	if clone.Kind != policy.Clone {
		return fmt.Errorf("%q is not cloned", r.ID)
	}
	c.Cluster.Delete(clone.ID)
	return nil
}

func (c *call) update() error {
	r, err := c.Cluster.Resource(c.Next())
	if err != nil {
		return err
	}
	sets := &r.Meta
	if r.Kind == policy.Primitive {
		sets = &r.Params
	}
	for err == nil && c.More() {
		switch {
		case c.Take("op"):
			err = replaceOps(r, c.ops())
		case c.Take("meta"):
			sets = &r.Meta
		case !c.skipStray():
			model.Update(sets, c.Pairs()...)
		}
	}
	return err
}

func (c *call) meta() error {
	r, err := c.Cluster.Resource(c.Next())
	for more := err == nil; more; more = c.skipStray() {
		model.Update(&r.Meta, c.Pairs()...)
	}
	return err
}

func (c *call) utilization() error {
	if !c.More() {
		return nil
	}
	r, err := c.Cluster.Resource(c.Next())
	if err == nil {
		model.Update(&r.Utilization, c.Pairs()...)
	}
	return err
}

func setMeta(name, value string) func(*call) error {
	return func(c *call) error { return c.Cluster.SetMeta(c.Rest(), name, value) }
}

// enable removes the target role of resources. A clone and what it clones are enabled together;
// a group and its members each keep their own.
func (c *call) enable() error {
	named := c.Rest()
	for _, t := range c.Cluster.Config.Tags {
		if slices.Contains(named, t.ID) {
			named = append(named, t.Members...)
		}
	}
	ids := slices.Clone(named)
	for _, id := range named {
		switch r := c.Cluster.Find(id); {
		case r == nil:
		case r.Kind == policy.Clone && len(r.Members) > 0:
			ids = append(ids, r.Members[0].ID)
		case r.Parent != nil && r.Parent.Kind == policy.Clone:
			ids = append(ids, r.Parent.ID)
		}
	}
	return c.Cluster.SetMeta(ids, "target-role", "")
}

// deleteResources deletes resources with their members.
func (c *call) deleteResources() error {
	var remove func(id string)
	remove = func(id string) {
		r, err := c.Cluster.Resource(id)
		c.Cluster.Delete(id)
		if err == nil {
			for _, m := range r.Members {
				remove(m.ID)
			}
		}
	}
	for _, id := range c.Rest() {
		remove(id)
	}
	return nil
}

func (c *call) groupAdd() error {
	if len(c.Words) < 2 {
		return usage("GROUP RESOURCE…")
	}
	return c.addToGroup(c.Next(), c.Names())
}

func (c *call) addToGroup(id string, members []string) error {
	if !c.Cluster.Has(id) {
		if _, err := c.Cluster.AddResource(policy.Resource{ID: id, Kind: policy.Group}); err != nil {
			return err
		}
	}
	group, err := c.Cluster.Resource(id)
	if err != nil || group.Kind != policy.Group {
		return fmt.Errorf("%q is not a group", id)
	}
	where, beside := "before", c.flags["before"]
	if c.has("after") {
		where, beside = "after", c.flags["after"]
	}
	for _, member := range members {
		if err := c.Cluster.Place(group, member, where, beside); err != nil {
			return err
		}
		where, beside = "after", member
	}
	return nil
}

func (c *call) ungroup() error {
	group, err := c.Cluster.Resource(c.Next())
	switch {
	case err != nil:
		return err
	case group.Kind != policy.Group:
		return fmt.Errorf("%q is not a group", group.ID)
	case !c.More():
		c.Cluster.Delete(group.ID)
	}
	for err == nil && c.More() {
		err = c.Cluster.Release(group, c.Next())
	}
	return err
}
