package roller

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/file"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roll"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb/lbhealth"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// ServiceDefaults returns the default limits of a service roll.
func ServiceDefaults() roll.Spec {
	return roll.Spec{AtOnce: 1, Settle: 2 * time.Second, Timeout: 2 * time.Minute, DrainLimit: 30 * time.Second}
}

func rolloutJudge(st *state.State, w preview.World) *judge {
	j := &judge{World: w, st: st, spec: ServiceDefaults()}
	j.spec.Rollout = true
	return j
}

// NextRollout returns the command that starts the rollout of pending changes, or nil if none can start now.
func NextRollout(st *state.State, w preview.World) *state.StartRoll {
	if !st.RolloutPending() || !w.Cluster.Quorum || st.Roll.Working() || st.InMaintenance() || st.Shutdown != nil {
		return nil
	}
	j := rolloutJudge(st, w)
	members := lists.Filter(mapkeys.Sorted(st.Nodes), func(node string) bool { return st.Nodes[node].Phase == state.PhaseMember })
	if j.whyUndecided() != "" || !slices.ContainsFunc(members, func(node string) bool { return !st.FilesBehind(node) && !j.workOn(node).Empty() }) {
		return nil
	}
	return &state.StartRoll{Spec: j.spec, Nodes: members} // some may not have reported their files yet
}

// ServiceTurn is the plan of one turn in a service roll.
type ServiceTurn struct {
	Node string
	roll.Work
	Handover    []string // clones whose promoted role leaves the node first
	Stops       []string // all primitives that stop during the turn, on any node
	Runs        []string // job runs that depend on those primitives
	StoppedRuns []string // the same with on-drain = "stop"
	Deferred    bool     // by a maintenance

	followers              []policy.Placement // see [judge.followers]
	idle, failing, command bool
}

// String describes the turn in a plan.
func (t ServiceTurn) String() string {
	var steps []string
	add := func(format string, names []string) {
		if len(names) > 0 {
			steps = append(steps, fmt.Sprintf(format, strings.Join(names, ", ")))
		}
	}
	add(fmt.Sprintf("wait up to %.0f minutes for %%s (then stop it)", jobstate.DrainWait.Minutes()), t.Runs)
	add("stop %s", t.StoppedRuns)
	add("hand over the promoted role of %s", t.Handover)
	add("drain in %s", t.Drains)
	add("move %s away", t.Bans)
	if len(t.Files) > 0 {
		steps = append(steps, "install "+plain.Few(t.Files, 3))
	}
	if t.command {
		steps = append(steps, "run 'then'")
	}
	add("update the parameters of %s", t.Parameters)
	if !t.idle {
		add("reload %s", t.Reload)
		add("restart %s", slices.Compact(slices.Sorted(slices.Values(append(within(t.Stops, t.Parameters), t.Restart...)))))
		add("interrupt %s", lists.Filter(t.Stops, func(name string) bool { return !slices.Contains(slices.Concat(t.Restart, t.Parameters, t.Bans), name) }))
	}
	if t.Deferred {
		return t.Node + ", after the maintenance: " + strings.Join(steps, ", ")
	}
	return t.Node + ": " + strings.Join(steps, ", ")
}

// rank orders the turns. Instances that serve no client go first, and those that others follow go last, so that the
// followers move once. Idle nodes keep their files until the change has worked on all others.
func (t ServiceTurn) rank() int {
	switch {
	case t.idle:
		return 4
	case len(t.Handover) > 0 || slices.ContainsFunc(t.followers, func(at policy.Placement) bool { return at.Role == policy.RolePromoted }):
		return 3
	case t.failing:
		return 0
	case len(t.Bans)+len(t.followers) > 0:
		return 2
	}
	return 1
}

// PlanRestart returns the turns of a rolling restart in their order.
func PlanRestart(st *state.State, w preview.World, spec roll.Spec) []ServiceTurn {
	parts := st.PrimitivesOf(spec.Restart)
	return (&judge{World: w, st: st, spec: spec}).predictTurns(lists.Filter(mapkeys.Sorted(st.Nodes), func(node string) bool { return st.MayRunAny(node, parts) }))
}

