package follow

import (
	"maps"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// The plan of a change cannot foresee all that follows from it: agents set attributes, and the next decision moves
// what reads them, or evens out the nodes. So a resource that was at rest before the change, and is stopped while
// nothing else has happened to the cluster, counts as the change's.

// rest is what a cluster had before a change.
type rest struct {
	state     *state.State
	instances []policy.Placement // healthy, and without a planned action
}

func restOf(s *state.State, d *decide.Decision) rest {
	busy := map[string]bool{}
	for _, a := range d.Plan.Actions {
		busy[state.BaseName(a.Resource)] = true
	}
	return rest{s, slices.DeleteFunc(slices.Clone(d.Plan.Current), func(p policy.Placement) bool {
		return !lookup.Running(p) || p.Failed || busy[state.BaseName(p.Resource)]
	})}
}

// displaced are the resources outside the scope that the change has set in motion. ready are the actions that are about to begin.
func (f *Follower) displaced(s *state.State, ready []policy.Action) (names []string) {
	was := f.before.rest
	if was.state == nil || len(f.scope) == 0 || !onlyOneChange(was.state, s) {
		return nil
	}
	ending := map[string]bool{}
	for _, a := range ready {
		ending[state.BaseName(a.Resource)] = ending[state.BaseName(a.Resource)] || decide.Ends(a.Task)
	}
	for _, op := range s.Pending {
		if decide.Ends(op.Action.Task) {
			ending[state.BaseName(op.Action.Resource)] = true
		}
	}
	var failed map[string]bool // made when it is needed
	for _, p := range was.instances {
		name := state.BaseName(p.Resource)
		if f.concerns(name) || !ending[name] && !f.interrupted(s.Nodes[p.Node], p.Resource) {
			continue
		}
		if failed == nil {
			failed = f.besideFailures(s)
		}
		if !failed[name] {
			names = append(names, name)
		}
	}
	return names
}

// onlyOneChange reports whether nobody else has asked for something between two states, and no node has come or gone.
func onlyOneChange(was, is *state.State) bool {
	for name, n := range is.Nodes {
		if old := was.Nodes[name]; old == nil || old.Phase != n.Phase || old.Incarnation != n.Incarnation || old.Leaving != n.Leaving {
			return false
		}
	}
	if len(was.Audit) == 0 {
		return len(is.Audit) <= 1
	}
	return slices.Contains(is.Audit[max(0, len(is.Audit)-2):], was.Audit[len(was.Audit)-1])
}

// interrupted reports whether an instance was stopped or started on a node since the change.
func (f *Follower) interrupted(n *state.Node, instance string) bool {
	if n == nil {
		return false
	}
	name := instance
	if n.History[name] == nil { // instances that are alike have no number there
		name = state.BaseName(instance)
	}
	if n.History[name] == nil {
		return false
	}
	last, _ := n.History[name].LastRecord(name)
	return last.CallID > int64(f.index) && lookup.ChangesRole(last.Operation)
}

// besideFailures are the resources outside the scope whose monitor has failed since the change, and all that is tied
// to them. Their recovery is no outcome of the change.
func (f *Follower) besideFailures(s *state.State) map[string]bool {
	out := map[string]bool{}
	for _, n := range s.Nodes {
		for name, h := range n.History {
			for id, r := range h.Records {
				monitors := r.IntervalMS > 0 || r.Operation == state.Noticed
				if state.IsLastFailure(id) && monitors && r.CallID > int64(f.before.rest.state.Index) && !f.concerns(name) && !out[state.BaseName(name)] {
					maps.Copy(out, decide.Related(s, name))
				}
			}
		}
	}
	return out
}
