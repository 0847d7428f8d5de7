package advice

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/policy"
)

// changeColocation moves the other side, if that may be there.
func (f *fixer) changeColocation(r policy.Reason, node string, all []policy.Reason) Change {
	c := f.colocation(r)
	if c == nil {
		return Change{}
	}
	if apart(c) {
		return f.leave(c, r)
	}
	if c.ID != r.Object || r.Rule != "colocation" {
		return Change{Text: "remove colocation " + c.ID + place(r), do: func(w *imagined) { w.remove(c.ID) }} // sets and tags make several of one
	}
	if active(c) != "run" {
		return Change{Text: "make sure that " + c.With + " can " + active(c) + " on that node: crm explain " + c.With + " " + node}
	}
	other, err := policy.Explain(f.in, c.With, node)
	if err != nil || len(other.Nodes) != 1 || !free(other.Nodes[0], all) {
		return Change{Text: "make sure that " + c.With + " can run on that node: crm explain " + c.With + " " + node}
	}
	return move(c.With, node, " ("+f.x.Resource+" follows)")
}

func apart(c *policy.Colocation) bool { return strings.HasPrefix(c.Score, "-") }

// leave lets a resource be beside one that it is kept apart from. A spread made a
// colocation of each pair, so the advice is to take one resource out of the spread.
func (f *fixer) leave(c *policy.Colocation, r policy.Reason) Change {
	one := Change{Text: "remove colocation " + c.ID + place(r), do: func(w *imagined) { w.remove(c.ID) }}
	name, ok := strings.CutSuffix(c.ID, "-"+c.With+"-"+c.Resource)
	if !ok {
		return one
	}
	var pairs []string
	for _, k := range f.in.Config.Constraints {
		o := k.Colocation
		if o == nil || o.Pos != c.Pos || o.ID != name+"-"+o.With+"-"+o.Resource {
			continue
		}
		if o.Resource == f.x.Resource || o.With == f.x.Resource {
			pairs = append(pairs, o.ID)
		}
	}
	if c.Pos.Line == 0 || !slices.Contains(pairs, c.ID) {
		return one
	}
	return Change{Text: "remove " + f.x.Resource + " from spread constraint " + name + place(r), do: func(w *imagined) {
		for _, id := range pairs {
			w.remove(id)
		}
	}}
}

// active is what a colocation wants of the other side.
func active(c *policy.Colocation) string {
	switch strings.ToLower(c.WithRole) {
	case "", "started":
		return "run"
	case "master":
		return "be promoted"
	}
	return "be " + strings.ToLower(c.WithRole)
}

// colocation finds the configured constraint that a reason names.
func (f *fixer) colocation(r policy.Reason) *policy.Colocation {
	i := slices.IndexFunc(f.in.Config.Constraints, func(c policy.Constraint) bool { return c.Colocation != nil && c.Colocation.ID == r.Object })
	if i < 0 { // sets and tags make several of one, with names of their own
		i = slices.IndexFunc(f.in.Config.Constraints, func(c policy.Constraint) bool {
			return c.Colocation != nil && c.Colocation.Pos == r.Pos && r.Pos.Line > 0
		})
	}
	if i < 0 {
		return nil
	}
	return f.in.Config.Constraints[i].Colocation
}

// first names the resource at the end of a chain of colocations that has no
// node: the others wait for it.
func (f *fixer) first(nodes []policy.NodeVerdict) Change {
	change := Change{}
	for range len(f.in.Config.Constraints) {
		var next *policy.Colocation
		for _, n := range nodes {
			for _, r := range n.Why {
				if c := f.colocation(r); c != nil && c.With != "" && n.Word == policy.Impossible && r.Rule == "colocation-waits" {
					next = c
				}
			}
		}
		if next == nil {
			break
		}
		change.Text = "first make sure that " + next.With + " can " + active(next) + ": crm explain " + next.With
		x, err := policy.Explain(f.in, next.With, "")
		if err != nil {
			break
		}
		nodes = x.Nodes
	}
	return change
}

// free tells whether a resource could be on a node once the known reasons are
// taken away.
func free(n policy.NodeVerdict, known []policy.Reason) bool {
	if n.Word == policy.Beaten {
		return true
	}
	return n.Word == policy.Impossible && !slices.ContainsFunc(n.Why, func(r policy.Reason) bool {
		return !slices.ContainsFunc(known, func(k policy.Reason) bool { return sameMatter(k, r) })
	})
}

// sameMatter tells whether two reasons are about one thing. A colocation says
// different things to its two sides.
func sameMatter(a, b policy.Reason) bool {
	both := strings.HasPrefix(a.Rule, "colocation") && strings.HasPrefix(b.Rule, "colocation")
	return (a.Rule == b.Rule || both) && a.Object == b.Object
}
