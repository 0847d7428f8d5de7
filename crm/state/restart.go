package state

import (
	"cmp"

	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// restart marks a resource's running instances as started with outdated parameters. A
// single plan then stops and starts it and its dependents, and stickiness keeps it on its
// node. After a separate stop, that location would be lost.
func (t *transition) restart(c *Restart) *Refusal {
	r := tree.FindResource(t.s.Config.Policy, c.Resource)
	if r == nil {
		return refuse(NoSuch, "there is no resource %s", c.Resource)
	}
	parts, found, promoted := tree.Descendants(r), false, false
	for _, node := range mapkeys.Sorted(t.s.Nodes) {
		for _, name := range mapkeys.Sorted(t.s.Nodes[node].History) {
			if parts[tree.BaseName(name)] && (c.Node == "" || c.Node == node) {
				last, _ := t.s.Nodes[node].History[name].LastRecord(name)
				promoted = promoted || leavesPromoted(last)
				found = t.restartOne(node, name) || found
			}
		}
	}
	if found {
		if promoted && t.keepPromotedRole(parts) {
			t.touch("config")
		}
		t.audit(AuditRecord{Resource: c.Resource, Node: c.Node}, "restart of %s", c)
	}
	return nil
}

// returnLimit is how long a promoted role is awaited where it was, in seconds.
const returnLimit = 3600

// keepPromotedRole keeps a clone's promoted role on its node across a restart. Agents clear their
// promotion scores when they stop, so another instance could win halfway through. A move to
// the current node prevents that, and ends when all instances have restarted. It applies
// only to clones with one promoted instance, and replaces the move of an earlier restart.
// It reports whether there is such a move now.
func (t *transition) keepPromotedRole(parts map[string]bool) (kept bool) {
	home, promoted := "", ""
	for _, node := range mapkeys.Sorted(t.s.Nodes) {
		for _, name := range mapkeys.Sorted(t.s.Nodes[node].History) {
			last, _ := t.s.Nodes[node].History[name].LastRecord(name)
			if !parts[tree.BaseName(name)] || !leavesPromoted(last) {
				continue
			}
			if home != "" && home != node {
				return false
			}
			home, promoted = node, tree.BaseName(name)
		}
	}
	for i := range t.s.Config.Policy.Resources {
		top := &t.s.Config.Policy.Resources[i]
		if m, moving := t.s.Settings.Moves[top.ID]; home == "" || moving && !m.Returns || top.Kind != policy.Clone || !tree.Descendants(top)[promoted] {
			continue
		}
		t.s.Settings.Moves = clone(t.s.Settings.Moves)
		t.s.Settings.Moves[top.ID] = Move{Resource: top.ID, Node: home, Until: t.c.clusterTime()/1000 + returnLimit, By: t.c.By, At: t.c.clusterTime(), Returns: true}
		kept = true
	}
	return kept
}

// leavesPromoted says whether a resource is promoted after an operation.
func leavesPromoted(last policy.OpRecord) bool {
	return !failed(last) && (last.Operation == policy.TaskPromote || last.Operation == policy.TaskMonitor && (last.RC == 8 || last.RC == 191))
}

func (t *transition) restartOne(node, name string) bool {
	old := t.s.Nodes[node].History[name]
	last, ok := old.LastRecord(name)
	if !ok || old.Last == nil || last.Operation == policy.TaskStop || failed(last) {
		return false
	}
	last.Digest = policy.RestartAsked
	h := *old
	h.Records = clone(old.Records)
	h.Records[last.ID] = last
	t.node(node).History[name] = &h
	t.touch("rsc:" + name)
	return true
}

// restarting says whether a restart of a resource was asked for that has not stopped it yet.
func restarting(n *Node, name string) bool {
	h := n.History[name]
	if h == nil {
		return false
	}
	last, _ := h.LastRecord(name)
	return last.Digest == policy.RestartAsked
}

// keepDigests gives the record of a demotion the digests of the operation before it. The engine compares
// only the last operation with the configuration, and a demotion applies no parameters.
//
// Invariant: a restart that is due, on request or for changed parameters, is still due after a demotion.
func keepDigests(n *Node, op *Operation, rec *policy.OpRecord) {
	name := op.Action.HistoryID
	if op.Action.Task != policy.TaskDemote || n.History[name] == nil {
		return
	}
	switch last, _ := n.History[name].LastRecord(name); {
	case restarting(n, name):
		rec.Digest = policy.RestartAsked
	case op.Remember && last.Digest != "":
		rec.DigestsOf = cmp.Or(last.DigestsOf, last.Operation)
		rec.Digest, rec.RestartDigest, rec.RestartParams = last.Digest, last.RestartDigest, last.RestartParams
	}
}

// repeatedOperation returns the operation whose parameters a probe of a running resource repeats, or "". That operation
// may have parameters of its own, so the engine must compare the probe's digest with the configuration of that operation.
func repeatedOperation(n *Node, a policy.Action) string {
	h := n.History[a.HistoryID]
	if isProbe := a.Task == policy.TaskMonitor && a.IntervalMS == 0; !isProbe || h == nil || h.Last == nil || h.Last.Digest != a.Digest {
		return ""
	}
	switch h.Last.Task {
	case policy.TaskStart, policy.TaskPromote, policy.TaskMigrateFrom:
		return h.Last.Task
	}
	return ""
}

// Restart has a resource stopped and started where it is, with all that it consists of.
type Restart struct {
	Resource string `json:"resource"`
	Node     string `json:"node,omitempty"` // only the instance on this node
}

// String names what restarts: "web", or "web on n2".
func (c *Restart) String() string {
	if c.Node == "" {
		return c.Resource
	}
	return c.Resource + " on " + c.Node
}
