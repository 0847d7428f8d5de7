package state

import (
	"cmp"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/state/internal/tree"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// cleanup resets failure counts and failed results. What is active stays known
// to be active: the status never shows a running resource as stopped.
func (t *transition) cleanup(c *Cleanup) *Refusal {
	if c.Resource != "" && !t.anyHistory(c.Resource) && tree.FindResource(t.s.Config.Policy, c.Resource) == nil {
		return refuse(NoSuch, "there is no resource %s", c.Resource)
	}
	if c.Node != "" && !t.knownNode(c.Node) {
		return refuse(NoSuch, "there is no node %s", c.Node)
	}
	members := tree.Descendants(tree.FindResource(t.s.Config.Policy, c.Resource))
	meant := func(rsc string) bool { return c.Resource == "" || rsc == c.Resource || members[tree.BaseName(rsc)] }
	did := false
	for _, name := range mapkeys.Sorted(t.s.Nodes) {
		if c.Node != "" && name != c.Node {
			continue
		}
		if c.Look {
			t.forgetFlaps(name, meant)
		}
		for _, rsc := range mapkeys.Sorted(t.s.Nodes[name].History) {
			if meant(rsc) {
				did = t.cleanOne(name, rsc, c) || did
			}
		}
	}
	if !did && t.c.Term != 0 {
		return refuse(Stale, "cleanup of %s on %s: there is nothing to clean up", c.Resource, c.Node) // a controller must not go on asking
	}
	t.forgetCauses(c.Resource)
	t.audit(AuditRecord{Node: c.Node, Resource: c.Resource}, "cleanup of %s on %s", cmp.Or(c.Resource, "all resources"), cmp.Or(c.Node, "all nodes"))
	return nil
}

func (t *transition) anyHistory(rsc string) bool {
	for _, n := range t.s.Nodes {
		if n.History[rsc] != nil {
			return true
		}
	}
	return false
}

func (t *transition) cleanOne(node, rsc string, c *Cleanup) bool {
	n := t.node(node)
	if c.Look && (c.Operation == "" || c.Operation == policy.TaskNotify+"_0") { // an operator's cleanup, not an expiry
		n.resolveNotifications(rsc, "")
	}
	if c.Regained {
		t.countFlap(n, rsc, c.Operation)
	}
	if c.Forget || anyFailed(n.History[rsc]) {
		t.reprobeTargets(node, rsc)
	}
	// A lost node cannot be probed again. Without the record of a stop there, no start elsewhere is safe.
	keeps := c.Look && n.Phase == PhaseLost && n.History[rsc].stoppedForCertain(rsc)
	if c.Forget && !keeps && !(c.Look && n.History[rsc].Last != nil) {
		t.dropHistory(n, rsc)
		return true
	}
	if !t.dropFailures(n, rsc, c.Operation) && !anyFailed(n.History[rsc]) && !c.Forget {
		return false
	}
	h := *n.History[rsc]
	h.Records = map[string]policy.OpRecord{}
	noticed := false
	for id, r := range n.History[rsc].Records {
		if !failed(r) || c.Operation != "" && c.Operation != opKey(r) {
			h.Records[id] = r
		} else if r.Operation == Noticed && !(c.Look && IsLastFailure(id)) { // a last failure alone was recovered from
			noticed = true
		}
	}
	if _, kept := h.Records[lastFailureID(rsc)]; !kept {
		h.reloadAgain(rsc, n.History[rsc].Records[lastFailureID(rsc)])
	}
	h.Look = c.Look && h.Last != nil
	switch {
	case keeps && !h.stoppedForCertain(rsc): // the failed probe is all that says so
	case !keeps && (len(h.Records) == 0 || noticed || c.Look && !h.Look):
		// Drop the history so that the resource is probed. It held only failures, or a watch's
		// report that will not be repeated, or a probe of a stopped resource was requested.
		delete(n.History, rsc)
	default:
		n.History[rsc] = &h
	}
	t.touch("rsc:" + rsc)
	return true
}

func anyFailed(h *ResourceHistory) bool {
	for _, r := range h.Records {
		if failed(r) {
			return true
		}
	}
	return false
}

func opKey(r policy.OpRecord) string {
	_, op, _ := strings.Cut(r.Key, "_"+r.Operation)
	return r.Operation + op
}

// Cleanup resets failure counts and failed results; the rest of the history
// stays. Empty fields mean all.
type Cleanup struct {
	Resource  string `json:"resource,omitempty"`
	Node      string `json:"node,omitempty"`
	Operation string `json:"operation,omitempty"` // "monitor_10000"
	Forget    bool   `json:"forget,omitempty"`    // drop the whole history, so that it is probed again
	Look      bool   `json:"look,omitempty"`      // look again at what had failed; with Forget, at everything: what runs stays known until then
	Regained  bool   `json:"regained,omitempty"`  // the node has again what the operation failed for; see [Flap]
}
