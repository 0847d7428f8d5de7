package health

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/node/backend"
	"github.com/holdfast-ha/holdfast/crm/render"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/secretive"
	"github.com/holdfast-ha/holdfast/policy"
)

// Status puts the document together from one state, one view and one decision.
func (r *Reporter) Status(node backend.Backend, now time.Time) *apitypes.Status {
	b := &statusBuilder{state: node.State(), cluster: node.Cluster(), now: now}
	b.unusual = r.unusual.of(b.state)
	decision, err := node.Decision(now)
	if err != nil {
		decision = &control.Decision{Plan: &policy.Plan{}}
		b.warn("there is no decision, so nothing is started, stopped or recovered: %v", err)
	}
	b.decision, b.config = decision, b.state.Effective(now)
	b.out = &apitypes.Status{
		Index: b.state.Index, Time: now.UTC(), Node: node.Self(), Version: node.Version(), Cluster: b.cluster,
		Config:    apitypes.ConfigInfo{Version: b.state.Config.Version, Author: b.state.Config.Author, Comment: secretive.Remark(b.state.Config.Comment), At: lookup.Time(b.state.Config.At)},
		Placement: decision.Plan.Current, Problems: slices.Concat(decision.Plan.Problems, policy.OrderLoops(b.state.Config.Policy)), Shape: Shape(b.config), Blocked: lookup.Blocked(decision),
		Spared: decision.Spared,
	}
	b.leftRunning()
	b.sinceBoot()
	b.removing()
	b.options()
	b.asOf()
	b.awaited()
	b.operations()
	b.slowOperations()
	b.nodes()
	b.lastMajority()
	b.stranded()
	b.notEmptied()
	b.exposed()
	b.unarmed()
	b.pauses()
	b.flapping()
	b.doubts()
	b.proofs()
	b.failures()
	b.resources()
	b.replication(b.config.Resources)
	b.fencing()
	b.warnStillOff()
	b.shutOut()
	for _, fault := range b.cluster.Ailments() {
		if slices.Contains(slices.Concat(b.cluster.Strays, b.cluster.Unmended, b.cluster.ShutOut), fault) { // "here" says nothing in a browser
			fault = b.cluster.Self + ": " + fault
		}
		b.warn("%s", fault)
	}
	b.ailing()
	b.manual()
	b.virtualServers()
	b.judge()
	b.out.Warnings = append(b.warnings, owedWarnings(b.state, decision)...)
	return b.out
}

// Reporter makes the statuses of one node. The zero value is ready.
type Reporter struct{ unusual unusual }

type statusBuilder struct {
	state    *state.State
	unusual  *state.State // with only the histories that may have a failure
	cluster  apitypes.Cluster
	now      time.Time
	decision *control.Decision
	config   *policy.Config
	out      *apitypes.Status
	warnings []string

	placed map[string][]policy.Placement // by the name of the primitive; see resources
}

func (b *statusBuilder) warn(format string, args ...any) {
	b.warnings = append(b.warnings, fmt.Sprintf(format, args...))
}

func (b *statusBuilder) options() {
	b.out.Options = apitypes.Switches{
		Fencing:     control.FencingEnabled(b.config),
		Maintenance: policy.IsTrue(state.Option(b.config, "maintenance-mode")),
		StopAll:     policy.IsTrue(state.Option(b.config, "stop-all-resources")),
		NoMajority:  strings.EqualFold(state.Option(b.config, "no-quorum-policy"), "ignore"),
	}
	if !b.out.Options.Fencing {
		b.warn("fencing is switched off (fencing-enabled=false): after the loss of a node its data may be written twice")
		if b.cluster.Alone == apitypes.AloneReady {
			b.warn("%s", b.cluster.Takeover())
		}
	}
	if b.out.Options.NoMajority {
		b.warn("%s", majorityIgnored)
	}
	switch {
	case b.state.Config.Version > 0:
	case b.joined():
		b.warn("nothing is configured yet: 'crm apply FILE'")
	default:
		b.warn("%s is catching up with the cluster, and has not heard the configuration yet", b.cluster.Self)
	}
	if b.cluster.DiskAge > 5000 {
		b.warn("a write to the disk of %s has been under way for %.1f s", b.cluster.Self, float64(b.cluster.DiskAge)/1000)
	}
}

// majorityIgnored is said for as long as it is so.
const majorityIgnored = "the majority is ignored (no-quorum-policy=ignore): a node that is cut off goes on with what it runs, and only fencing keeps that from running twice"

