package control

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// A failed start keeps a resource from its node until somebody cleans up. Where that holds for
// every node, the resource runs nowhere, also long after a person has mended its configuration file.
// So it is tried again, with growing pauses, and once after each change of the configuration.
//
// Invariant: a retry interrupts no running resource. A group member that fails on one node
// after another would drag its group along, so if a related resource is running, the retry
// is limited to that node. The exception is a node whose failure is from before the resource last
// ran: it has not had its turn in this outage. That may be the failure of another member of its group.
// A resource that is kept apart from a running one is tried on one of the other nodes at a time.
const (
	firstTry   = time.Minute // after the last start has failed
	longestTry = 16 * time.Minute
)

// startRecord is how a failed start is kept, see state.Failure.
const startRecord = "start_0"

// tryAgain forgets failed starts of what runs nowhere, when it is time for that.
func (t *turn) tryAgain(d *Decision) {
	barred := barringStarts(t.c.state)
	maps.DeleteFunc(t.c.ranDespite, func(name string, _ []failedStart) bool { return barred[name] == nil })
	for _, p := range d.Plan.Current {
		if p.Role != policy.RoleStopped && !p.Failed && p.Pending == "" {
			delete(t.c.tries, state.BaseName(p.Resource))
			if name := state.BaseName(p.Resource); barred[name] != nil {
				t.c.ranDespite[name] = barred[name]
			}
		}
	}
	waiting := awaitingRetry(d.Plan, t.c.state)
	for _, name := range mapkeys.Sorted(waiting) {
		t.tryOne(d, name, waiting[name], barred[name])
	}
}

// failedStart is one that keeps a resource from a node.
type failedStart struct {
	node, instance string
	at             int64 // by that node's clock
}

// failedStarts are those on members, by resource.
func failedStarts(s *state.State) map[string][]failedStart {
	out := map[string][]failedStart{}
	for _, node := range mapkeys.Sorted(s.Nodes) {
		n := s.Nodes[node]
		for key, f := range n.Failures {
			if instance, op, _ := strings.Cut(key, "#"); n.Phase == state.PhaseMember && op == startRecord {
				name := state.BaseName(instance)
				out[name] = append(out[name], failedStart{node, instance, f.Last})
			}
		}
	}
	return out
}

// barringStarts are the failed starts that keep each resource from a node: its own, and those of the
// members before it in its group.
func barringStarts(s *state.State) map[string][]failedStart {
	out := failedStarts(s)
	if len(out) == 0 {
		return out
	}
	state.EachResource(s.InForce(), func(r *policy.Resource) {
		for i := 1; r.Kind == policy.Group && i < len(r.Children); i++ {
			name := r.Children[i].ID
			if all := slices.Concat(out[name], out[r.Children[i-1].ID]); len(all) > 0 {
				out[name] = all
			}
		}
	})
	return out
}

// RuleRetried is the rule of the reason that says that a blocked start is tried again.
const RuleRetried = "retried"

// tellRetried adds to the blocked starts that nobody has to clean them up.
func tellRetried(plan *policy.Plan, s *state.State) {
	if len(plan.Blocked) == 0 {
		return
	}
	retried, related := awaitingRetry(plan, s), &relations{positive: true}
	for i := range plan.Blocked {
		if b := &plan.Blocked[i]; b.Task == policy.TaskStart && retried[state.BaseName(b.Resource)] != nil {
			text := fmt.Sprintf("a failed start is also tried again by itself, after %d to %d minutes and after each change of the configuration", firstTry/time.Minute, longestTry/time.Minute)
			if node := tiedTo(plan, s, related, b.Resource); node != "" {
				text += fmt.Sprintf(" (once each node has had its turn, only on %s, where a related resource runs)", node)
			}
			b.Reasons = append(slices.Clip(b.Reasons), policy.Reason{Rule: RuleRetried, Object: b.Resource, Text: text})
		}
	}
}

// awaitingRetry are the failed starts of what should run, runs nowhere, and is not about to start.
func awaitingRetry(plan *policy.Plan, s *state.State) map[string][]failedStart {
	failed := retriedAfter(plan, s)
	if len(failed) == 0 {
		return nil
	}
	for _, p := range plan.Current {
		if p.Role != policy.RoleStopped {
			delete(failed, state.BaseName(p.Resource))
		}
	}
	return failed
}

// RetriedOn are the nodes where a failed start is tried again once a plan has left its resource
// stopped, by resource.
func RetriedOn(plan *policy.Plan, s *state.State) map[string][]string {
	out := map[string][]string{}
	for name, starts := range retriedAfter(plan, s) {
		for _, f := range starts {
			out[name] = append(out[name], f.node)
		}
		slices.Sort(out[name])
	}
	return out
}

