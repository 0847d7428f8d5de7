package roller

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/change/inquiry"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roll"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// nextOfServices returns the next step of a rollout or a rolling restart.
//
// Invariants:
//
//   - One node changes at a time, and the next turn begins only after its services are healthy.
//   - A failure on that node, or on one that has had its turn, stops the roll. A failure elsewhere only delays it.
func (l *look) nextOfServices() state.StepRoll {
	t := l.r.Active()
	if t != nil {
		switch n := l.st.Nodes[t.Node]; {
		case n != nil && n.Phase == state.PhaseMember && (!n.Leaving || t.Failed != "") && (!t.Tried || n.Boot == t.Boot):
		case !t.Tried || t.Step == roll.Returning:
			return advance(roll.Skipped, t.Node)
		case t.Failed != "" && l.st.Fencing[t.Node] != nil: // a service there may still be reading the files
			return l.waitUpTo(Limit, t.Node+" is being fenced")
		default: // the change may be the cause
			return fail(t.Node + " left the cluster while it was being updated")
		}
	}
	if why := l.whyUndecided(); why != "" {
		return l.waitUpTo(Limit, why)
	}
	if why := l.whyEarlierTurnFailed(); why != "" && (t == nil || t.Step != roll.Returning && t.Failed == "") {
		return fail(why)
	}
	switch {
	case t == nil:
		return l.beginService()
	case t.Failed != "":
		return l.restore(t)
	case t.Step == roll.Draining:
		return l.divert(t)
	case t.Step == roll.Returning:
		return l.healthyThen(cmp.Or(l.whyFilesBehind(t.Node), l.whyNotInRotation(t)), roll.Done, t)
	}
	return l.verify(t)
}

// waitUpTo waits for a reason, and stops the roll when the current step has taken too long.
func (l *look) waitUpTo(limit time.Duration, why string) state.StepRoll {
	if l.Now.Sub(l.since) > limit {
		return state.StepRoll{Stop: fmt.Sprintf("timeout after %v: %s", limit, why), TimedOut: true}
	}
	return state.StepRoll{Waits: why}
}

// healthyThen advances a turn unless there is a reason to wait, for at most the roll's timeout.
func (l *look) healthyThen(why string, to roll.Step, t *roll.Turn) state.StepRoll {
	if why != "" {
		return l.waitUpTo(l.r.Timeout, why)
	}
	return advance(to, t.Node)
}

func (l *look) whyFilesBehind(node string) string {
	if n := l.st.Nodes[node]; l.st.FilesBehind(node) || n != nil && n.Phase == state.PhaseMember && n.Receipt.Unfinished {
		return node + " is updating its files"
	}
	return ""
}

// whyRecovering names a node whose resources may have to be recovered.
func (l *look) whyRecovering() string {
	for _, name := range mapkeys.Sorted(l.st.Nodes) {
		if phase := l.st.Nodes[name].Phase; phase == state.PhaseLost {
			return name + " is lost"
		} else if why := l.whyAway(name); why != "" && phase == state.PhaseMember {
			return why
		}
	}
	return ""
}

// whyChanging names an unfinished operation that affects a turn. Around a restart, those of related resources on all
// nodes count. Otherwise only the turn's own do: a starting replica may be waiting for a file on the primary.
func (l *look) whyChanging(node string, work roll.Work) string {
	related := map[string]bool{}
	for _, name := range slices.Concat(work.Restart, work.Parameters) {
		maps.Copy(related, decide.Related(l.st, name))
	}
	pending := lists.Map(mapkeys.Sorted(l.st.Pending), func(id string) policy.Action { return l.st.Pending[id].Action })
	for _, a := range append(pending, l.decision.Ready...) {
		if name := state.BaseName(a.Resource); related[name] || a.Node == node && slices.Contains(slices.Concat(work.Watch, work.Reload), name) {
			return underWay(a)
		}
	}
	return l.whyFilesBehind(node)
}

// whyReportMissing names a node whose work is not known yet.
func (l *look) whyReportMissing() (why string) {
	for _, node := range mapkeys.Sorted(l.st.Nodes) {
		why = cmp.Or(why, l.whyFilesBehind(node))
	}
	return why
}

