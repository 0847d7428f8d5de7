package precheck

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/holdfast-ha/holdfast/policy"
)

// needs says which resources may have to be active before which: what comes earlier in a group, or
// stands on the other side of an order or a colocation. It may list too many, never too few.
type needs struct {
	primitives map[string]*policy.Resource
	inside     map[string][]string // whatever can be named -> the primitives that it means
	after      map[string][]string // a primitive -> the names of what may come directly before it
}

func startNeeds(c *policy.Config) *needs {
	n := &needs{primitives: map[string]*policy.Resource{}, inside: map[string][]string{}, after: map[string][]string{}}
	for i := range c.Resources {
		n.collect(&c.Resources[i])
	}
	for _, t := range c.Tags {
		for _, m := range t.Members {
			n.inside[t.ID] = append(n.inside[t.ID], n.inside[m]...)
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
			n.follows(con.Order.Then, con.Order.First)
		case con.Colocation == nil:
			continue
		case !before[[2]string{con.Colocation.Resource, con.Colocation.With}]:
			n.follows(con.Colocation.Resource, con.Colocation.With)
		}
		n.addSets(con.Sets())
	}
	return n
}

// addSets lets each member of a constraint's sets need all others. They are given one name, with which
// no resource's begins, so that the work does not grow with their square.
func (n *needs) addSets(sets []policy.ResourceSet) {
	if len(sets) == 0 {
		return
	}
	all := "#" + strconv.Itoa(len(n.inside))
	n.inside[all] = nil
	for _, s := range sets {
		for _, name := range s.Resources {
			n.inside[all] = append(n.inside[all], n.inside[name]...)
			n.follows(name, all)
		}
	}
}

func (n *needs) follows(then, first string) {
	for _, id := range n.inside[then] {
		n.after[id] = append(n.after[id], first)
	}
}

// collect notes which primitives a resource consists of, and which of them follow others in
// a group. A template means the resources that are made from it.
func (n *needs) collect(r *policy.Resource) []string {
	var all []string
	if r.Kind == policy.Primitive {
		all, n.primitives[r.ID] = []string{r.ID}, r
		if r.Template != "" {
			n.inside[r.Template] = append(n.inside[r.Template], r.ID)
		}
	}
	for i := range r.Children {
		all = append(all, n.collect(&r.Children[i])...)
		if r.Kind == policy.Group && i > 0 {
			n.follows(r.Children[i].ID, r.Children[i-1].ID)
		}
	}
	n.inside[r.ID] = all
	return all
}

// alone says that a primitive needs no other resource.
func (n *needs) alone(primitive string) bool { return len(n.after[primitive]) == 0 }

// before are the other primitives that may be active before one, directly or through others.
func (n *needs) before(primitive string) []*policy.Resource {
	var out []*policy.Resource
	seen, opened := map[string]bool{primitive: true}, map[string]bool{}
	for next := []string{primitive}; len(next) > 0; next = next[1:] {
		for _, name := range n.after[next[0]] {
			if opened[name] {
				continue
			}
			opened[name] = true
			for _, id := range n.inside[name] {
				if !seen[id] {
					seen[id], next, out = true, append(next, id), append(out, n.primitives[id])
				}
			}
		}
	}
	return out
}

// followers are the primitives that may come directly after one.
func (n *needs) followers(primitive string) []string {
	var out []string
	for id, names := range n.after {
		if slices.ContainsFunc(names, func(name string) bool { return slices.Contains(n.inside[name], primitive) }) {
			out = append(out, id)
		}
	}
	return out
}
