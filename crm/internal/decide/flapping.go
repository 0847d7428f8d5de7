package decide

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// Flapping says that a resource keeps losing what it needs on a node, such as its link.
type Flapping struct {
	Resource, Node string
	state.Flap
}

// flapping lists what counts as flapping at a time, on members and for resources that exist.
func flapping(s *state.State, c *policy.Config, now time.Time) []Flapping {
	var list []Flapping
	for _, node := range mapkeys.Sorted(s.Nodes) {
		n := s.Nodes[node]
		for _, name := range mapkeys.Sorted(n.Flaps) {
			if f := n.Flaps[name]; n.Phase == state.PhaseMember && now.Before(f.Until()) {
				list = append(list, Flapping{name, node, f})
			}
		}
	}
	if len(list) == 0 {
		return nil
	}
	tops := TopsOf(c)
	return slices.DeleteFunc(list, func(f Flapping) bool { return tops[f.Resource] == nil })
}

// leaveFlapping decides again with flapping resources banned from the nodes where they flap.
//
// Invariant: no service is given up for this. If all links flap, or no other node may take the
// resource, the first plan stands. So it does while a node cannot be fenced, where nothing may start.
func (d *Decision) leaveFlapping(again func(*policy.Config) (*policy.Plan, error)) error {
	if len(d.Flapping) == 0 || len(d.exposedNodes()) > 0 {
		return nil
	}
	b := &topLocations{tops: TopsOf(d.Input.Config)}
	wanted := b.worth(d.Plan.Placement, nil)
	list := d.Flapping
	for range 2 { // all of them; then those that found another node
		var bans []temporaryBan
		for _, f := range list {
			at := policy.Location{ID: f.Resource + "-flaps-on-" + f.Node, Resource: b.top(f.Resource).ID, Node: f.Node}
			bans = append(bans, temporaryBan{at, policy.Reason{
				Rule: "failed-too-often", Object: f.Resource,
				Text: fmt.Sprintf("%s lost what it needs on %s %d times in a row: 'crm resource cleanup %[1]s' lets it run there again", f.Resource, f.Node, f.Losses),
			}})
		}
		var placed map[*policy.Resource]int
		adopted, err := d.tryBans(bans, again, func(plan *policy.Plan) bool {
			placed = b.worth(plan.Placement, nil)
			return noLess(placed, wanted)
		})
		if adopted || err != nil {
			return err
		}
		list = slices.DeleteFunc(slices.Clone(list), func(f Flapping) bool { return placed[b.top(f.Resource)] < wanted[b.top(f.Resource)] })
		if len(list) == 0 {
			return nil
		}
	}
	return nil
}

// recheckFlapping has the plan made anew when a node is trusted again.
func (d *Decision) recheckFlapping() {
	for _, f := range d.Flapping {
		if until := f.Until(); d.Plan.RecheckAt.IsZero() || until.Before(d.Plan.RecheckAt) {
			d.Plan.RecheckAt = until
		}
	}
}