// runningNodeHasWork reports whether a node with running services waits for the rollout. After another commit, that
// may be a node whose turn is over.
func (l *look) runningNodeHasWork() bool {
	return l.r.Rollout && slices.ContainsFunc(mapkeys.Sorted(l.st.Nodes), func(node string) bool {
		t := l.workOn(node)
		return !t.Empty() && !t.idle
	})
}

// whyIdleWaits names an instance that is about to start while no other runs. It will test the change, which the turn
// of an idle node cannot do.
func (l *look) whyIdleWaits(t ServiceTurn) string {
	ran, _ := l.services()
	for _, name := range t.Watch {
		for _, node := range lookup.ActiveNodes(l.st, l.decision.Plan.Placement, name) {
			if n := l.st.Nodes[node]; t.idle && len(ran[name]) == 0 && n != nil && len(n.Receipt.Unusable) == 0 {
				return name + " has not started on " + node
			}
		}
	}
	return ""
}

// beginService starts the first turn that is ready.
func (l *look) beginService() state.StepRoll {
	queue, why := l.r.In(roll.Queued), cmp.Or(l.whyRecovering(), l.whyReportMissing())
	if why != "" {
		return l.waitUpTo(Limit, why)
	}
	turns := l.planTurns(queue)
	if len(turns) == 0 && !l.r.Rollout && l.st.Nodes[queue[0]] != nil && l.st.MayRunAny(queue[0], l.st.PrimitivesOf(l.r.Restart)) {
		return fail(l.r.Restart + " is in maintenance on " + queue[0])
	} else if len(turns) == 0 {
		return advance(roll.Unneeded, queue[0])
	}
	if turns[0].idle && l.runningNodeHasWork() { // the next rollout begins with that node
		return advance(roll.Skipped, turns[0].Node)
	}
	for _, t := range lists.Filter(turns, func(t ServiceTurn) bool { return t.idle == turns[0].idle }) {
		if why = cmp.Or(l.whyChanging(t.Node, t.Work), l.whyIdleWaits(t)); why == "" {
			return l.beginTurn(t)
		}
	}
	return l.waitUpTo(Limit, why)
}

func (l *look) beginTurn(t ServiceTurn) state.StepRoll {
	if l.awaitsRuns(t) {
		return state.StepRoll{Waits: t.Runs[0] + " has not finished on " + t.Node}
	}
	if len(t.Handover) > 0 {
		return l.handOver(t.Handover[0], t.Node)
	}
	if l.endSuccession(t.Watch); l.command != nil {
		return state.StepRoll{}
	}
	if why := l.whyRefused(t); why != "" {
		return l.waitUpTo(l.r.Timeout, why)
	}
	for _, at := range t.followers {
		if l.r.Rollout && l.checkedByPeer(at.Resource) && !slices.Contains(t.Watch, at.Resource) {
			t.Watch = append(t.Watch, at.Resource)
		}
	}
	// A reload need not cure an instance that is already unhealthy, because the cure may be on a later node.
	t.Watch = lists.Filter(t.Watch, func(name string) bool {
		return l.runs(name, t.Node) && (slices.Contains(t.Stops, name) && !l.checkedByPeer(name) || l.whyUnhealthy(t.Node, name) == "")
	})
	step := advance(roll.Draining, t.Node)
	step.Work = &t.Work
	return step
}

// whyRefused applies the rules to the drains of a turn, and to a restart that new files could not make possible.
func (l *look) whyRefused(t ServiceTurn) (refusal string) {
	if !l.r.Rollout {
		_, refusal = l.review(guard.Intent{Verb: guard.Restart, Resource: l.r.Restart, Nodes: []string{t.Node}}, state.Command{Restart: &state.Restart{Resource: l.r.Restart, Node: t.Node}})
	} else if len(t.Stops) > 0 && decide.FencingEnabled(l.st.Config.Policy) {
		refusal = l.decision.Unprotected(t.Node) // the start would be held back
	}
	for _, name := range t.Drains {
		_, why := l.review(guard.Intent{Verb: guard.SetServer, Resource: name}, state.Command{SetServer: &state.SetServer{Resource: name, Server: t.Node, Drain: &state.ServerDrain{On: true}}})
		refusal = cmp.Or(refusal, why)
	}
	return refusal
}

