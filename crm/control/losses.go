package control

import (
	"maps"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// The state forgets what a node ran when its fencing is confirmed, so the decision that recovers it sees
// only stopped resources. Every node therefore remembers it for a while: after a takeover, or under a new
// leader, no decision has seen the node as lost. This changes only the reasons of orders.

// lossMemory is how long a fencing counts as the reason for a start or promotion.
const lossMemory = 10 * time.Minute

// losses are the starts and promotions that fencings have made necessary, by task and primitive.
type losses map[deed]loss

type loss struct {
	node, instance string
	at             time.Time // of the fencing
}

// observe takes note of new fencings, and forgets what has been made up for. It may skip states, and
// sees old ones again after a restart of the daemon, so it goes by what they say and not by when they come.
func (l losses) observe(now time.Time, was, is *state.State) {
	for node, n := range is.Nodes {
		old := was.Nodes[node]
		if !n.Fenced || old == nil || old.Fenced {
			continue
		}
		for instance := range old.History {
			one := loss{node, instance, time.UnixMilli(n.Since)}
			if old.MayRun(instance) {
				l[deed{policy.TaskStart, state.BaseName(instance)}] = one
			}
			if old.Promoted(instance) {
				l[deed{policy.TaskPromote, state.BaseName(instance)}] = one
			}
		}
	}
	maps.DeleteFunc(l, func(d deed, one loss) bool {
		for _, n := range is.Nodes {
			if n.Promoted(one.instance) || d.task == policy.TaskStart && n.MayRun(one.instance) {
				return true
			}
		}
		return now.Sub(one.at) > lossMemory
	})
	if len(l) > 0 {
		for _, op := range is.Pending { // a promotion that fails is tried again for other reasons
			delete(l, deed{op.Action.Task, state.BaseName(op.Action.Resource)})
		}
	}
}

// tell puts the fencing first among the reasons of an action that makes up for it. The start of a clone's
// instance does not: each node has its own.
func (l losses) tell(a *policy.Action, now time.Time) {
	name := state.BaseName(a.Resource)
	one, lost := l[deed{a.Task, name}]
	if !lost || now.Sub(one.at) > lossMemory || a.Task == policy.TaskStart && name != a.Resource {
		return
	}
	how := "it ran on "
	if a.Task == policy.TaskPromote {
		how = "it was promoted on "
	}
	others := slices.DeleteFunc(slices.Clone(a.Reasons), func(r policy.Reason) bool { return r.Rule == "node-lost" || r.Rule == "placement" })
	a.Reasons = slices.Insert(others, 0, policy.Reason{Rule: "node-lost", Object: one.node, Text: how + one.node + ", which has been fenced"})
}
