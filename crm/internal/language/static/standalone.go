package static

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/trait"
	"github.com/holdfast-ha/holdfast/policy"
)

// IsVIP reports whether a primitive uses the built-in agent for addresses.
func IsVIP(r policy.Resource) bool { return r.Class == "holdfast" && r.Type == "vip" }

// HoldsData reports whether a resource contains a file system, a volume, a database or a promoted role.
func HoldsData(r policy.Resource) bool {
	return (trait.Mount | trait.Volume | trait.Database | trait.ForeignDatabase).Of(&r) ||
		r.Kind == policy.Clone && Lookup(r.Meta, "promotable").May(policy.IsTrue) || slices.ContainsFunc(r.Children, HoldsData)
}

// requiresOnly reports whether a resource holds no data, and each of its primitives has one of the given values of
// the meta-attribute requires. A value that a rule can change never qualifies. outers is the path of the parent.
func (v *View) requiresOnly(outers []*policy.Resource, r *policy.Resource, values ...string) bool {
	var buffer [maxDepth]*policy.Resource
	path := append(append(buffer[:0], outers...), r)
	if r.Kind == policy.Primitive {
		if a := v.metaAt(path, "requires"); a.Varies() || !a.MayBe(values...) {
			return false
		}
	}
	for i := range r.Children {
		if !v.requiresOnly(path, &r.Children[i], values...) {
			return false
		}
	}
	r = Expanded(r, v.config)
	return r.Class != FenceClass && r.Kind != policy.Bundle && !HoldsData(*r) && !v.Promotable(r)
}

// FencingUnneeded reports whether a configuration has resources, none of which waits for fencing, and has neither a
// fence device nor the option fencing-enabled. Such a cluster does not try to fence a lost node.
func FencingUnneeded(c *policy.Config) bool {
	view := Read(c)
	for i := range c.Resources {
		if !view.requiresOnly(nil, &c.Resources[i], "nothing", "quorum") {
			return false
		}
	}
	return len(c.Resources) > 0 && view.Option("fencing-enabled").Text+view.Option("stonith-enabled").Text == ""
}

// Standalone returns the top-level resources that a node runs by itself while it has no quorum.
//
// Invariant: such a resource, and everything tied to it, has requires = "nothing", holds no data and needs no ticket.
// It either runs on every node, or is tied to an address, for which the network can choose one node.
func Standalone(c *policy.Config) []policy.Resource {
	view, declared := Read(c), map[string]bool{}
	for i := range c.Resources {
		if r := &c.Resources[i]; view.requiresOnly(nil, r, "nothing") {
			declared[r.ID] = true
		}
	}
	if len(declared) == 0 {
		return nil
	}
	sets := Related(c, false)
	sets.joinIndirect(c)
	excluded, addressed := map[string]bool{sets.Find(anyTicket): true}, map[string]bool{}
	for _, r := range c.Resources {
		if r.Kind != policy.Clone && slices.ContainsFunc(Primitives(r), IsVIP) {
			addressed[sets.Find(r.ID)] = true
		}
	}
	for _, r := range c.Resources {
		_, limited := Value(r.Meta, "clone-max")
		if set := sets.Find(r.ID); !declared[r.ID] || limited || True(r.Meta, "globally-unique") || r.Kind != policy.Clone && !addressed[set] {
			excluded[set] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(c.Resources), func(r policy.Resource) bool { return excluded[sets.Find(r.ID)] })
}

// AllStandalone reports whether a configuration has resources, and all of them fail over without quorum.
func AllStandalone(c *policy.Config) bool {
	return len(c.Resources) > 0 && len(Standalone(c)) == len(c.Resources)
}

// WithoutFencing switches fencing off in a configuration whose slices it may replace. If all resources may run twice, a
// failed stop is ignored by default: nothing could fence the node, so the address would stay with the broken service.
func WithoutFencing(c *policy.Config) {
	if c.Options = Override(c.Options, "fencing-enabled", "false"); AllStandalone(c) {
		stops := policy.Rule{ID: "unfenced-stops-rule", Conditions: []policy.Condition{{Op: &policy.OpTest{ID: "unfenced-stops-op", Name: policy.TaskStop}}}}
		c.OpDefaults = append(slices.Clip(c.OpDefaults), policy.NVSet{ID: "unfenced-stops", Score: "-INFINITY", Rules: []policy.Rule{stops}, Pairs: []policy.Pair{{Name: "on-fail", Value: "ignore"}}})
	}
}

// anyTicket stands for all tickets in [Sets]. No resource can have this name.
const anyTicket = "#ticket"

// joinIndirect ties resources to their tickets, and to the resources that set the attributes in their location rules.
func (s Sets) joinIndirect(c *policy.Config) {
	setters := map[string]string{} // by attribute, or by the part of it before the last hyphen
	for _, top := range c.Resources {
		for _, p := range Primitives(top) {
			setters[p.ID], setters["master-"+p.ID] = top.ID, top.ID
		}
	}
	for _, k := range c.Constraints {
		if t := k.Ticket; t != nil {
			s.Join(append(SetNames(t.Sets), t.Resource, anyTicket))
		}
		if l := k.Location; l != nil {
			for _, name := range policy.TestedAttributes(l.Rules...) {
				s.Join(append(SetNames(l.Sets), l.Resource, setters[name], setters[name[:max(strings.LastIndex(name, "-"), 0)]]))
			}
		}
	}
}

// HasFenceDevice reports whether a configuration defines a fence device.
func HasFenceDevice(c *policy.Config) bool {
	all := Primitives(policy.Resource{Kind: policy.Group, Children: slices.Concat(c.Resources, c.Templates)})
	return slices.ContainsFunc(all, func(r policy.Resource) bool { return r.Class == FenceClass })
}

// FencingChoices ends the messages about a missing fence device.
const FencingChoices = `add a fence device, or fence "watchdog", or requires = "nothing" if the service may run twice`
