package history

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// namedResources is how many resources of a lost node are named; the others are counted.
const namedResources = 10

// ranThere names what a node ran that is lost or has rebooted. Those resources have
// no stop, and what is not started elsewhere would have no line at all.
func ranThere(n *state.Node, turn Turn) []string {
	if n == nil || turn != Lost && turn != Rebooted {
		return nil
	}
	var names []string
	for name, h := range n.History {
		if n.MayRun(name) && h.Class != "stonith" {
			names = append(names, state.BaseName(name))
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// promotedOn returns the sorted primitives that are promoted on a node.
func promotedOn(n *state.Node) (names []string) {
	for instance := range n.History {
		if n.MayRun(instance) && n.Promoted(instance) {
			names = append(names, state.BaseName(instance))
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// withRoles marks the promoted ones among sorted names.
func withRoles(names, promoted []string) []string {
	out := slices.Clone(names)
	for _, name := range promoted {
		if i, ran := slices.BinarySearch(names, name); ran {
			out[i] += " (promoted)"
		}
	}
	return out
}

// brokenOff tells of the starts, stops and changes of role that a restarted daemon will never answer.
func brokenOff(before, after *state.State) (out []Event) {
	nodes := restarted(before, after)
	if len(nodes) == 0 {
		return nil
	}
	for _, op := range before.Pending {
		if a := op.Action; slices.Contains(nodes, op.Node) && state.Changes(a.Task) {
			out = append(out, Event{
				Kind: Resource, By: op.Node, Node: op.Node, Resource: a.HistoryID, Task: a.Task, Failed: true, Ordered: lookup.Time(op.At),
				What: fmt.Sprintf("%s of %s on %s has no result: the node's daemon exited during the operation", a.Task, a.HistoryID, op.Node),
			})
		}
	}
	slices.SortFunc(out, func(a, b Event) int { return strings.Compare(a.What, b.What) }) // the same on all nodes
	return out
}

// foundRunning tells of what a probe finds running where nothing was known of it, as after a start that
// has no result. No start follows, so the end of its outage would have no line.
func foundRunning(before, after *state.State) (out []Event) {
	for id, op := range before.Pending {
		if op.Action.Task != policy.TaskMonitor || op.Action.IntervalMS != 0 || after.Pending[id] != nil {
			continue
		}
		name, was, is := op.Action.HistoryID, before.Nodes[op.Node], after.Nodes[op.Node]
		if was != nil && is != nil && was.History[name] == nil && is.History[name] != nil && is.History[name].Last != nil {
			out = append(out, Event{Kind: Resource, By: op.Node, Node: op.Node, Resource: name, Task: policy.TaskStart, What: "found " + name + " running on " + op.Node})
		}
	}
	slices.SortFunc(out, func(a, b Event) int { return strings.Compare(a.What, b.What) }) // the same on all nodes
	return out
}

// failedNotifications tells of those that fail or time out. They leave no record and count as no failure,
// but their clone waits for them. An agent that has no such action holds nothing up.
func failedNotifications(before, after *state.State, cmd *state.Command) (out []Event) {
	var results []state.Result
	if cmd.Result != nil {
		results = append(results, *cmd.Result)
	}
	if cmd.Results != nil {
		results = *cmd.Results
	}
	for _, r := range results {
		op := before.Pending[r.Op]
		harmless := r.Record.Status == policy.OpDone && (r.Record.RC == 0 || agents.Code(r.Record.RC) == agents.ErrUnsupported)
		if op == nil || op.Action.Task != policy.TaskNotify || after.Pending[r.Op] != nil || r.Void || harmless {
			continue
		}
		out = append(out, Event{
			Kind: Resource, By: r.Node, Node: r.Node, Resource: r.Resource, Task: policy.TaskNotify, Failed: true, Ordered: lookup.Time(op.At),
			What: fmt.Sprintf("notification of %s on %s (%s) failed: %s", r.Resource, r.Node, op.Action.Detail, resultText(r.Record)),
		})
	}
	return out
}
