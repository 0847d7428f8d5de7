package health

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// A change of what is in maintenance or unmanaged has no effect until that ends, perhaps days later
// and by somebody else's command. So the plan of the change, and the status, say what is owed.

// Owed are the actions that a decision would have in addition if the cluster left nothing alone.
func Owed(st *state.State, d *control.Decision) []policy.Action {
	unmanaged := func(p policy.Placement) bool { return p.Unmanaged }
	inMaintenance := func(n policy.NodeView) bool { return n.Maintenance }
	if !slices.ContainsFunc(d.Plan.Current, unmanaged) && !slices.ContainsFunc(d.Plan.Nodes, inMaintenance) || !d.Input.Status.Quorum {
		return nil
	}
	known := map[string]bool{}
	for _, a := range d.Plan.Actions {
		known[a.ID] = true
	}
	var out []policy.Action
	for in := d.Input; ; in = st.Input(in.Now, "", true) {
		plan, err := policy.Decide(InCharge(in))
		if err != nil {
			return out // the command that ends the maintenance says why
		}
		for _, a := range plan.Actions {
			if !known[a.ID] && verbOf(a) != "" {
				known[a.ID], out = true, append(out, a)
			}
		}
		// What takes the place of a removed resource is decided on when that has stopped.
		removed := len(st.Removed)
		if removed == 0 {
			return out
		}
		if st = state.Accomplished(st, plan.Actions); len(st.Removed) == removed {
			return out
		}
	}
}

// InCharge is an input in which nothing is in maintenance or unmanaged.
func InCharge(in policy.Input) policy.Input {
	c, status := *in.Config, *in.Status
	c.Options, c.ResourceDefaults = withoutHolds(c.Options), withoutHolds(c.ResourceDefaults)
	c.Resources, c.Templates = allManaged(c.Resources), allManaged(c.Templates)
	c.Nodes, status.Nodes = slices.Clone(c.Nodes), slices.Clone(status.Nodes)
	for i := range c.Nodes {
		c.Nodes[i].Attributes = withoutHolds(c.Nodes[i].Attributes)
	}
	for i := range status.Nodes {
		status.Nodes[i].Attributes = withoutHolds(status.Nodes[i].Attributes)
	}
	in.Config, in.Status = &c, &status
	return in
}

func allManaged(list []policy.Resource) []policy.Resource {
	list = slices.Clone(list)
	for i := range list {
		list[i].Meta, list[i].Children = withoutHolds(list[i].Meta), allManaged(list[i].Children)
	}
	return list
}

// withoutHolds changes the values and keeps the pairs, because others may refer to them.
func withoutHolds(sets []policy.NVSet) []policy.NVSet {
	sets = slices.Clone(sets)
	for i := range sets {
		sets[i].Pairs = slices.Clone(sets[i].Pairs)
		for j := range sets[i].Pairs {
			switch p := &sets[i].Pairs[j]; p.Name {
			case "maintenance", "maintenance-mode":
				p.Value = "false"
			case "is-managed":
				p.Value = "true"
			}
		}
	}
	return sets
}

// verbOf says what an action does to a service, or is "" for one that its clients do not notice.
func verbOf(a policy.Action) string {
	if a.Kind != policy.ResourceAction || a.Class == "stonith" {
		return ""
	}
	switch a.Task {
	case policy.TaskStart, policy.TaskStop, policy.TaskPromote, policy.TaskDemote:
		return a.Task + "s"
	case policy.TaskReload, "reload-agent":
		return "reloads"
	case policy.TaskMigrateTo:
		return "migrates"
	}
	return ""
}

func Interrupts(a policy.Action) bool {
	return verbOf(a) != "" && (a.Task == policy.TaskStop || a.Task == policy.TaskDemote)
}

// Deeds is "restarts ip, web on n1; starts db on n2". A stop and a start on one node are a restart.
func Deeds(actions []policy.Action) string {
	type deed struct{ verb, node string }
	planned := map[deed]map[string]bool{}
	for _, a := range actions {
		key := deed{verbOf(a), a.Node}
		if planned[key] == nil {
			planned[key] = map[string]bool{}
		}
		planned[key][state.BaseName(a.Resource)] = true
	}
	var order []deed
	names := map[deed][]string{}
	for _, a := range actions {
		key, name := deed{verbOf(a), a.Node}, state.BaseName(a.Resource)
		if planned[deed{"stops", a.Node}][name] && planned[deed{"starts", a.Node}][name] {
			keepsRole := planned[deed{"demotes", a.Node}][name] && planned[deed{"promotes", a.Node}][name]
			switch {
			case a.Task == policy.TaskStop:
				key.verb = "restarts"
			case a.Task == policy.TaskStart || keepsRole:
				continue
			}
		}
		if key.verb == "" {
			continue
		}
		if names[key] == nil {
			order = append(order, key)
		}
		names[key] = append(names[key], name)
	}
	var out []string
	for _, key := range order {
		out = append(out, key.verb+" "+few(names[key], ", ")+" on "+key.node)
	}
	return few(out, "; ")
}

// few joins a list, of a long one the beginning.
func few(list []string, separator string) string {
	const most = 12
	if len(list) > most {
		list = append(list[:most:most], fmt.Sprintf("and %d more", len(list)-most))
	}
	return strings.Join(list, separator)
}

func OwedText(actions []policy.Action) string {
	return "once nothing is in maintenance or unmanaged, the cluster " + Deeds(actions)
}

// owedWarnings tells of interruptions that are owed. Nothing is wrong yet, so the health does not change.
func owedWarnings(st *state.State, d *control.Decision) []string {
	if actions := Owed(st, d); slices.ContainsFunc(actions, Interrupts) {
		return []string{OwedText(actions)}
	}
	return nil
}