// verify follows a turn from the change until its services have stayed healthy for the settle time.
func (l *look) verify(t *roll.Turn) state.StepRoll {
	if why := l.whyTurnFailed(t); why != "" {
		return fail(why)
	}
	if len(t.Work.Watch) > 0 && l.inMaintenance(t.Node, slices.Concat(t.Work.Reload, t.Work.Restart, t.Work.Parameters)) {
		l.since = l.Now
		return state.StepRoll{Waits: "the services on " + t.Node + " are in maintenance"}
	}
	why := cmp.Or(l.whyAway(t.Node), l.whyChanging(t.Node, t.Work))
	switch t.Step {
	case roll.Running:
		return l.unless(why, roll.Restarting, t.Node)
	case roll.Restarting:
		return l.unless(cmp.Or(why, l.whyHeldBack(t)), roll.Checking, t.Node)
	}
	if why == "" && l.r.Rollout && len(t.Work.Watch) > 0 && !l.st.MayRunAny(t.Node, t.Work.Watch) && l.whyUnhealthy(t.Node, t.Work.Watch...) == "" {
		return fail("the services left " + t.Node + " during its turn, so the change could not be verified") // it may also be the cause
	}
	if why == "" && !l.well.IsZero() && l.Now.Sub(l.well) < l.settleTime(t) {
		return state.StepRoll{}
	}
	own := cmp.Or(why, l.whyUnhealthy(t.Node, t.Work.Watch...), l.whyServerFails(t))
	_, elsewhere := l.failsClients(t)
	if own != "" || elsewhere == "" || l.failing.IsZero() {
		l.failing = l.Now
	}
	if why = cmp.Or(own, elsewhere); why != "" {
		if l.well = (time.Time{}); l.givesUpEarly(t) || l.Now.Sub(l.failing) > l.r.Timeout/4 {
			return fail(why)
		}
	} else if l.well.IsZero() && len(t.Work.Watch) > 0 && l.r.Settle > 0 {
		l.well = l.Now
		return state.StepRoll{}
	}
	return l.healthyThen(why, roll.Returning, t)
}

// settleTime is how long the services of a turn must stay healthy. A database may report a bad file or parameter only
// at its next monitor.
func (l *look) settleTime(t *roll.Turn) time.Duration {
	var next time.Duration
	for instance, h := range l.st.Nodes[t.Node].History {
		name := state.BaseName(instance)
		if l.r.Rollout && slices.Contains(t.Work.Watch, name) && db.KeepsRecord(state.FindResource(l.st.Config.Policy, name)) {
			for _, r := range h.Records {
				next = max(next, time.Duration(r.IntervalMS)*time.Millisecond)
			}
		}
	}
	return l.r.Settle + min(next, l.r.Timeout/4)
}

// checkedByPeer reports whether a resource, normally an address, has a check that shows what its clients see.
func (j *judge) checkedByPeer(name string) bool {
	r := state.FindResource(j.st.Config.Policy, name)
	return r != nil && slices.ContainsFunc(r.Operations.List, precheck.FromPeer)
}

// failsClients finds an address or a promoted role that has moved to a node with the new version, and fails there.
func (l *look) failsClients(t *roll.Turn) (resource, why string) {
	for _, at := range l.decision.Plan.Current {
		name := state.BaseName(at.Resource)
		if l.r.Rollout && slices.Contains(t.Work.Watch, name) && slices.Contains(l.r.In(roll.Done), at.Node) && (l.checkedByPeer(name) || db.TakesNoWrites(l.st, name, at.Node)) {
			if why := l.whyUnhealthy(at.Node, name); why != "" {
				return name, why
			}
		}
	}
	return "", ""
}

// reloadLimit is how long an instance may fail its checks after a reload. It needs no time to start, and still has clients.
const reloadLimit = 5 * time.Second

// givesUpEarly reports whether an unhealthy turn fails before its timeout: if a reload has broken an instance or an address,
// or if a newer version is waiting. A database replica gets the full time to catch up.
func (l *look) givesUpEarly(t *roll.Turn) bool {
	if l.Now.Sub(l.since) < reloadLimit || l.whyAway(t.Node) != "" {
		return false
	}
	broken := func(name string) bool {
		quick := slices.Contains(t.Work.Reload, name) || l.checkedByPeer(name)
		if db.KeepsRecord(state.FindResource(l.st.Config.Policy, name)) {
			quick = lookup.CannotRestartOn(l.st, name, t.Node)
		}
		return quick && l.whyUnhealthy(t.Node, name) != ""
	}
	return len(t.Work.Restart)+len(t.Work.Parameters) == 0 && slices.ContainsFunc(t.Work.Watch, broken) || l.superseded(t)
}

