package history

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/state"
)

// LinksAttribute is the attribute in which a node lists the links that are down to members that it
// still hears over another one, each as [LinkTo] writes it, separated by spaces.
const LinksAttribute = "holdfast-links-down"

// LinkTo is "1:n2".
func LinkTo(link int, member string) string { return fmt.Sprintf("%d:%s", link, member) }

// links tells of the links that a node has reported down, or up again.
func links(before, after *state.State, a *state.SetAttribute) []Event {
	if a == nil || a.Name != LinksAttribute || before.Nodes[a.Node] == nil {
		return nil
	}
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
			out = append(out, Event{Kind: Link, By: a.Node, Node: a.Node, Failed: failed, What: fmt.Sprintf(format, link, a.Node, some(members[link]))})
		}
	}
	tell(is, was, "link %s from %s to %s is down", true)
	tell(was, is, "link %s from %s to %s is up again", false)
	return out
}
