package sim

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/executor"
	"github.com/holdfast-ha/holdfast/crm/fencejob"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/times"
	"github.com/holdfast-ha/holdfast/policy"
)

// concern records that a resource is being changed or is failing, so that it and its partners
// may be stopped for a while.
func (w *world) concern(rsc string, during time.Duration) {
	for _, p := range partners(rsc) {
		w.truth.concerned[p] = times.Later(w.truth.concerned[p], w.now.Add(during+w.grace()))
	}
}

// concernDevice records a change of the fence device. With disk fencing, every service has to
// stop until its node is unfenced again.
func (w *world) concernDevice(during time.Duration) {
	for _, rsc := range single {
		if w.opts.Disks {
			w.concern(rsc, during)
		}
	}
}

// empties records that an operator wants a node to run nothing for a while.
func (w *world) empties(h *host, during time.Duration) {
	h.emptied = times.Later(h.emptied, w.now.Add(during+w.grace()))
}

// interrupts checks I10: a healthy service is stopped only because of its own change or
// failure, or because of its node.
func (t *truth) interrupts(w *world, op *state.Operation) {
	rsc := op.Action.HistoryID
	if op.Action.Task != policy.TaskStop || !slices.Contains(single, rsc) {
		return
	}
	h := w.host(op.Node)
	if !h.up || h.agent.State(rsc) != fake.Started {
		return
	}
	if w.now.After(times.Later(t.concerned[rsc], times.Later(h.blamed, h.emptied))) && !forbidden(t.state.Nodes[op.Node], rsc) {
		w.violate("I10", "%s is healthy on %s, but is stopped anyway: %v", rsc, h.name, op.Action.Reasons)
	}
}

var hardErrors = []agents.Code{agents.ErrArgs, agents.ErrUnsupported, agents.ErrPermission, agents.ErrInstalled}

// forbidden says whether a service may not stay on a node because part of it has failed
// there, and nobody has cleaned that up.
func forbidden(n *state.Node, rsc string) bool {
	for key, f := range n.Failures {
		failed, _, _ := strings.Cut(key, "#")
		if f.Count >= 1_000_000 && slices.Contains(partners(rsc), failed) { // policy's INFINITY
			return true
		}
	}
	return slices.ContainsFunc(partners(rsc), func(part string) bool { // these answers ban the node without such a count
		h := n.History[part]
		return h != nil && slices.Contains(hardErrors, agents.Code(h.Records[part+"_last_failure_0"].RC))
	})
}

// checkFenceOrder checks I11: a member is fenced only for a resource that ran there in this boot; and
// I12: a failing resource costs one machine until an operator cleans up. before is the state on
// which the order was decided.
func (t *truth) checkFenceOrder(w *world, before *state.State, f *state.FenceBegin) {
	n := before.Nodes[f.Target]
	if f.Requested != "" || n.Phase != state.PhaseMember || before.Fencing[f.Target] != nil || w.fencedForTicket(before, f) {
		return
	}
	h, this := w.host(f.Target), bootOf{f.Target, n.Boot}
	ran, first := false, bootOf{}
	failed := slices.Clone(f.Causes) // a person may have cleaned them up meanwhile
	for _, rsc := range mapkeys.Sorted(n.History) {
		if n.History[rsc].Records[rsc+"_last_failure_0"].Operation == policy.TaskStop && !slices.Contains(failed, rsc) {
			failed = append(failed, rsc)
		}
	}
	for _, rsc := range failed {
		if h.ran[rsc] != n.Boot {
			continue
		}
		if before, known := t.fencedFor[rsc]; known && before != this {
			first = before
			continue
		}
		ran, t.fencedFor[rsc] = true, this
		if h.unstopped[rsc] == h.boot { // the fencing may have been held back for any time
			h.blamed = times.Later(h.blamed, w.now.Add(w.grace()))
		}
	}
	switch {
	case !ran && first != bootOf{}:
		w.violate("I12", "%s is fenced, although %s was already fenced for the same reason: %s", f.Target, first.node, f.Reason)
	case !ran:
		w.violate("I11", "%s was fenced because of a resource that never ran on that node during boot %d: %s", f.Target, n.Boot, f.Reason)
	}
}