// retriedAfter are the failed starts of what should run, and runs nowhere after a plan.
func retriedAfter(plan *policy.Plan, s *state.State) map[string][]failedStart {
	failed := failedStarts(s)
	if len(failed) == 0 {
		return nil
	}
	for _, p := range plan.Placement {
		if p.Role != policy.RoleStopped {
			delete(failed, state.BaseName(p.Resource))
		}
	}
	out := map[string][]failedStart{}
	for _, p := range plan.Placement {
		if name := state.BaseName(p.Resource); failed[name] != nil && !p.Disabled && !p.Unmanaged && !p.Blocked && !p.Orphaned {
			out[name] = failed[name]
		}
	}
	return out
}

func (t *turn) tryOne(d *Decision, name string, all, barring []failedStart) {
	last := slices.MaxFunc(all, func(a, b failedStart) int { return cmp.Compare(a.at, b.at) })
	// The clock of the failed node may be wrong, so the pause counts from when this node saw the failure.
	var seen time.Time
	for _, f := range all {
		if at := t.c.pauses[f.node+" "+f.instance].at; at.After(seen) {
			seen = at
		}
	}
	due := seen.Add(min(firstTry<<min(t.c.tries[name], 10), longestTry))
	if t.c.configuredAt.After(seen) && t.c.triedIn[name] != t.c.state.Config.Version {
		due = t.now // what has changed since may be the cause, also where it is another resource's
	}
	if t.provenSince(name, last.at) && t.c.triedFor[name] != t.lastProof() {
		due = t.now
	}
	isOld := func(f failedStart) bool { return slices.Contains(t.c.ranDespite[name], f) }
	if !slices.ContainsFunc(all, func(f failedStart) bool { return !isOld(f) }) {
		due = t.now // no start has failed in this outage
	}
	if t.now.Before(due) {
		t.wake(due)
		return
	}
	again := &state.Cleanup{Resource: name, Node: tiedTo(d.Plan, t.c.state, &t.c.positive, name), Operation: startRecord}
	old := slices.IndexFunc(barring, isOld)
	switch {
	case again.Node == "":
		if taken := takenFrom(d.Plan, t.c.state, &t.c.positive, name); len(taken) > 0 {
			next := slices.MinFunc(all, func(a, b failedStart) int {
				return cmp.Or(cmp.Compare(taken[a.node], taken[b.node]), cmp.Compare(a.at, b.at))
			})
			if again.Node = next.node; taken[next.node] == neverShared {
				return
			}
		}
	case old >= 0:
		again.Resource, again.Node = state.BaseName(barring[old].instance), barring[old].node
	case !slices.ContainsFunc(all, func(f failedStart) bool { return f.node == again.Node }):
		return // something else keeps it from there
	}
	if t.propose(fmt.Sprintf("try %s again after %d", name, last.at), state.Command{Cleanup: again}) {
		t.c.tries[name]++
		t.c.triedIn[name], t.c.triedFor[name] = t.c.state.Config.Version, t.lastProof()
		t.note("%s is tried again: no node could start it", name)
	}
}

// provenSince says whether a resource is a fence device, and a node was fenced or could have been
// after a time in seconds. Its fault may be mended then, and services wait for it.
func (t *turn) provenSince(name string, at int64) bool {
	r := state.FindResource(t.c.state.Config.Policy, name)
	return r != nil && r.Class == "stonith" && t.lastProof()/1000 >= at
}

// lastProof is when a fencing or a fence test has succeeded last, in milliseconds.
func (t *turn) lastProof() (at int64) {
	for _, n := range t.c.state.Nodes {
		at = max(at, n.Proven.At)
	}
	return at
}

// tiedTo is the node where something runs that a resource is tied to, or "". What runs on several
// nodes has no need to move.
func tiedTo(plan *policy.Plan, s *state.State, related *relations, name string) string {
	set := related.of(s, name)
	for _, p := range plan.Current {
		if p.Role != policy.RoleStopped && state.BaseName(p.Resource) == p.Resource && related.of(s, p.Resource) == set {
			return p.Node
		}
	}
	return ""
}

// How firmly a node is taken by what a resource is kept apart from.
const (
	betterNotShared = 1 + iota
	neverShared
)

// takenFrom are the nodes where something runs that is kept apart from a resource, or from what it is tied to.
func takenFrom(plan *policy.Plan, s *state.State, related *relations, name string) map[string]int {
	set, firmness := related.of(s, name), map[string]int{}
	for _, tie := range state.Ties(s.InForce()) {
		if other := related.of(s, tie.With); tie.Apart && related.of(s, tie.Resource) == set {
			if firmness[other] = max(firmness[other], betterNotShared); tie.Mandatory {
				firmness[other] = neverShared
			}
		}
	}
	taken := map[string]int{}
	for _, p := range plan.Current {
		if f := firmness[related.of(s, p.Resource)]; f > 0 && p.Role != policy.RoleStopped {
			taken[p.Node] = max(taken[p.Node], f)
		}
	}
	return taken
}