// joined says whether this daemon has heard its own join, which it proposes when it has caught
// up with the log. Before that, what it knows may be any state of the past.
func (b *statusBuilder) joined() bool {
	n := b.state.Nodes[b.cluster.Self]
	if n == nil || n.Phase != state.PhaseMember {
		return false
	}
	return !slices.ContainsFunc(b.cluster.Members, func(m apitypes.Member) bool {
		return m.Name == b.cluster.Self && (m.Boot > n.Boot || m.Boot == n.Boot && m.Incarnation > n.Incarnation)
	})
}

// warnStillOff warns of nodes that were fenced and could not be switched on again.
func (b *statusBuilder) warnStillOff() {
	for _, name := range slices.Sorted(maps.Keys(b.state.Waking)) {
		if w := b.state.Waking[name]; w.LastError != "" {
			b.warn("%s was fenced and is still off, %s could not switch it on (%s): if that goes on, do it by hand", name, w.Executor, w.LastError)
		}
	}
}

// exposed warns of members that nobody could fence: after the loss of one of them nothing
// of what it ran would start elsewhere.
func (b *statusBuilder) exposed() {
	members := slices.DeleteFunc(mapkeys.Sorted(b.state.Nodes), func(name string) bool { return b.state.Nodes[name].Phase == state.PhaseDown })
	if b.state.Config.Version == 0 || b.decision.Input.Config == nil {
		return // that nothing is configured, or decided, is said already
	}
	for _, e := range b.decision.Exposed(members) {
		b.out.Unprotected = append(b.out.Unprotected, e.Text)
		b.warn("%s", e.Text)
	}
	for _, e := range b.decision.NotYetProtected(members) {
		b.warn("no fence device for %s has answered yet: %s is being started", strings.Join(e.Nodes, ", "), strings.Join(e.Devices, ", "))
	}
}

// shutOut warns of members that their fence devices do not let in.
func (b *statusBuilder) shutOut() {
	for _, name := range slices.Sorted(maps.Keys(b.state.Nodes)) {
		if n := b.state.Nodes[name]; n.Phase == state.PhaseMember && n.Unfencing.LastError != "" {
			b.warn("%s is not let in by its fence devices, so nothing that they protect starts there: %s", name, n.Unfencing.LastError)
		}
	}
}

func (b *statusBuilder) operations() {
	flight := map[string]bool{}
	for _, id := range mapkeys.Sorted(b.state.Pending) {
		op := b.state.Pending[id]
		flight[op.Key] = true
		b.out.Pending = append(b.out.Pending, Operation(op))
	}
	slices.SortStableFunc(b.out.Pending, func(x, y apitypes.Operation) int { return x.Since.Compare(y.Since) })
	held := map[string]bool{}
	for _, g := range b.decision.Gated {
		held[g.Task+" "+g.Resource+" "+g.Node] = true
	}
	for _, a := range lookup.RealActions(b.decision.Plan) {
		if !flight[a.ID] && !held[a.Task+" "+a.Resource+" "+a.Node] {
			b.out.Next = append(b.out.Next, a)
		}
	}
}

func Operation(op *state.Operation) apitypes.Operation {
	a := op.Action
	a.Params, a.Meta = nil, nil
	return apitypes.Operation{
		ID: op.ID, Task: a.Task, Resource: a.Resource, Node: op.Node, Text: render.ActionText(a), Interval: a.IntervalMS,
		Since: lookup.Time(op.At), Deadline: lookup.Time(op.Deadline), Index: op.Index,
	}
}

func (b *statusBuilder) nodes() {
	views := map[string]policy.NodeView{}
	for _, v := range b.decision.Plan.Nodes {
		views[v.Name] = v
	}
	members := map[string]apitypes.Member{}
	for _, m := range b.cluster.Members {
		if !m.Witness {
			members[m.Name] = m
		}
	}
	names := maps.Clone(b.state.Nodes)
	for name := range views {
		names[name] = b.state.Nodes[name]
	}
	for name := range members {
		names[name] = b.state.Nodes[name]
	}
	for _, name := range mapkeys.Sorted(names) {
		view, ok := views[name]
		if !ok {
			view = policy.NodeView{Name: name}
		}
		m := members[name]
		unheard := b.unheard(&view, m)
		n := apitypes.Node{NodeView: view, DC: name == b.cluster.Leader, Voter: m.Voter, Membership: m.State, Addresses: m.Addresses}
		if st := names[name]; st != nil {
			b.fromState(&n, st)
		}
		if unheard && n.Phase == string(state.PhaseMember) && !m.LastHeard.IsZero() { // the state has the time of its join
			n.Since = m.LastHeard.UTC()
		}
		for _, p := range b.out.Placement {
			if p.Node == name && lookup.Active(p) {
				n.Resources = append(n.Resources, p.Resource)
			}
		}
		slices.Sort(n.Resources)
		switch {
		case n.Unclean && n.Phase == string(state.PhaseLost) && m.State == "up" && b.state.Fencing[name] != nil:
			b.warn("%s is heard again, but counts as lost until its fencing has ended: only what it has reported as stopped starts elsewhere before that", name)
		case n.Unclean && !unheard:
			b.warn("what runs on %s is not known (%s): nothing of it starts elsewhere before it is fenced; if no device can do that, make sure that the machine is OFF (look at it, pull its plug), and only then say so: crm node confirm-off %s",
				name, n.Reason, name)
		}
		if n.Leaving != "" {
			b.leaving(n)
		}
		if b.out.Options.Fencing && !n.Remote {
			n.Unprotected = b.decision.Unprotected(name)
		}
		b.out.Nodes = append(b.out.Nodes, n)
	}
}

