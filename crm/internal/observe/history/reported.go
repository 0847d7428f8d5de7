package history

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// LinkTo is "1:n2".
func LinkTo(link int, member string) string { return fmt.Sprintf("%d:%s", link, member) }

// reported are the events of the faults that a node reports. The status shows those only while they last.
func reported(before, after *state.State, cmd *state.Command) []Event {
	node := ""
	if a := cmd.SetAttribute; a != nil && slices.Contains(fault.Attributes, a.Name) {
		node = a.Node
	} else if cmd.SetFaults != nil {
		node = cmd.SetFaults.Node
	}
	was, is := before.Nodes[node], after.Nodes[node]
	if was == nil {
		return nil
	}
	return slices.Concat(links(was, is), paths(was, is, after), strays(was, is), mountedAside(was, is))
}

// paths tells of members that a node has ceased to hear, or hears again. One that is no member any
// more has an event of its own.
func paths(before, after *state.Node, s *state.State) (out []Event) {
	was, is := before.Faults().Of(fault.Unheard).Objects(), after.Faults().Of(fault.Unheard).Objects()
	for _, other := range is {
		if !slices.Contains(was, other) {
			what := "all links from " + after.Name + " to " + other + " have been down for 10 s or more"
			out = append(out, Event{Kind: Link, By: after.Name, Node: after.Name, Failed: true, What: what})
		}
	}
	for _, other := range was {
		if n := s.Nodes[other]; !slices.Contains(is, other) && n != nil && n.Phase == state.PhaseMember {
			out = append(out, Event{Kind: Link, By: after.Name, Node: after.Name, What: "node " + after.Name + " receives heartbeats from " + other + " again"})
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
			return "the disk of " + name + " is no longer mounted at " + was[name] + " on " + after.Name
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
func links(before, after *state.Node) []Event {
	was, is := before.Faults().Of(fault.LinkDown).Objects(), after.Faults().Of(fault.LinkDown).Objects()
	var out []Event
	tell := func(list, except []string, format string, failed bool) {
		members := map[string][]string{} // by link
		for _, one := range list {
			if link, member, ok := strings.Cut(one, ":"); ok && !slices.Contains(except, one) {
				members[link] = append(members[link], member)
			}
		}
		for _, link := range slices.Sorted(maps.Keys(members)) {
			out = append(out, Event{Kind: Link, By: after.Name, Node: after.Name, Failed: failed, What: fmt.Sprintf(format, link, after.Name, plain.Few(members[link], namedResources))})
		}
	}
	tell(is, was, "link %s from %s to %s is down", true)
	tell(was, is, "link %s from %s to %s is up again", false)
	return out
}
