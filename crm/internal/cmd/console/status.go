package console

import (
	"context"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/policy"
)

// KnownNode refuses the name of a node that never was, before anybody is asked
// about it.
func KnownNode(ctx context.Context, a *App, name string) error {
	c, err := a.API().Cluster(ctx)
	if err != nil {
		return err
	}
	n, err := a.API().Names(ctx)
	if err != nil {
		return err
	}
	if !slices.Contains(n.Nodes, name) && !slices.ContainsFunc(c.Members, func(m api.Member) bool { return m.Name == name }) {
		return exit.Errorf(exit.NoSuchObject, "there is no node %s: the nodes of the cluster are %s", name, strings.Join(n.Nodes, ", "))
	}
	return nil
}

// ByWhom is " (by AUTHOR)", or "".
func ByWhom(m api.ManualRule) string {
	if m.Author == "" {
		return ""
	}
	return " (by " + m.Author + ")"
}

// ServicesOn are the resources that are active on a node. Fence devices are left out: their
// location only says which node monitors them.
func ServicesOn(st *api.Status, node string) []string {
	var out []string
	for _, n := range st.Nodes {
		if n.Name == node {
			out = slices.DeleteFunc(slices.Clone(n.Resources), func(name string) bool {
				return slices.ContainsFunc(st.Resources, func(r api.Resource) bool { return r.ID == name && strings.HasPrefix(r.Agent, "stonith:") })
			})
		}
	}
	return out
}

// PickNodes finds nodes by their names; without names, all.
func PickNodes(st *api.Status, names []string) ([]api.Node, error) {
	if len(names) == 0 {
		return st.Nodes, nil
	}
	var out []api.Node
	for _, name := range names {
		i := slices.IndexFunc(st.Nodes, func(n api.Node) bool { return n.Name == name })
		if i < 0 {
			return nil, exit.Errorf(exit.NoSuchObject, "there is no node %s", name)
		}
		out = append(out, st.Nodes[i])
	}
	return out, nil
}

// BlockedText says in one line what cannot happen, and why.
func BlockedText(list []policy.Blocked) string {
	var what []string
	for _, b := range list {
		text := strings.TrimSpace(b.Task + " " + b.Resource)
		if text == policy.TaskOn {
			text = "unfence"
		}
		if b.Node != "" {
			text += " on " + b.Node
		}
		for i, r := range b.Reasons {
			text += map[bool]string{true: ": ", false: "; "}[i == 0] + r.Text
		}
		what = append(what, text)
	}
	return strings.Join(what, "; ")
}

// FindResource finds a resource at any depth, or returns nil.
func FindResource(list []api.Resource, name string) *api.Resource {
	for i := range list {
		if list[i].ID == name {
			return &list[i]
		}
		if r := FindResource(list[i].Children, name); r != nil {
			return r
		}
	}
	return nil
}

// Parts are the names of resources and of all that they consist of.
func Parts(list []api.Resource, names []string) map[string]bool {
	out := map[string]bool{}
	var walk func([]api.Resource, bool)
	walk = func(list []api.Resource, in bool) {
		for _, r := range list {
			inside := in || slices.Contains(names, r.ID)
			if inside {
				out[r.ID] = true
			}
			walk(r.Children, inside)
		}
	}
	walk(list, false)
	return out
}
