package history

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// LinksAttribute is the attribute in which a node lists the links that are down to members that it
// still hears over another one, each as [LinkTo] writes it, separated by spaces.
const LinksAttribute = "holdfast-links-down"

// LinkTo is "1:n2".
func LinkTo(link int, member string) string { return fmt.Sprintf("%d:%s", link, member) }

// UnheardAttribute is the attribute in which a voter lists, separated by spaces, the voters that it
// has not heard on any link for a while although they are members.
const UnheardAttribute = "holdfast-unheard"

// reported are the events of what a node says of itself in an attribute. The status shows that only
// while it lasts.
func reported(before, after *state.State, a *state.SetAttribute) []Event {
	if a == nil || before.Nodes[a.Node] == nil {
		return nil
	}
	switch a.Name {
	case LinksAttribute:
		return links(before, after, a)
	case UnheardAttribute:
		return paths(before, after, a)
	case state.StraysAttribute:
		return strays(before.Nodes[a.Node], after.Nodes[a.Node])
	case state.AsideAttribute:
		return mountedAside(before.Nodes[a.Node], after.Nodes[a.Node])
	}
	return nil
}

// paths tells of members that a node has ceased to hear, or hears again. One that is no member any
// more has an event of its own.
func paths(before, after *state.State, a *state.SetAttribute) (out []Event) {
	was := strings.Fields(before.Nodes[a.Node].Attributes[UnheardAttribute])
	is := strings.Fields(after.Nodes[a.Node].Attributes[UnheardAttribute])
	for _, other := range is {
		if !slices.Contains(was, other) {
			what := "all links from " + a.Node + " to " + other + " have been down for 10 s or more"
			out = append(out, Event{Kind: Link, By: a.Node, Node: a.Node, Failed: true, What: what})
		}
	}
	for _, other := range was {
		if n := after.Nodes[other]; !slices.Contains(is, other) && n != nil && n.Phase == state.PhaseMember {
			out = append(out, Event{Kind: Link, By: a.Node, Node: a.Node, What: "node " + a.Node + " hears " + other + " again"})
		}
	}
	return out
}

// strays tells of copies that run on a node without the cluster's order, and of their end.
func strays(before, after *state.Node) []Event {
	was, is := before.Strays(), after.Strays()
	return append(
		newIn(after.Name, is, was, func(name string) string { return name + " runs on " + after.Name + " outside the cluster's control" }),
		newIn(after.Name, was, is, func(name string) string {
			return name + " no longer runs on " + after.Name + " outside the cluster's control"
		})...)
}

// mountedAside tells of disks that somebody has mounted on another directory, and of the end of that.
func mountedAside(before, after *state.Node) []Event {
	was, is := before.MountedAside(), after.MountedAside()
	return append(
		newIn(after.Name, is, was, func(name string) string { return control.AsideText(name, after.Name, is[name]) }),
		newIn(after.Name, was, is, func(name string) string {
			return "the disk of " + name + " is no longer mounted on " + was[name] + " of " + after.Name
		})...)
}

// newIn has an event for each resource that is in one report of a node and not in another.
func newIn(node string, report, other map[string]string, what func(resource string) string) (out []Event) {
	for _, name := range slices.Sorted(maps.Keys(report)) {
		if _, known := other[name]; !known {
			out = append(out, Event{Kind: Resource, By: node, Node: node, Resource: name, Task: policy.TaskMonitor, What: what(name)})
		}
	}
	return out
}

// links tells of the links that a node has reported down, or up again.
func links(before, after *state.State, a *state.SetAttribute) []Event {
	was := strings.Fields(before.Nodes[a.Node].Attributes[LinksAttribute])
	is := strings.Fields(after.Nodes[a.Node].Attributes[LinksAttribute])
	var out []Event
	tell := func(list, except []string, format string, failed bool) {
		members := map[string][]string{} // by link
		for _, one := range list {
			if link, member, ok := strings.Cut(one, ":"); ok && !slices.Contains(except, one) {
				members[link] = append(members[link], member)
			}
		}
		for _, link := range slices.Sorted(maps.Keys(members)) {
			out = append(out, Event{Kind: Link, By: a.Node, Node: a.Node, Failed: failed, What: fmt.Sprintf(format, link, a.Node, plain.Few(members[link], namedResources))})
		}
	}
	tell(is, was, "link %s from %s to %s is down", true)
	tell(was, is, "link %s from %s to %s is up again", false)
	return out
}
