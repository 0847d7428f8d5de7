package health

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// A change of what is in maintenance or unmanaged has no effect until that ends, perhaps days later
// and by somebody else's command. So the plan of the change, and the status, name the deferred actions.

// Owed are the deferred actions: those that a decision would have in addition if nothing were unmanaged or in maintenance.
func Owed(st *state.State, d *decide.Decision) []policy.Action {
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

// InCharge returns the input with nothing in maintenance or unmanaged.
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

// Interrupts reports whether an action stops or demotes a service.
func Interrupts(a policy.Action) bool {
	return verbOf(a) != "" && (a.Task == policy.TaskStop || a.Task == policy.TaskDemote)
}

// Deeds words actions as "restarts ip, web on n1; starts db on n2". A stop and a start on one node are a restart.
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

// few joins a list. Of a long one it names the first entries.
func few(list []string, separator string) string {
	const most = 12
	if len(list) > most {
		list = append(list[:most:most], fmt.Sprintf("and %d more", len(list)-most))
	}
	return strings.Join(list, separator)
}

// OwedText is a sentence about deferred actions.
func OwedText(actions []policy.Action) string {
	return "when management of all resources resumes, the cluster " + Deeds(actions)
}

// deferredActions notes the interruptions that follow when the maintenance ends. Nothing is wrong yet.
func deferredActions(b *report.Builder) {
	if actions := Owed(b.State, b.Decision); slices.ContainsFunc(actions, Interrupts) {
		b.Add(Deferred, finding.Note, "%s", OwedText(actions))
	}
}
