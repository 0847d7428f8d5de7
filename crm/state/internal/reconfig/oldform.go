package reconfig

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/policy"
)

// asItRan returns the copy of a top-level resource that stays in force until its removed
// parts have stopped. Templates and operation defaults are expanded into those parts,
// because they may have been removed too.
//
// Removed parts lose target-role, is-managed and maintenance, so that they do stop.
func (p *configDiff) asItRan(r policy.Resource) policy.Resource {
	r = Unmarked(r)
	if r.Kind != policy.Primitive {
		whole := p.wholly(&r)
		r.Children = slices.Clone(r.Children)
		for i := range r.Children {
			r.Children[i] = p.asItRan(r.Children[i])
		}
		if whole {
			r.Meta = withoutRequests(r.Meta)
		}
		return r
	}
	if !p.gone[r.ID] {
		return r
	}
	own := *static.Expanded(&r, p.old)
	if isDevice(&own) {
		own.Meta = nil // a removed device no longer provides unfencing
	}
	own.Meta = withoutRequests(own.Meta)
	own.Operations = withDefaults(own.Operations, p.old.OpDefaults)
	return own
}

// withoutRequests drops the meta attributes that say whether a resource runs or is managed.
func withoutRequests(sets []policy.NVSet) []policy.NVSet {
	return static.Without(sets, "target-role", "is-managed", "maintenance")
}

// withDefaults writes the defaults of operations into those by which a resource ends.
func withDefaults(ops policy.Operations, defaults []policy.NVSet) policy.Operations {
	if len(defaults) == 0 {
		return ops
	}
	list := slices.Clone(ops.List)
	for _, name := range []string{policy.TaskStop, policy.TaskDemote, policy.TaskNotify} {
		i := slices.IndexFunc(list, func(o policy.Op) bool { return o.Name == name })
		if i < 0 {
			i, list = len(list), append(list, policy.Op{Name: name, Interval: "0"})
		}
		list[i].Meta = slices.Concat(list[i].Meta, belowAll(defaults))
	}
	ops.List = list
	return ops
}

// belowAll gives sets scores below those that anyone writes, in their own order: the
// highest first, and of equal ones the last.
func belowAll(sets []policy.NVSet) []policy.NVSet {
	out := slices.Clone(sets)
	slices.Reverse(out)
	score := func(s policy.NVSet) int { n, _ := strconv.Atoi(s.Score); return n }
	slices.SortStableFunc(out, func(a, b policy.NVSet) int { return cmp.Compare(score(b), score(a)) })
	for i := range out {
		out[i].Score = strconv.Itoa(-900000 - i)
	}
	return out
}
