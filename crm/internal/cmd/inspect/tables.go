package inspect

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/render"
	"github.com/holdfast-ha/holdfast/policy"
)

// NodesText is a table of nodes.
func NodesText(nodes []api.Node) string {
	rows := [][]string{{"NODE", "STATE", "ROLE", "RUNS", "NOTE"}}
	for _, n := range nodes {
		role := ""
		if n.DC {
			role = "DC"
		} else if n.Voter {
			role = "voter"
		}
		rows = append(rows, []string{n.Name, nodeState(n), role, strings.Join(n.Resources, " "), nodeNote(n)})
	}
	return console.Table(rows)
}

func nodeState(n api.Node) string {
	switch {
	case n.Unclean:
		return "UNCLEAN"
	case n.Pending:
		return "pending"
	case !n.Online:
		return "offline"
	case n.KeptEmpty():
		return "standby"
	case n.Maintenance:
		return "maintenance"
	}
	return "online"
}

func nodeNote(n api.Node) string {
	switch {
	case n.Reason != "":
		return n.Reason
	case n.Leaving != "":
		return "leaving: " + n.Leaving
	case n.Phase == "":
		return "not a member"
	case n.Unprotected != "":
		return n.Unprotected
	}
	return ""
}

// ResourcesText is a table of resources. With members, it notes those on unclean nodes.
func ResourcesText(list []api.Resource, members ...api.Node) string {
	var rows [][]string
	var walk func([]api.Resource, string)
	walk = func(list []api.Resource, indent string) {
		for _, r := range list {
			what := r.Agent
			if what == "" {
				what = string(r.Kind)
			}
			roles, where := whereabouts(r)
			rows = append(rows, []string{indent + r.ID, what, roles[0], where[0], resourceNote(r, members)})
			for i := range roles[1:] {
				rows = append(rows, []string{"", "", roles[i+1], where[i+1], ""})
			}
			walk(r.Children, indent+"  ")
		}
	}
	walk(list, "")
	if len(rows) == 0 {
		return "There are no resources. Add some with 'crm apply FILE'.\n"
	}
	return console.Table(rows)
}

// whereabouts are the roles that a resource has, the highest first, and the nodes on which it
// has them.
func whereabouts(r api.Resource) (roles, where []string) {
	nodes, rank := map[string][]string{}, map[string]int{}
	for _, p := range r.Instances {
		role := render.RoleText(p)
		nodes[role] = append(nodes[role], p.Node)
		rank[role] = max(rank[role], slices.Index([]policy.Role{policy.RoleStopped, policy.RoleStarted, policy.RoleUnpromoted, policy.RolePromoted}, p.Role))
	}
	if len(nodes) == 0 {
		return []string{string(r.Role)}, []string{""}
	}
	roles = slices.SortedFunc(maps.Keys(nodes), func(a, b string) int { return cmp.Or(rank[b]-rank[a], strings.Compare(a, b)) })
	for _, role := range roles {
		slices.Sort(nodes[role])
		where = append(where, strings.Join(slices.Compact(nodes[role]), " "))
	}
	return roles, where
}

func resourceNote(r api.Resource, members []api.Node) string {
	var notes []string
	for _, n := range members {
		if n.Unclean && !n.Online && slices.ContainsFunc(r.Instances, func(p policy.Placement) bool { return p.Node == n.Name }) {
			notes = append(notes, n.Name+" is UNCLEAN")
		}
	}
	for _, n := range []struct {
		when bool
		text string
	}{{r.Failed, "FAILED"}, {r.Disabled, "disabled"}, {r.Unmanaged, "unmanaged"}, {r.Orphaned, "removed from the configuration"}} {
		if n.when {
			notes = append(notes, n.text)
		}
	}
	if r.Pending != "" {
		notes = append(notes, r.Pending)
	}
	for _, why := range r.Blocked {
		if note := fmt.Sprintf("blocked: %s", why); !slices.Contains(notes, note) { // each instance has its own
			notes = append(notes, note)
		}
	}
	return strings.Join(notes, ", ")
}
