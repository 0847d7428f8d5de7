package callback

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// sections are the parts of a status that are shown, by the names of crm_mon --include.
type sections map[string]bool

var sectionNames = []string{
	"stack", "dc", "times", "counts", "options", "maint-mode", "nodes", "resources", "attributes", "failcounts", "operations",
	"failures", "fencing-failed", "fencing-pending", "fencing-succeeded", "tickets", "bans",
}

// sectionGroups are the names that stand for several sections.
var sectionGroups = map[string]string{
	"all":     strings.Join(sectionNames, ","),
	"summary": "stack,dc,times,counts,options,maint-mode",
	"fencing": "fencing-failed,fencing-pending,fencing-succeeded",
	"default": "summary,nodes,resources,failures,fencing-failed,fencing-pending",
}

// sectionsOf is for a list that is known to be right.
func sectionsOf(list string) sections {
	s := sections{}
	_ = s.set(list, true)
	return s
}

// set includes or excludes the sections of a list.
func (s sections) set(list string, on bool) error {
	for name := range strings.SplitSeq(list, ",") {
		switch {
		case name == "none":
			_ = s.set("all", !on)
		case sectionGroups[name] != "":
			_ = s.set(sectionGroups[name], on)
		case slices.Contains(sectionNames, name):
			s[name] = on
		default:
			known := slices.Concat(slices.Sorted(maps.Keys(sectionGroups)), sectionNames)
			return usage(fmt.Sprintf("there is no section %q: valid values are none, %s", name, strings.Join(known, ", ")))
		}
	}
	return nil
}

// declareSections adds the flags that choose sections. Its result tells what they come to.
func declareSections(c *call) func(*display) (sections, error) {
	f := c.flags
	asked := sections{}
	f.FuncP("include", "I", "include these additional `sections`, such as attributes,bans", func(list string) error { return asked.set(list, true) })
	f.FuncP("exclude", "U", "exclude these `sections`; 'all' excludes every section", func(list string) error { return asked.set(list, false) })
	shortcuts := map[string]string{
		"failcounts f": "failcounts", "operations o": "operations", "tickets c": "tickets", "neg-locations L": "bans", "show-node-attributes A": "attributes",
	}
	for spec, name := range shortcuts {
		f.BoolFuncP(strings.Fields(spec)[0], strings.Fields(spec)[1], "the same as --include="+name, func(string) error { return asked.set(name, true) })
	}
	level := f.IntP("fence-history", "m", 1, "amount of fencing history to show: 0 for none, 1 for failed and pending actions, 2 or 3 for all actions")
	f.Lookup("fence-history").NoOptDefVal = "2"
	for i, arg := range c.args { // pflag takes an optional value only behind "="
		if len(arg) == 3 && strings.HasPrefix(arg, "-m") && strings.Contains("0123", arg[2:]) {
			c.args = slices.Replace(slices.Clone(c.args), i, i+1, "-m="+arg[2:])
		}
	}
	return func(d *display) (sections, error) {
		s := sectionsOf("default")
		switch {
		case d.isXML() && c.byAgent(): // its search for a node or resource must not find the history
			s = sectionsOf("summary,nodes,resources,attributes")
		case d.isXML():
			s = sectionsOf("all")
		case d.options.NoHeaders:
			_ = s.set("summary", false)
		}
		if *level < 0 || *level > 3 {
			return nil, usage("--fence-history must be 0, 1, 2 or 3")
		}
		if f.Changed("fence-history") {
			s["fencing-failed"], s["fencing-pending"], s["fencing-succeeded"] = *level > 0, *level > 0, *level > 1
		}
		s["operations"] = s["operations"] || d.timing
		maps.Copy(s, asked)
		return s, nil
	}
}

func (d display) showsNode(name string) bool { return d.node == "" || d.node == "*" || d.node == name }

// narrow is a copy of the status with only the node, the resource and the fencings that are
// asked for. A member of a group is shown within its group.
func (d display) narrow(all *api.Status) *api.Status {
	st, shape := *all, *all.Shape
	st.Shape = &shape
	if d.resource != "" && d.resource != "*" {
		shape.Resources = around(shape.Resources, d.resource)
	}
	shown := func(name, node string) bool {
		return (node == "" || d.showsNode(node)) && (d.resource == "" || d.resource == "*" || state.FindResource(&shape, state.BaseName(name)) != nil)
	}
	st.Nodes = kept(all.Nodes, func(n api.Node) bool { return d.showsNode(n.Name) })
	for i, n := range st.Nodes {
		st.Nodes[i].FailCounts = kept(n.FailCounts, func(f api.FailCount) bool { return shown(f.Resource, "") })
	}
	st.Placement = kept(all.Placement, func(p policy.Placement) bool { return shown(p.Resource, p.Node) })
	if !d.showsNode("") {
		shape.Resources = kept(shape.Resources, func(r policy.Resource) bool { return len(activeIn(&st, &r)) > 0 })
	}
	if !d.sections["tickets"] {
		st.Tickets = nil
	}
	st.Failures = kept(all.Failures, func(f api.Failure) bool { return d.sections["failures"] && shown(f.Resource, f.Node) })
	st.Fencing = kept(all.Fencing, func(f api.Fencing) bool { return d.sections["fencing-pending"] && d.showsNode(f.Target) })
	st.FenceLog = kept(all.FenceLog, func(f api.FenceRecord) bool {
		return d.showsNode(f.Target) && (f.OK && d.sections["fencing-succeeded"] || !f.OK && d.sections["fencing-failed"])
	})
	return &st
}

// around is a resource within the groups and clones that it is part of, without their other members.
func around(list []policy.Resource, id string) []policy.Resource {
	for _, r := range list {
		if r.ID != id {
			if r.Children = around(r.Children, id); r.Children == nil {
				continue
			}
		}
		return []policy.Resource{r}
	}
	return nil
}

// kept is a copy of a list with the items for which keep holds.
func kept[T any](list []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(list), func(item T) bool { return !keep(item) })
}

// activeIn lists where a resource, or a part of it, is active.
func activeIn(st *api.Status, r *policy.Resource) []policy.Placement {
	parts := state.Descendants(r)
	return kept(st.Placement, func(p policy.Placement) bool {
		return parts[state.BaseName(p.Resource)] && p.Node != "" && p.Role != policy.RoleStopped
	})
}