// leaving says what keeps a node from going.
func (b *statusBuilder) leaving(n apitypes.Node) {
	if rest := b.decision.Remaining(n.Name); len(rest) > 0 {
		b.warn("%s is leaving (%s) when these have stopped: %s", n.Name, n.Leaving, strings.Join(rest, "; "))
	} else {
		b.warn("%s is leaving (%s)", n.Name, n.Leaving)
	}
}

func (b *statusBuilder) fromState(n *apitypes.Node, st *state.Node) {
	n.Phase, n.Boot, n.Incarnation, n.Version, n.Since = string(st.Phase), st.Boot, st.Incarnation, st.Version, lookup.Time(st.Since)
	if st.Leaving {
		n.Leaving = st.LeaveReason
	}
	if len(st.Attributes) > 0 {
		n.Attributes = maps.Clone(st.Attributes)
		for _, name := range fault.Attributes { // the findings tell of these
			delete(n.Attributes, name)
		}
		delete(n.Attributes, apitypes.StoppingAttribute)
	}
	for _, key := range mapkeys.Sorted(st.Failures) {
		rsc, op, _ := strings.Cut(key, "#")
		f := st.Failures[key]
		n.FailCounts = append(n.FailCounts, apitypes.FailCount{Resource: rsc, Operation: op, Count: f.Count, Last: time.Unix(f.Last, 0).UTC(), Reason: f.Reason})
	}
}

func (b *statusBuilder) failures() {
	barred := map[policy.Barred]bool{}
	for _, one := range b.decision.Plan.Barred {
		barred[one] = true
	}
	for _, f := range render.Failures(b.unusual.Status(b.cluster.Leader, b.cluster.Quorum)) {
		b.out.Failures = append(b.out.Failures, apitypes.Failure{
			Resource: f.Resource, Operation: f.Operation, Interval: f.IntervalMS, Node: f.Node, RC: f.RC, Result: render.ResultText(f.RC),
			Status: f.Status, CallID: f.CallID, Reason: f.Reason, At: f.LastChange, ExecMS: f.ExecMS, QueueMS: f.QueueMS,
			Barred: barred[policy.Barred{Resource: state.BaseName(f.Resource), Node: f.Node}],
		})
	}
}

func (b *statusBuilder) fencing() {
	for _, target := range mapkeys.Sorted(b.state.Fencing) {
		f := b.state.Fencing[target]
		b.out.Fencing = append(b.out.Fencing, apitypes.Fencing{
			ID: f.ID, Target: f.Target, Boot: f.Boot, Action: f.Action, Reason: f.Reason, Requested: f.Requested, Executor: f.Executor,
			Attempt: f.Attempt, Running: f.Running, Retry: lookup.Time(f.Retry), Begun: lookup.Time(f.Begun), LastError: f.LastError,
		})
	}
	for _, f := range slices.Backward(b.state.FenceLog) {
		b.out.FenceLog = append(b.out.FenceLog, apitypes.FenceRecord{
			ID: f.ID, Target: f.Target, Boot: f.Boot, Action: f.Action, OK: f.OK, Error: f.Error, Reason: f.Reason, Executor: f.Executor,
			Requested: f.Requested, Receipt: f.Receipt, Begun: lookup.Time(f.Begun), Ended: lookup.Time(f.Ended), Index: f.Index,
			Doubts: f.Doubts,
		})
	}
}

func onNode(node string) string {
	if node == "" {
		return ""
	}
	return "on " + node + " "
}

// NotJoined is for a node that only the configuration knows: it is still to come, or has left.
func NotJoined(name string) string {
	return "node " + name + " is no member: have it join (crm cluster join there), or, if it is gone for good, take it out of the configuration (crm configure delete " + name + ")"
}