// bootOf is one boot of a node.
type bootOf struct {
	node string
	boot uint64
}

// ended records the true outcome of an operation. heard is false if the daemon that began it
// has ended; the cluster then can not know that a start was refused.
func (h *host) ended(name string, a policy.Action, was fake.State, res agents.Result, heard bool) {
	rsc := thing(name)
	is := h.agent.State(rsc)
	h.w.checkDependencies(h)
	if is != fake.Stopped || a.Task == policy.TaskStart && !(heard && executor.Refused(res)) { // nobody can tell how far a start got that failed
		h.ran[name] = h.boot
	}
	if a.Task == policy.TaskMonitor && is == fake.Stopped && (res.Code.Healthy() == agents.OK || res.Code.Healthy() == agents.RunningMaster) {
		h.ran[name] = h.boot // its agent says so, and nobody knows better
		h.w.concern(rsc, 0)
	}
	ok := res.Status == agents.Done && res.Code == agents.OK
	nothing := is == fake.Stopped && was == fake.Stopped && (res.Code == agents.NotRunning || executor.Refused(res))
	if !ok && !nothing {
		h.w.concern(rsc, 0)
	}
	if a.Task == policy.TaskStop && !ok && h.ran[name] == h.boot && res.Reason != fake.Refused {
		h.blamed = times.Later(h.blamed, h.w.now.Add(h.w.grace())) // it may run on, so the node has to go
		h.unstopped[name] = h.boot
	} else if a.Task == policy.TaskStop {
		delete(h.unstopped, name)
	}
	// A fenced boot stops everything, even below a failed stop: it can not write any more.
	if lost := h.collapse(); lost != "" && !h.fenced() && a.Task == policy.TaskStop && is == fake.Stopped && was == fake.Started {
		h.w.violate("I13", "%s is stopped on %s while %s depends on it", rsc, h.name, lost)
	}
}

// protected reports whether a fence device works, judged by the agent's true answers to the
// operations that the log has recorded. A device that has worked as it is configured now needs no node.
func (t *truth) protected(c *state.Command, before, s *state.State) bool {
	for _, r := range resultsIn(c) {
		if r.Resource != "power" {
			continue
		}
		t.devices[r.Node] = t.works[r.Op] || r.Op == "" && r.Record.RC == 0
		if op := before.Pending[r.Op]; t.works[r.Op] && op != nil {
			t.proven = op.Action.Params
		} else if op != nil && op.Action.Task == policy.TaskStart && !r.Void {
			t.proven = nil
		}
	}
	if all := fencejob.Devices(s.Config.Policy); len(all) > 0 && t.proven != nil && maps.Equal(all[0].Params, t.proven) && s.Settings.Resources["power"].TargetRole == "" {
		return true
	}
	for name, works := range t.devices {
		if n := s.Nodes[name]; works && n != nil && n.History["power"] != nil {
			return true
		}
	}
	return false
}

// begins checks I14: no start is ordered while no fence device works; and I15: nothing is
// started or stopped in maintenance. Both apply from the entry at which the controller could
// know.
func (t *truth) begins(w *world, b *state.Begin, out state.Outcome) {
	for _, id := range out.Ops {
		op := t.state.Pending[id]
		task, rsc := op.Action.Task, op.Action.HistoryID
		switch {
		case !slices.Contains(single, rsc) || task != policy.TaskStart && task != policy.TaskStop:
		case t.maintenance > 0 && b.Seen >= t.maintenance:
			w.violate("I15", "%s of %s was requested on %s, although maintenance mode has been on since log entry %d", task, rsc, op.Node, t.maintenance)
		case task == policy.TaskStart && t.exposed > 0 && b.Seen >= t.exposed:
			w.violate("I14", "%s is scheduled to start on %s, although no fence device has worked since log entry %d", rsc, op.Node, t.exposed)
		}
	}
}