// superseded reports whether the files or parameters of a turn have changed again since it began.
func (l *look) superseded(t *roll.Turn) bool {
	return slices.ContainsFunc(l.st.Deliveries.Files, func(f state.File) bool { return f.Changed > t.Token && slices.Contains(t.Work.Files, f.Path) }) ||
		slices.ContainsFunc(l.st.OldParameters, func(p state.OldParameters) bool {
			return p.Changed > t.Token && slices.Contains(t.Work.Parameters, p.Resource)
		})
}

// whyHeldBack names a planned operation of a turn that still waits, as for a fencing or a job.
func (l *look) whyHeldBack(t *roll.Turn) string {
	for _, a := range l.decision.Plan.Actions {
		if a.Kind == policy.ResourceAction && a.Node == t.Node && slices.Contains(t.Work.Watch, state.BaseName(a.Resource)) {
			return underWay(a)
		}
	}
	return ""
}

// whyInstanceFailed describes a failure of a turn's resources on its node since the latest turn began.
func (l *look) whyInstanceFailed(t *roll.Turn) string {
	n, failed := l.st.Nodes[t.Node], l.st.FailedInTurn(t)
	if len(failed) == 0 {
		return ""
	}
	var last state.Failure
	for _, key := range mapkeys.Sorted(n.Failures) {
		if instance, _, _ := strings.Cut(key, "#"); state.BaseName(instance) == failed[0] && n.Failures[key].Last >= last.Last {
			last = n.Failures[key]
		}
	}
	return strings.TrimSuffix(fmt.Sprintf("%s failed on %s: %s", failed[0], t.Node, inquiry.Discreet(l.st, last.Reason)), ": ")
}

// whyEarlierTurnFailed finds a resource that has failed only after its settle time. The next turn could then break
// the last working instance.
func (l *look) whyEarlierTurnFailed() (why string) {
	for _, node := range l.r.In(roll.Done) {
		if t := l.r.Turn(node); l.st.Nodes[node] != nil && !l.superseded(t) {
			why = cmp.Or(why, l.whyInstanceFailed(t))
		}
	}
	return why
}

func (l *look) whyTurnFailed(t *roll.Turn) string {
	if why := l.whyInstanceFailed(t); why != "" {
		return why
	}
	for _, f := range l.st.Nodes[t.Node].Receipt.Faults {
		switch {
		case l.whyFilesBehind(t.Node) != "" || !slices.Contains(t.Work.Files, f.Object):
		case f.Code == fault.ThenFailed:
			return fmt.Sprintf("the 'then' command of %s failed on %s: %s", f.Object, t.Node, f.Text)
		case f.Code == fault.FileNotPlaced:
			return fmt.Sprintf("cannot install %s on %s: %s", f.Object, t.Node, f.Text)
		}
	}
	return ""
}

func (j *judge) runs(primitive, node string) bool {
	return slices.ContainsFunc(j.decision.Plan.Current, func(at policy.Placement) bool {
		return at.Node == node && state.BaseName(at.Resource) == primitive && lookup.Running(at) && !at.Failed
	})
}

// whyUnhealthy checks the instances of some primitives on a node. One that was moved or stopped on purpose passes.
func (j *judge) whyUnhealthy(node string, primitives ...string) (why string) {
	for _, name := range primitives {
		if j.runs(name, node) {
			why = cmp.Or(why, j.whyDegraded(name, node), j.whyNotServing([]string{node}, name))
		} else if slices.Contains(lookup.ActiveNodes(j.st, j.decision.Plan.Placement, name), node) {
			return name + " is not running on " + node
		}
	}
	return why
}

// restore returns the node of a failed turn to its previous files and parameters, and then closes the roll.
func (l *look) restore(t *roll.Turn) state.StepRoll {
	why := l.whyChanging(t.Node, t.Work)
	switch {
	case t.Step == roll.Restoring:
		return l.unless(why, roll.Recovering, t.Node)
	case t.Step != roll.Recovering && !l.st.TurnReadsFiles(t):
		return advance(roll.Restoring, t.Node)
	case t.Step == roll.Recovering && why == "":
		return l.takeBack(t)
	}
	return l.waitUpTo(Limit, why)
}
