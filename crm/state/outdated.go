package state

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/policy"
)

// markOutdated records in [Node.Outdated] that some primitives need a reload or a new start.
func (n *Node) markOutdated(task string, primitives ...string) {
	for _, name := range primitives {
		if n.Outdated[name] != policy.TaskStart {
			n.Outdated = clone(n.Outdated)
			n.Outdated[name] = task
		}
	}
}

func (n *Node) clearOutdated(primitives ...string) {
	n.Outdated = clone(n.Outdated)
	for _, name := range primitives {
		delete(n.Outdated, name)
	}
	if len(n.Outdated) == 0 {
		n.Outdated = nil
	}
}

// refresh asks the controller to reload an instance, or to start it again.
func (t *transition) refresh(n *Node, instance, task string) {
	if task == policy.TaskStart {
		_ = t.restart(&Restart{Resource: tree.BaseName(instance), Node: n.Name}) // the resource may have been removed
		return
	}
	n.History[instance] = new(*n.History[instance])
	n.History[instance].Reload = true
	t.touch("rsc:" + instance)
}

// followOutdated repeats the request for a reload or restart when a probe finds an outdated instance. The first
// request was lost with the history, and a probe counts as a start with the current files and parameters.
func (t *transition) followOutdated(n *Node, op *Operation, rec policy.OpRecord) {
	instance := op.Action.HistoryID
	switch task := n.Outdated[tree.BaseName(instance)]; {
	case task == "" || failed(rec) || rec.IntervalMS > 0:
	case n.History[instance].Last == nil || slices.Contains([]string{policy.TaskStart, policy.TaskReload}, op.Action.Task):
		n.clearOutdated(tree.BaseName(instance))
	case op.Action.Task == policy.TaskMonitor:
		t.refresh(n, instance, task)
	}
}