// predictTurns plans on the state after the actions that are already due, because the turns wait for those. A resource
// that is about to start may then be interrupted.
func (j *judge) predictTurns(nodes []string) []ServiceTurn {
	if j.withDeferred = true; j.whyUndecided() == "" && len(j.decision.Plan.Actions) > 0 {
		j.st, j.decision = state.Accomplished(j.st, slices.DeleteFunc(slices.Clone(j.decision.Plan.Actions), lookup.HeldIn(j.decision))), nil
	}
	return j.planTurns(nodes)
}

// PlanRollout returns the turns that follow the change from one state to another, in their order.
func PlanRollout(from, to *state.State, w preview.World) []ServiceTurn {
	resumed := resumedTurns(from, to, w)
	if w.Cluster.Format < state.RolloutFormat || len(to.Deliveries.Files)+len(to.OldParameters) == 0 {
		return resumed
	}
	st := withWaitingFiles(from, to, w)
	if !st.RolloutPending() {
		return resumed
	}
	return append(resumed, rolloutJudge(st, w).predictTurns(mapkeys.Sorted(st.Nodes))...)
}

// resumedTurns returns the turns of a rolling restart that have waited for a maintenance which a change ends.
func resumedTurns(from, to *state.State, w preview.World) []ServiceTurn {
	r := from.ServiceRoll
	if !r.Open() || r.Restart == "" || !to.ServiceRoll.Open() {
		return nil
	}
	deferred := lists.Filter(PlanRestart(from, w, r.Spec), func(t ServiceTurn) bool { return t.Deferred })
	if len(deferred) == 0 {
		return nil
	}
	return lists.Filter(PlanRestart(to, w, r.Spec), func(t ServiceTurn) bool {
		return !t.Deferred && slices.Contains(r.In(roll.Queued, roll.Draining), t.Node) &&
			slices.ContainsFunc(deferred, func(d ServiceTurn) bool { return d.Node == t.Node })
	})
}

// withWaitingFiles predicts the receipts with which the nodes answer a change.
func withWaitingFiles(from, to *state.State, w preview.World) *state.State {
	before := map[string]file.Spec{}
	for _, f := range from.FileSpecs() {
		before[f.Path] = f
	}
	addresses, gets, sets := w.Cluster.Addresses(), to.GetsFile(w.Now), to.FileSets()
	newFacts := !reflect.DeepEqual(from.FileFacts(addresses), to.FileFacts(addresses))
	changes := func(f state.File) bool {
		return !f.SameContent(before[f.Path]) || f.Template && newFacts ||
			slices.ContainsFunc(f.Secrets, func(name string) bool { return from.Deliveries.Secrets[name] != to.Deliveries.Secrets[name] })
	}
	st := *to
	st.Nodes = maps.Clone(to.Nodes)
	for name, n := range to.Nodes {
		own := *n
		own.Receipt.Index, st.Nodes[name] = to.FilesIndex(name), &own
		for _, set := range sets {
			changed := lists.Filter(set.Files, func(f state.File) bool { return changes(f) && gets(f.Spec, name) })
			if first := set.Files[0]; slices.ContainsFunc(changed, state.File.Acts) && !(first.Immediate && first.Changed > from.Index) {
				own.Receipt.Waiting = slices.Concat(own.Receipt.Waiting, lists.Map(changed, func(f state.File) string { return f.Path }))
			}
		}
	}
	return &st
}

// planTurns returns the turns of those nodes that have work, in their order.
func (j *judge) planTurns(nodes []string) (turns []ServiceTurn) {
	if j.whyUndecided() != "" {
		return nil
	}
	for _, node := range nodes {
		if t := j.workOn(node); !t.Empty() {
			j.planDiversions(&t)
			j.planRuns(&t)
			t.followers = j.followers(t)
			turns = append(turns, t)
		}
	}
	slices.SortStableFunc(turns, func(a, b ServiceTurn) int {
		return cmp.Or(a.rank()-b.rank(), count(a.Node == j.Cluster.Leader)-count(b.Node == j.Cluster.Leader))
	})
	return turns
}

