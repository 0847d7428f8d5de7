package precheck

import (
	"cmp"

	"github.com/holdfast-ha/holdfast/policy"
)

// Dependent names the primitives that may need another resource to be active before them:
// what comes later in a group, or stands in an order or a colocation. For most of them
// that is not so; it only has to hold for those that are left out.
func Dependent(c *policy.Config) map[string]bool {
	out := map[string]bool{}
	inside := map[string][]string{} // whatever can be named -> the primitives that it means
	for _, r := range c.Resources {
		collect(r, inside, out)
	}
	for _, t := range c.Tags {
		for _, m := range t.Members {
			inside[t.ID] = append(inside[t.ID], inside[m]...)
		}
	}
	mark := func(name string) {
		for _, id := range inside[name] {
			out[id] = true
		}
	}
	before := map[[2]string]bool{} // what starts before its partner in a colocation does not need it
	for _, con := range c.Constraints {
		if o := con.Order; o != nil && cmp.Or(o.FirstAction, policy.TaskStart) == policy.TaskStart && cmp.Or(o.ThenAction, policy.TaskStart) == policy.TaskStart {
			before[[2]string{o.First, o.Then}] = true
		}
	}
	for _, con := range c.Constraints {
		switch {
		case con.Order != nil:
			mark(con.Order.Then)
		case con.Colocation != nil:
			if !before[[2]string{con.Colocation.Resource, con.Colocation.With}] {
				mark(con.Colocation.Resource)
			}
		default:
			continue
		}
		for _, s := range con.Sets() {
			for _, name := range s.Resources {
				mark(name)
			}
		}
	}
	return out
}

// collect notes which primitives a resource consists of, and which of them follow others in
// a group. A template means the resources that are made from it.
func collect(r policy.Resource, inside map[string][]string, dependent map[string]bool) []string {
	var all []string
	if r.Kind == policy.Primitive {
		all = []string{r.ID}
		if r.Template != "" {
			inside[r.Template] = append(inside[r.Template], r.ID)
		}
	}
	for i, child := range r.Children {
		ids := collect(child, inside, dependent)
		if r.Kind == policy.Group && i > 0 {
			for _, id := range ids {
				dependent[id] = true
			}
		}
		all = append(all, ids...)
	}
	inside[r.ID] = all
	return all
}
