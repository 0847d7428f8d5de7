package sim

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// loseSecret takes the secret of a resource from a node. What runs there goes on running.
func loseSecret(w *world, f Fault, h *host) func() {
	h.lacking = append(h.lacking, f.What)
	return func() {
		i := slices.Index(h.lacking, f.What)
		h.lacking = slices.Delete(h.lacking, i, i+1)
		w.insist("regained "+f.What+h.name, state.Command{Cleanup: &state.Cleanup{Resource: f.What, Node: h.name, Operation: "start_0"}})
	}
}

// failOverAmongUnfit leaves a resource's secret on one node only, and then has the resource stopped by hand.
func failOverAmongUnfit(w *world, f Fault, h *host) func() {
	var undo []func()
	for _, o := range w.nodes() {
		if o != h {
			undo = append(undo, loseSecret(w, f, o))
		}
	}
	w.after(f.For/3, func() { stopByHand(w, f, nil) })
	return func() {
		for _, back := range undo {
			back()
		}
	}
}

// reportFaults tells the log about missing secrets, a full disk and an abandoned fencing. Every other run reports secrets as before log format 9.
func (d *daemon) reportFaults() {
	if d.reporting || !d.joined() || !d.view.Quorum {
		return
	}
	code, format := fault.SecretMissing, d.view.Format
	if d.h.w.opts.mutant.ignoresUnfit {
		code = fault.Balancing
	}
	if d.h.w.opts.Seed%2 == 0 {
		format = min(format, 8)
	}
	var faults fault.List
	for _, rsc := range slices.Compact(slices.Sorted(slices.Values(d.h.lacking))) {
		faults = append(faults, fault.Fault{Code: code, Resource: rsc, Text: "it lacks the secret"})
	}
	if d.h.w.disksFull.After(d.h.w.now) {
		faults, format = append(faults, fault.Fault{Code: fault.NoSpace}), d.view.Format
	} else if d.state.Nodes[d.h.name].DiskIsFull() {
		format = d.view.Format
	}
	if target, until := d.fenceLoop.PendingOff(); target != "" && d.clock().Before(until) {
		faults, format = append(faults, fault.Fault{Code: fault.PendingOff, Object: target}), d.view.Format
	} else if len(d.state.Nodes[d.h.name].Faults().Of(fault.PendingOff)) > 0 {
		format = d.view.Format
	}
	if due := d.state.ReportFaults(d.h.name, faults, format); len(due) > 0 {
		d.reporting, due[0].By = true, d.h.name
		d.propose(due[0], 0, func(reply) { d.reporting = false })
	}
}

// avoidsUnfit checks I16: no start is ordered on a node that has reported that it would fail, while a fit node could
// take the resource. It does not apply if a partner runs there, an operator moves it there, or a node cannot be fenced.
func (t *truth) avoidsUnfit(w *world, s *state.State, op *state.Operation, order *state.Begin) {
	rsc := op.Action.HistoryID
	if op.Action.Task != policy.TaskStart || len(s.Nodes[op.Node].Faults().About(rsc)) == 0 {
		return
	}
	named := lists.Map(partners(rsc), func(part string) string { return nameIn(s.Config.Policy, part) })
	if slices.ContainsFunc(named, s.Nodes[op.Node].MayRun) || s.Settings.Moves[rsc].Node == op.Node || w.opts.Generate && len(s.Settings.Rules)+len(s.Settings.Moves) > 0 || len(s.FenceDoubts) > 0 {
		return
	}
	if slices.ContainsFunc(named, func(part string) bool { return part != rsc && s.Changed["rsc:"+part] > order.Seen }) {
		return // a partner's history has changed between the decision and its entry
	}
	for _, name := range mapkeys.Sorted(s.Nodes) {
		n, set := s.Nodes[name], s.Settings.Nodes[name]
		bars := func(part string) bool {
			return len(n.Faults().About(part)) > 0 || n.HasFailures(part) || n.LastFailed(part)
		}
		open := n.Phase == state.PhaseMember && !n.Leaving && !s.InStandby(name) && !set.Maintenance && n.Unfencing.LastError == ""
		if open && !slices.ContainsFunc(named, bars) && !forbidden(n, rsc) {
			w.violate("I16", "%s is scheduled to start on %s, which cannot run the resource, although %s is a suitable node", rsc, op.Node, name)
		}
	}
}