// followers returns the promoted instances, and the single resources such as addresses, that are on the node of a turn
// and are tied to its resources.
func (j *judge) followers(t ServiceTurn) []policy.Placement {
	var related decide.Relations
	sets := lists.Map(t.Watch, func(name string) string { return related.Of(j.st, name) })
	return lists.Filter(j.decision.Plan.Current, func(at policy.Placement) bool {
		single := at.Role == policy.RolePromoted || at.Resource == state.BaseName(at.Resource)
		return at.Node == t.Node && lookup.Active(at) && single && slices.Contains(sets, related.Of(j.st, at.Resource))
	})
}

// workOn finds the changes that are due on a node. Watch lists all primitives that they may affect.
func (j *judge) workOn(node string) ServiceTurn {
	t, n := ServiceTurn{Node: node}, j.st.Nodes[node]
	if n == nil || n.Phase != state.PhaseMember {
		return t
	}
	due := func(primitives ...string) bool {
		held := j.inMaintenance(node, primitives)
		if held && !j.withDeferred || j.awaitsInstance(primitives) {
			return false
		}
		t.Deferred, t.Watch = t.Deferred || held, append(t.Watch, primitives...)
		return true
	}
	if parts := j.st.PrimitivesOf(j.spec.Restart); j.st.MayRunAny(node, parts) && due(parts...) {
		t.Restart = parts
	}
	for _, set := range j.st.FileSets() {
		if !j.spec.Rollout || set.Files[0].Rejected != "" || !set.Has(n.Receipt.Waiting...) || !due(set.Primitives...) {
			continue
		}
		for _, f := range lists.Filter(set.Files, func(f state.File) bool { return slices.Contains(n.Receipt.Waiting, f.Path) }) {
			t.Files, t.Reload, t.Restart = append(t.Files, f.Path), append(t.Reload, f.Reload...), append(t.Restart, f.Restart...)
			if t.command = t.command || f.Then != ""; f.Then != "" && len(f.On) == 0 { // the command may affect any service
				ran, _ := j.services()
				t.Watch = append(t.Watch, lists.Filter(mapkeys.Sorted(ran), func(name string) bool { return slices.Contains(ran[name], node) })...)
			}
		}
	}
	for _, p := range j.st.OldParameters {
		if j.spec.Rollout && p.Rejected == "" && slices.Contains(p.Nodes, node) && due(p.Resource) {
			t.Parameters = append(t.Parameters, p.Resource)
		}
	}
	slices.Sort(t.Files)
	t.Watch, t.Restart = j.st.PrimitivesOf(t.Watch...), j.st.PrimitivesOf(t.Restart...)
	t.Reload = lists.Filter(j.st.PrimitivesOf(t.Reload...), func(name string) bool { return !slices.Contains(t.Restart, name) })
	t.idle = !j.st.MayRunAny(node, t.Watch)
	t.failing = slices.ContainsFunc(t.Watch, func(name string) bool { return j.whyDegraded(name, node) != "" })
	return t
}

// awaitsInstance reports whether a change of some primitives must wait because no instance runs that could test it, as
// when all nodes are in standby. It need not wait if they have failed on an available node, since it may be the cure.
func (j *judge) awaitsInstance(primitives []string) bool {
	for name, n := range j.st.Nodes {
		failed := len(n.Receipt.Unusable) > 0 || slices.ContainsFunc(primitives, n.HasFailures)
		if j.st.MayRunAny(name, primitives) || failed && n.Phase == state.PhaseMember && !j.st.InStandby(name) {
			return false
		}
	}
	return len(primitives) > 0
}

