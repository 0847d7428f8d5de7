package static

import (
	"cmp"
	"slices"

	"github.com/holdfast-ha/holdfast/policy"
)

// A View answers questions about one configuration. It indexes the configuration as far as the questions require, so a
// loop over resources must share one view. A View is not safe for concurrent use.
type View struct {
	config  *policy.Config
	places  map[string]place
	indexed int // the number of top-level resources in places
	targets *targets
}

type place struct{ resource, parent *policy.Resource }

// targets holds the objects that an id-ref can name.
type targets struct {
	sets  map[string]*policy.NVSet
	pairs map[string]*policy.Pair
}

// Read returns a view of a configuration in constant time. The configuration must not change while the view is in use.
func Read(c *policy.Config) *View { return &View{config: c} }

// Resource returns the resource with a name at any depth, or nil.
func (v *View) Resource(name string) *policy.Resource { return v.place(name).resource }

// Parent returns the group, clone or bundle that directly contains a resource, or nil.
func (v *View) Parent(r *policy.Resource) *policy.Resource {
	if r.Kind == policy.Clone || r.Kind == policy.Bundle { // always at the top level, so no index is needed
		return nil
	}
	return v.place(r.ID).parent
}

// Path returns a resource and the resources that contain it, the outermost first. It is empty for an unknown name.
func (v *View) Path(name string) []*policy.Resource { return v.pathTo(nil, v.Resource(name)) }

// maxDepth is the length of the longest valid path: a clone, a group and a primitive.
const maxDepth = 3

// pathTo appends the path of a resource to an empty slice.
func (v *View) pathTo(path []*policy.Resource, r *policy.Resource) []*policy.Resource {
	for ; r != nil; r = v.Parent(r) {
		path = append(path, r)
	}
	slices.Reverse(path)
	return path
}

// Top returns the top-level resource that contains the named resource or has that name, or nil.
func (v *View) Top(name string) *policy.Resource {
	if path := v.Path(name); len(path) > 0 {
		return path[0]
	}
	return nil
}

// Option returns a cluster option.
func (v *View) Option(name string) (a Answer) {
	merge(&a, v, name, mainOptions, v.config.Options)
	return a
}

// Param returns a parameter of a resource, of its template, or else of the nearest resource that contains it.
func (v *View) Param(r *policy.Resource, name string) (a Answer) {
	for ; r != nil; r = v.Parent(r) {
		merge(&a, v, name, "", templateOf(v.config, r).Params, r.Params)
	}
	return a
}

// OwnMeta returns a meta-attribute of a resource or of its template, without inherited values and defaults.
func (v *View) OwnMeta(r *policy.Resource, name string) (a Answer) {
	merge(&a, v, name, "", templateOf(v.config, r).Meta, r.Meta)
	return a
}

// Meta returns the [View.OwnMeta] of a resource, or else of the nearest resource that contains it, or else the default.
func (v *View) Meta(r *policy.Resource, name string) Answer {
	var buffer [maxDepth]*policy.Resource
	return v.metaAt(v.pathTo(buffer[:0], r), name)
}

// metaAt is [View.Meta] for the last resource of a path. It needs no index.
func (v *View) metaAt(path []*policy.Resource, name string) Answer {
	r, outers := path[len(path)-1], path[:len(path)-1]
	a := v.OwnMeta(r, name)
	for _, outer := range slices.Backward(outers) {
		a.inherit(v.OwnMeta(outer, name))
	}
	merge(&a, v, name, "", v.config.ResourceDefaults)
	if len(outers) > 0 && a.Given && !a.settled { // a "#default" under a rule about the agent resets only the primitive
		a.inherit(v.metaAt(outers, name))
	}
	return a
}

// Promotable reports whether a resource is a clone that may have promoted instances. r may be nil.
func (v *View) Promotable(r *policy.Resource) bool {
	return r != nil && r.Kind == policy.Clone && v.Meta(r, "promotable").May(policy.IsTrue)
}

// place indexes top-level resources until it has found a name. Of two resources with one name, the first counts.
func (v *View) place(name string) place {
	if v.places == nil {
		v.places = map[string]place{}
	}
	for ; v.places[name].resource == nil && v.indexed < len(v.config.Resources); v.indexed++ {
		v.index(&v.config.Resources[v.indexed], nil)
	}
	return v.places[name]
}

func (v *View) index(r, parent *policy.Resource) {
	if v.places[r.ID].resource != nil { // indexing the members of a duplicate could make a resource its own ancestor
		return
	}
	v.places[r.ID] = place{r, parent}
	for i := range r.Children {
		v.index(&r.Children[i], r)
	}
}

// referencedPair returns the pair that an id-ref stands for. The reference may give it another name.
func (v *View) referencedPair(ref *policy.Pair) *policy.Pair {
	target := v.references().pairs[ref.IDRef]
	if target == nil {
		return &policy.Pair{NoValue: true}
	}
	return &policy.Pair{Name: cmp.Or(ref.Name, target.Name), Value: target.Value, NoValue: target.NoValue}
}

// references indexes all sets and pairs when the first id-ref is met. Most configurations have none.
func (v *View) references() *targets {
	if v.targets != nil {
		return v.targets
	}
	c := v.config
	v.targets = &targets{sets: map[string]*policy.NVSet{}, pairs: map[string]*policy.Pair{}}
	v.targets.add(c.Options, c.ResourceDefaults, c.OpDefaults)
	for _, n := range c.Nodes {
		v.targets.add(n.Attributes, n.Utilization)
	}
	for r := range All(c.Templates, c.Resources) {
		v.targets.add(r.Params, r.Meta, r.Utilization)
		for _, op := range r.Operations.List {
			v.targets.add(op.Params, op.Meta)
		}
	}
	return v.targets
}

func (t *targets) add(lists ...[]policy.NVSet) {
	for _, list := range lists {
		for i := range list {
			t.sets[list[i].ID] = &list[i]
			for j := range list[i].Pairs {
				t.pairs[list[i].Pairs[j].ID] = &list[i].Pairs[j]
			}
		}
	}
}
