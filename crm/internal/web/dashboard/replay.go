package dashboard

import (
	"maps"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/history"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// The history keeps events, not states. What was known at a moment is replayed from the events
// before it. A node or instance that has none there was as the next event found it, or as it is
// today if there is no such event either.

// knownNode is a node at a past moment.
type knownNode struct {
	badge
	Name      string
	Resources []knownResource
}

type knownResource struct{ Name, Word string }

// The states of nodes that events tell.
var (
	wasOnline  = badge{good, "Online"}
	wasLost    = badge{bad, "Lost"}
	wasFenced  = badge{warning, "Fenced"}
	wasOffline = badge{warning, "Offline"}
)

type instance struct{ resource, node string }

// replay is what the events so far have told.
type replay struct {
	nodes   map[string]badge
	standby map[string]bool
	active  map[instance]string // the word for it; "" if it was simply started
	told    map[instance]bool
}

func knownAfter(events []history.Event, at int, today *api.Status) []knownNode {
	r := replay{nodes: map[string]badge{}, standby: map[string]bool{}, active: map[instance]string{}, told: map[instance]bool{}}
	for _, e := range events[:at+1] {
		r.apply(e)
	}
	emptied := map[string]bool{} // later on: what today's status says of these nodes is no evidence
	for _, e := range events[at+1:] {
		if to, empties, ok := nodeEvent(e); ok {
			if _, told := r.nodes[e.Node]; !told && to == wasOnline && !empties {
				r.nodes[e.Node] = wasOffline
			} else if !told {
				r.nodes[e.Node] = wasOnline
			}
			emptied[e.Node] = emptied[e.Node] || empties
		} else if _, _, is := instanceEvent(e); is && !emptied[e.Node] {
			r.infer(instance{state.BaseName(e.Resource), e.Node}, !begins(e), map[bool]string{true: "promoted"}[e.Task == policy.TaskDemote])
		}
	}
	for _, n := range today.Nodes {
		if _, told := r.nodes[n.Name]; !told {
			r.nodes[n.Name] = map[bool]badge{true: wasOnline, false: wasOffline}[n.Online]
		}
	}
	for _, p := range today.Placement {
		if p.Node != "" && p.Role != policy.RoleStopped && p.Pending != policy.TaskStart && !emptied[p.Node] {
			r.infer(instance{state.BaseName(p.Resource), p.Node}, true, placeWord(p, false))
		}
	}
	return r.known()
}

func (r *replay) infer(i instance, active bool, word string) {
	if down := r.nodes[i.node] == wasFenced || r.nodes[i.node] == wasOffline; !r.told[i] && active && !down {
		r.active[i] = word
	}
	r.told[i] = true
}

func (r *replay) apply(e history.Event) {
	if to, empties, ok := nodeEvent(e); ok {
		r.nodes[e.Node] = to
		if empties {
			maps.DeleteFunc(r.active, func(i instance, _ string) bool { return i.node == e.Node })
		}
	}
	if e.Turn == history.StandbyOn || e.Turn == history.StandbyOff {
		r.standby[e.Node] = e.Turn == history.StandbyOn
	}
	if word, active, ok := instanceEvent(e); ok {
		i := instance{state.BaseName(e.Resource), e.Node}
		if r.told[i] = true; active {
			r.active[i] = word
		} else {
			delete(r.active, i)
		}
	}
}

// nodeEvent says what an event makes of its node, and whether nothing is active there afterwards.
func nodeEvent(e history.Event) (to badge, empties, ok bool) {
	switch e.Turn {
	case history.Fenced:
		return wasFenced, true, true
	case history.Joined:
		return wasOnline, false, true
	case history.Rebooted:
		return wasOnline, true, true
	case history.Lost:
		return wasLost, false, true
	case history.Left:
		return wasOffline, false, true
	}
	return badge{}, false, false
}

// doubt is for a time between two events. If the later ones begin with nodes that are back from a
// crash, nobody has recorded when they went down, so every node may have been down by then.
func doubt(nodes []knownNode, later []history.Event) (crash bool) {
	for _, e := range later {
		if e.Kind == history.Resource || e.Kind == history.Change {
			break
		}
		crash = crash || e.Turn == history.Rebooted
	}
	for i := range nodes {
		if crash && nodes[i].badge != wasFenced && nodes[i].badge != wasOffline {
			nodes[i].badge = badge{warning, "Unknown"}
		}
	}
	return crash
}

// instanceEvent says what an event makes of its instance.
func instanceEvent(e history.Event) (word string, active, ok bool) {
	switch e.Task {
	case policy.TaskStart, policy.TaskMigrateFrom, policy.TaskDemote, policy.TaskMonitor:
		active = true
	case policy.TaskPromote:
		word, active = "promoted", true
	case policy.TaskStop, policy.TaskMigrateTo:
	default:
		return "", false, false
	}
	if e.Failed {
		word, active = "failed", true
	}
	return word, active, e.Kind == history.Resource
}

func begins(e history.Event) bool {
	return e.Task == policy.TaskStart || e.Task == policy.TaskMigrateFrom
}

func (r *replay) known() []knownNode {
	var out []knownNode
	on := map[string][]knownResource{}
	for i, word := range r.active {
		on[i.node] = append(on[i.node], knownResource{i.resource, word})
	}
	for _, name := range slices.Sorted(maps.Keys(r.nodes)) {
		n := knownNode{badge: r.nodes[name], Name: name, Resources: on[name]}
		if n.badge == wasOnline && r.standby[name] {
			n.badge = badge{warning, "Standby"}
		}
		slices.SortFunc(n.Resources, func(a, b knownResource) int { return strings.Compare(a.Name, b.Name) })
		out = append(out, n)
	}
	return out
}