// inMaintenance reports whether a node must keep the files and parameters of some primitives. An idle node does so
// while any instance is in maintenance.
func (j *judge) inMaintenance(node string, primitives []string) bool {
	idle := !j.st.MayRunAny(node, primitives)
	return j.st.InMaintenance() || j.decision.LeavesAlone("", node) || slices.ContainsFunc(j.decision.Plan.Current, func(at policy.Placement) bool {
		return at.Unmanaged && (idle || at.Node == node) && slices.Contains(primitives, state.BaseName(at.Resource))
	})
}

// stops returns the stop actions that the controller would order in a state.
func (j *judge) stops(st *state.State) []policy.Action {
	d, err := j.Decide(st)
	if err != nil {
		return nil
	}
	return lists.Filter(d.Plan.Actions, func(a policy.Action) bool { return a.Kind == policy.ResourceAction && a.Task == policy.TaskStop })
}

// planDiversions finds the promoted roles, connections and dependent resources to take away from the clone
// instances that a turn restarts.
func (j *judge) planDiversions(t *ServiceTurn) {
	if t.idle || len(t.Restart)+len(t.Parameters) == 0 {
		return
	}
	changed, config := *j.st, j.st.Config.Policy
	changed.ServiceRoll, changed.TrialParameters = nil, slices.Concat(j.st.ParametersToTry(t.Node, t.Parameters), j.st.TrialParameters)
	restarts := lists.Map(t.Restart, func(name string) state.Command {
		return state.Command{Restart: &state.Restart{Resource: name, Node: t.Node}}
	})
	clones, followers, tops := map[string]bool{}, map[string]bool{}, decide.TopsOf(config)
	for _, a := range j.stops(j.With(&changed, restarts...)) {
		if slices.ContainsFunc(j.decision.Plan.Actions, func(planned policy.Action) bool { return planned.ID == a.ID }) {
			continue
		}
		name := state.BaseName(a.Resource)
		t.Stops = append(t.Stops, name)
		switch top := tops.Of(name); {
		case top == nil || a.Node != t.Node:
		case top.Kind == policy.Clone && len(lookup.ActiveNodes(j.st, j.decision.Plan.Current, top.ID)) > 1:
			clones[top.ID] = true
		case top.Kind != policy.Clone && len(within(t.Restart, j.st.PrimitivesOf(top.ID))) == 0:
			followers[top.ID] = true
		}
	}
	for _, clone := range mapkeys.Sorted(clones) {
		if lookup.Promotable(config, clone) && slices.Equal(lookup.Homes(j.st, j.decision.Plan.Current, clone), []string{t.Node}) {
			t.Handover = append(t.Handover, clone)
		}
	}
	for _, vs := range lbhealth.VirtualServers(j.balancers()) {
		if clones[cmp.Or(lookup.CloneOf(config, vs.Clone), vs.Clone)] && vs.Director != "" && !j.st.Settings.Servers[vs.Resource][t.Node].Drain.Holds(j.Now) {
			t.Drains = append(t.Drains, vs.Resource)
		}
	}
	// If a clone has a spare node, a ban may take the instance there too, where it would need a turn again.
	harmful := func(m lookup.Movement) bool {
		return m.Stops() || clones[lookup.CloneOf(config, state.BaseName(m.Resource))]
	}
	for _, name := range mapkeys.Sorted(followers) {
		if len(clones) == 0 || len(t.Handover) > 0 { // followers of the promoted role move with it
			break
		}
		p, refusal := j.review(guard.Intent{Verb: guard.Ban, Resource: name, Nodes: []string{t.Node}}, preview.Ban(name, t.Node))
		if refusal == "" && len(p.Moves) > 0 && !slices.ContainsFunc(p.Moves, harmful) {
			t.Bans, t.Stops = append(t.Bans, name), append(t.Stops, lists.Map(p.Moves, func(m lookup.Movement) string { return m.Resource })...)
		}
	}
	t.Stops = j.st.PrimitivesOf(t.Stops...)
}

func (j *judge) balancers() lb.View { return lbhealth.View(j.st, j.Cluster, j.Now) }
