package control

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// A failed start keeps a resource from its node until somebody cleans up. Where that holds for
// every node, the resource runs nowhere, also long after a person has mended its configuration file.
// So it is tried again, with growing pauses, and once after each change of the configuration.
//
// Invariant: a retry interrupts no running resource. A group member that fails on one node
// after another would drag its group along, so if a related resource is running, the retry
// is limited to that node.
const (
	firstTry   = time.Minute // after the last start has failed
	longestTry = 16 * time.Minute
)

// startRecord is how a failed start is kept, see state.Failure.
const startRecord = "start_0"

// tryAgain forgets failed starts of what runs nowhere, when it is time for that.
func (t *turn) tryAgain(d *Decision) {
	runs := map[string]bool{}
	for _, p := range d.Plan.Current {
		if p.Role != policy.RoleStopped {
			runs[state.BaseName(p.Resource)] = true
			if !p.Failed && p.Pending == "" {
				delete(t.c.tries, state.BaseName(p.Resource))
			}
		}
	}
	for _, p := range d.Plan.Placement {
		if p.Role != policy.RoleStopped {
			runs[state.BaseName(p.Resource)] = true // or is about to start
		}
	}
	tried := map[string]bool{}
	for _, p := range d.Plan.Placement {
		name := state.BaseName(p.Resource)
		if tried[name] || runs[name] || p.Disabled || p.Unmanaged || p.Blocked || p.Orphaned {
			continue
		}
		tried[name] = true
		t.tryOne(d, name)
	}
}

// failedStart is one that keeps a resource from a node.
type failedStart struct {
	node string
	at   int64
}

func (t *turn) tryOne(d *Decision, name string) {
	var all []failedStart
	for node, n := range t.c.state.Nodes {
		for key, f := range n.Failures {
			instance, op, _ := strings.Cut(key, "#")
			if n.Phase == state.PhaseMember && op == startRecord && state.BaseName(instance) == name {
				all = append(all, failedStart{node, f.Last})
			}
		}
	}
	if len(all) == 0 {
		return
	}
	last := slices.MaxFunc(all, func(a, b failedStart) int { return cmp.Compare(a.at, b.at) })
	due := time.Unix(last.at, 0).Add(min(firstTry<<min(t.c.tries[name], 10), longestTry))
	if now := t.c.state.Config; now.At/1000 > last.at && t.c.triedIn[name] != now.Version {
		due = t.now // what has changed since may be the cause, also where it is another resource's
	}
	if t.provenSince(name, last.at) && t.c.triedFor[name] != t.lastProof() {
		due = t.now
	}
	if t.now.Before(due) {
		t.wake(due)
		return
	}
	where := t.tiedTo(d, name)
	if where != "" && !slices.ContainsFunc(all, func(f failedStart) bool { return f.node == where }) {
		return // something else keeps it from there
	}
	again := &state.Cleanup{Resource: name, Node: where, Operation: startRecord}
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
func (t *turn) tiedTo(d *Decision, name string) string {
	set := t.c.related.of(t.c.state, name)
	for _, p := range d.Plan.Current {
		if p.Role != policy.RoleStopped && state.BaseName(p.Resource) == p.Resource && t.c.related.of(t.c.state, p.Resource) == set {
			return p.Node
		}
	}
	return ""
}
