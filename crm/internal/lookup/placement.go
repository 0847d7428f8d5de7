package lookup

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// ByResource is where each resource is active. The instances of a clone count
// under its primitive's name.
func ByResource(list []policy.Placement) map[string][]policy.Placement {
	out := map[string][]policy.Placement{}
	for _, p := range list {
		if Active(p) {
			name := state.BaseName(p.Resource)
			out[name] = append(out[name], policy.Placement{Resource: p.Resource, Node: p.Node, Role: p.Role})
		}
	}
	for _, l := range out {
		slices.SortFunc(l, func(a, b policy.Placement) int { return strings.Compare(a.Node+" "+a.Resource, b.Node+" "+b.Resource) })
	}
	return out
}

func Active(p policy.Placement) bool {
	return p.Node != "" && p.Role != policy.RoleStopped && p.Role != ""
}

// Running says whether an instance is active, and not only being started.
func Running(p policy.Placement) bool { return Active(p) && p.Pending != policy.TaskStart }

// Homes are the nodes on which a resource is active; of a promotable clone, those where it is
// promoted.
func Homes(st *state.State, list []policy.Placement, name string) []string {
	if Promotable(st.Config.Policy, name) {
		list = slices.DeleteFunc(slices.Clone(list), func(p policy.Placement) bool { return p.Role != policy.RolePromoted })
	}
	return ActiveNodes(st, list, name)
}

// RunsOn reports whether a part of a resource runs on a node.
func RunsOn(st *state.State, resource, node string) bool {
	for part := range state.Descendants(state.FindResource(st.Config.Policy, resource)) {
		if _, runs := st.Instances(part)[node]; runs {
			return true
		}
	}
	return false
}

func AllUnpromoted(instances []policy.Placement) bool {
	for _, p := range instances {
		if p.Role != policy.RoleUnpromoted {
			return false
		}
	}
	return len(instances) > 0
}

func PromotedNodes(list []policy.Placement) []string {
	var out []string
	for _, p := range list {
		if p.Role == policy.RolePromoted {
			out = append(out, p.Node)
		}
	}
	return out
}

// ActiveNodes are the nodes on which any part of a resource is active.
func ActiveNodes(st *state.State, list []policy.Placement, name string) []string {
	parts := state.Descendants(state.FindResource(st.Config.Policy, name))
	var out []string
	for _, p := range list {
		if parts[state.BaseName(p.Resource)] && Active(p) && !slices.Contains(out, p.Node) {
			out = append(out, p.Node)
		}
	}
	slices.Sort(out)
	return out
}

// Arrival is a primitive that is to start on a node.
type Arrival struct{ Resource, Node string }

// Arrivals are the running services and fence devices that one placement has on another node than the other.
func Arrivals(from, to []policy.Placement) []Arrival {
	var out []Arrival
	for _, m := range Movements(from, to) {
		if len(m.From) == 1 && len(m.To) == 1 && m.From[0].Node != m.To[0].Node {
			out = append(out, Arrival{m.Resource, m.To[0].Node})
		}
	}
	return out
}

// Restarts are the healthy services that some actions start on the node where they run now.
func Restarts(st *state.State, from []policy.Placement, actions []policy.Action) []Arrival {
	healthy, devices := map[Arrival]bool{}, FenceDevices(st)
	for _, p := range from {
		if Running(p) && !p.Failed && !devices[p.Resource] {
			healthy[Arrival{state.BaseName(p.Resource), p.Node}] = true
		}
	}
	var out []Arrival
	for _, a := range actions {
		if at := (Arrival{state.BaseName(a.Resource), a.Node}); a.Kind == policy.ResourceAction && a.Task == policy.TaskStart && healthy[at] {
			out = append(out, at)
		}
	}
	return out
}
