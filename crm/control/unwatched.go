package control

import (
	"maps"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// While the cluster leaves a resource alone, a person may stop it on one node and start it on
// another. The cluster can come into charge again without any command: the node in maintenance
// reboots, is fenced or removed, or a rule expires. A person may also start a second copy at any
// time, which its node then reports.
//
// Invariants:
//
//   - A resource that was left alone is not started or promoted, nor is anything related to it,
//     until each member has answered a probe that was ordered after the cluster took charge again.
//     The log keeps the names ([state.State.Unwatched]), so a new leader does the same. The one
//     exception is a maintenance that an operator's command ends: there the API has just probed,
//     unless the operator said that nothing was moved.
//   - A resource of which a node reports a copy is not started until that node has answered a probe
//     that was ordered when the start was due.
//   - A node is probed for both kinds before it leaves, and if it is lost their starts wait for its
//     fencing.

// distrust holds, for each kind of doubt, the log index up to which this leader does not trust the history.
type distrust struct {
	released map[string]uint64 // by unwatched primitive that is managed again: on all nodes
	strays   map[string]uint64 // by primitive that is about to start: on nodes that report a copy
	leaving  map[string]uint64 // by leaving node: for both kinds, where they count as stopped

	state   *state.State    // of the previous turn
	alone   map[string]bool // what was left alone then
	vouched map[string]bool // unwatched primitives that an operator has handed back
}

// search is the probing that these invariants ask for in one turn.
type search struct {
	probes []policy.Action // to be ordered
	sets   map[string]bool // of related resources, which wait for answers
	open   map[string]bool // primitives without all answers
	nodes  map[string]bool // that owe an answer
}

// holds reports whether an action must wait for the search. Stops and monitors wait too: with
// half of the answers, a resource that was moved seems to be active twice, or to have failed.
func (s *search) holds(a policy.Action, set string) bool { return s.sets[set] && !decide.IsProbe(a) }

// searchMoved finds the probes that are due, and keeps the log's list of unwatched resources.
func (t *turn) searchMoved(d *decide.Decision) *search {
	s, old := t.c.state, t.c.distrust
	next := distrust{state: s, alone: leftAlone(s, d.Plan), vouched: map[string]bool{}}
	var released, leaving []string
	byOperator := len(s.Unwatched) > 0 && onlySettingsChanged(old.state, s)
	for name := range s.Unwatched {
		switch {
		case next.alone[name]:
		case old.vouched[name], old.alone[name] && byOperator:
			next.vouched[name] = true
		default:
			released = append(released, name)
		}
	}
	strays := map[string]map[string]string{}
	for name, n := range s.Nodes {
		if found := n.Strays(); len(found) > 0 {
			strays[name] = found
		}
		if n.Leaving && n.Phase == state.PhaseMember {
			leaving = append(leaving, name)
		}
	}
	next.released = firstSeen(old.released, released, s.Index)
	next.strays = firstSeen(old.strays, t.straysAboutToStart(d, strays), s.Index)
	next.leaving = firstSeen(old.leaving, leaving, s.Index)
	t.c.distrust = next
	found := t.search(strays)
	t.listUnwatched(found)
	return found
}

// onlySettingsChanged reports whether an operator has changed something that can end a maintenance,
// while no node came, went or was lost.
func onlySettingsChanged(was, is *state.State) bool {
	if was == nil || len(was.Nodes) != len(is.Nodes) {
		return false
	}
	changed := was.Changed["config"] != is.Changed["config"]
	for name, n := range is.Nodes {
		old := was.Nodes[name]
		if old == nil || old.Phase != n.Phase || old.Joined != n.Joined || len(old.Kept) != len(n.Kept) || n.Phase == state.PhaseLost {
			return false
		}
		changed = changed || was.Settings.Nodes[name].Maintenance != is.Settings.Nodes[name].Maintenance ||
			old.Attributes["maintenance"] != n.Attributes["maintenance"] || old.Lasting["maintenance"] != n.Lasting["maintenance"]
	}
	return changed
}

// firstSeen gives each name the index that it had before, or else the present one.
func firstSeen(before map[string]uint64, names []string, index uint64) map[string]uint64 {
	out := make(map[string]uint64, len(names))
	for _, name := range names {
		if out[name] = before[name]; out[name] == 0 {
			out[name] = index
		}
	}
	return out
}

// leftAlone returns the primitives that are unmanaged or in maintenance on some node, or that a
// node left running. One that a failure blocks is not among them: nobody is invited to move it.
func leftAlone(s *state.State, plan *policy.Plan) map[string]bool {
	out := map[string]bool{}
	for _, p := range plan.Current {
		if name := state.BaseName(p.Resource); p.Unmanaged && (!p.Blocked || s.Unwatched[name]) {
			out[name] = true
		}
	}
	for _, n := range s.Nodes {
		for _, k := range n.Kept {
			out[state.BaseName(k.Resource)] = true
		}
	}
	return out
}

// straysAboutToStart returns the primitives with a reported copy that the plan starts, once the
// first start of their set has been ready. An earlier probe would find them active twice, and have both
// copies stopped.
func (t *turn) straysAboutToStart(d *decide.Decision, strays map[string]map[string]string) []string {
	if len(strays) == 0 {
		return nil
	}
	s, due := t.c.state, map[string]bool{}
	for _, a := range d.Ready {
		if a.Kind == policy.ResourceAction && decide.Begins(a.Task) {
			due[t.c.related.Of(s, a.Resource)] = true
		}
	}
	var out []string
	for _, a := range d.Plan.Actions {
		if a.Kind != policy.ResourceAction || !decide.Begins(a.Task) || !due[t.c.related.Of(s, a.Resource)] && t.c.distrust.strays[a.Resource] == 0 {
			continue
		}
		for _, found := range strays {
			if _, ok := found[a.Resource]; ok {
				out = append(out, a.Resource)
			}
		}
	}
	return out
}

// doubts reports whether what is known of an instance on a node is too old. strays are the copies
// that this node reports.
func (x distrust) doubts(s *state.State, n *state.Node, instance string, strays map[string]string) bool {
	name := state.BaseName(instance)
	index := x.released[name]
	_, reported := strays[name]
	if reported {
		index = max(index, x.strays[name])
	}
	if (reported || s.Unwatched[name]) && !n.MayRun(instance) {
		index = max(index, x.leaving[n.Name])
	}
	return index > 0 && n.NeedsProbe(instance, index)
}

// search returns the probes for all that is doubted. Where the configuration forbids probes, there
// is none, and nothing waits.
func (t *turn) search(strays map[string]map[string]string) *search {
	s, x := t.c.state, t.c.distrust
	out := &search{sets: map[string]bool{}, open: map[string]bool{}, nodes: map[string]bool{}}
	for _, op := range s.Pending { // the API probes before it ends a maintenance, and the answers come one by one
		if n := s.Nodes[op.Node]; decide.IsProbe(op.Action) && s.Unwatched[state.BaseName(op.Action.HistoryID)] && n != nil && n.Phase == state.PhaseMember {
			out.sets[t.c.related.Of(s, op.Action.Resource)] = true
		}
	}
	if len(x.released)+len(x.strays) == 0 && (len(x.leaving) == 0 || len(s.Unwatched)+len(strays) == 0) {
		return out
	}
	doubted := func(instance, node string) bool {
		return s.Nodes[node] != nil && x.doubts(s, s.Nodes[node], instance, strays[node])
	}
	owes := func(instance, node string) {
		name := state.BaseName(instance)
		out.open[name], out.nodes[node] = true, true
		if x.released[name]+x.strays[name] > 0 {
			out.sets[t.c.related.Of(s, name)] = true
		}
	}
	flight := t.inFlight()
	for _, op := range s.Pending {
		if doubted(op.Action.HistoryID, op.Node) {
			owes(op.Action.HistoryID, op.Node)
		}
	}
	probes, err := probesFor(s, t.now, t.c.cfg.Self, func(instance, node string) bool {
		return doubted(instance, node) && !flight.here[node][instance]
	})
	if err != nil { // the decision has just been made on the same configuration
		t.note("cannot schedule probes: %v", err)
		for name := range x.released {
			owes(name, "")
		}
	}
	for _, a := range probes {
		a.Reasons = []policy.Reason{{Rule: "by-hand", Object: a.Resource, Text: "the resource may have been started or stopped manually"}}
		out.probes = append(out.probes, a)
		owes(decide.HistoryName(a), a.Node)
	}
	return out
}

// listUnwatched adds to the log's list what is left alone, and removes what has been probed since.
// Nothing is removed while a node is lost, because that node has not answered.
func (t *turn) listUnwatched(found *search) {
	s, change := t.c.state, &state.SetUnwatched{}
	for name := range t.c.distrust.alone {
		if s.Unwatched[name] {
			continue
		}
		if r := state.FindResource(s.Config.Policy, name); r == nil || r.Class != "stonith" {
			change.Add = append(change.Add, name)
		}
	}
	lost := slices.ContainsFunc(slices.Collect(maps.Values(s.Nodes)), func(n *state.Node) bool { return n.Phase == state.PhaseLost })
	for name := range s.Unwatched {
		if !t.c.distrust.alone[name] && !lost && !found.open[name] {
			change.Remove = append(change.Remove, name)
		}
	}
	slices.Sort(change.Add)
	slices.Sort(change.Remove)
	if cmd := (state.Command{SetUnwatched: change}); len(change.Add)+len(change.Remove) > 0 && cmd.TooNew(t.c.format) == nil {
		t.propose("unwatched", cmd)
	}
}
