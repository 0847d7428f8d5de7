package health

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/crm/internal/service/nodetest"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

func listNodes(b *report.Builder) {
	views := map[string]policy.NodeView{}
	for _, v := range b.Decision.Plan.Nodes {
		views[v.Name] = v
	}
	members := map[string]apitypes.Member{}
	for _, m := range b.Cluster.Members {
		if !m.Witness {
			members[m.Name] = m
		}
	}
	names := maps.Clone(b.State.Nodes)
	for name := range views {
		names[name] = b.State.Nodes[name]
	}
	for name := range members {
		names[name] = b.State.Nodes[name]
	}
	for _, name := range mapkeys.Sorted(names) {
		view, ok := views[name]
		if !ok {
			view = policy.NodeView{Name: name}
		}
		m := members[name]
		unheard := unheard(b, view, m.State)
		if unheard {
			markUnheard(b, &view, m)
		}
		n := apitypes.Node{NodeView: view, DC: name == b.Cluster.Leader, Voter: m.Voter, Membership: m.State, Addresses: m.Addresses}
		if st := names[name]; st != nil {
			describeNode(&n, st, b.Decision.Plan.IgnoredFailCounts)
		}
		if unheard && n.Phase == string(state.PhaseMember) && !m.LastHeard.IsZero() { // the state has the time of its join
			n.Since = m.LastHeard.UTC()
		}
		for _, p := range b.Out.Placement {
			if p.Node == name && lookup.Active(p) {
				n.Resources = append(n.Resources, p.Resource)
			}
		}
		slices.Sort(n.Resources)
		if fences(b) && !n.Remote {
			n.Unprotected = b.Decision.Unprotected(name)
		}
		b.Out.Nodes = append(b.Out.Nodes, n)
	}
}

func describeNode(n *apitypes.Node, st *state.Node, ignored []policy.FailCountKey) {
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
		if slices.Contains(ignored, policy.FailCountKey{Node: st.Name, Key: key}) {
			continue
		}
		rsc, op, _ := strings.Cut(key, "#")
		f := st.Failures[key]
		n.FailCounts = append(n.FailCounts, apitypes.FailCount{Resource: rsc, Operation: op, Count: f.Count, Last: time.Unix(f.Last, 0).UTC(), Reason: f.Reason})
	}
}

// nodeStates finds the nodes that are not simply online.
func nodeStates(b *report.Builder) {
	for _, n := range b.Out.Nodes {
		switch online := "crm node online " + n.Name; {
		case n.Unclean:
			e := b.Critical(NodeUnclean, "%s", joinCause("node "+n.Name+" is unclean", n.Reason)).On(n.Name)
			if n.Phase == string(state.PhaseLost) {
				e.WithSince(n.Since)
			}
		case n.Remote, n.Online && !n.KeptEmpty() && !n.Maintenance && !n.Pending:
		case n.Online && n.Standby:
			e := b.Warn(NodeStandby, "node %s is in standby", n.Name).On(n.Name).WithSince(setAt(b, "standby-"+n.Name)).WithFix(online)
			if why := b.State.Settings.Nodes[n.Name].Quarantine; why != "" {
				e.Text += ": it was " + why + "; after fixing the cause: " + online
			}
		case n.Online && n.StandbyOnFail:
			b.Warn(StandbyAfterFailure, "node %s runs nothing, because a resource failed there (on-fail = standby); after fixing the cause: crm resource cleanup", n.Name).
				On(n.Name).WithFix("crm resource cleanup --node " + n.Name)
		case n.Online && n.Maintenance:
			b.Warn(NodeMaintenance, "node %s is in maintenance", n.Name).On(n.Name).WithSince(setAt(b, "maintenance-"+n.Name)).WithFix("crm node ready " + n.Name)
		case n.Phase == "" && n.Membership == "":
			b.Warn(NodeNotJoined, "%s", NotJoined(n.Name)).On(n.Name)
		default:
			b.Warn(NodeOffline, "node %s is offline", n.Name).On(n.Name).WithSince(n.Since).WithDetail(whyOffline(b, n))
		}
	}
}

// joinCause is "what: cause", or what alone.
func joinCause(what, cause string) string {
	if cause == "" {
		return what
	}
	return what + ": " + cause
}

// setAt is when an operator made a node's setting. It is zero if the configuration makes it.
func setAt(b *report.Builder, id string) time.Time {
	for _, m := range b.Out.Manual {
		if m.Kind == "node" && m.ID == id {
			return m.At
		}
	}
	return time.Time{}
}

func whyOffline(b *report.Builder, n apitypes.Node) string {
	if n.Phase != string(state.PhaseDown) || n.Since.IsZero() {
		return ""
	}
	for _, x := range b.Out.FenceLog {
		if x.Target == n.Name && x.OK && !x.ByBoot() && n.Since.Sub(x.Ended).Abs() < time.Second {
			return "it was fenced (" + x.Action + "): " + x.Reason
		}
	}
	return "it left the cluster cleanly"
}

// NotJoined tells of a node that only the configuration knows: it is still to come, or has left.
func NotJoined(name string) string {
	return "node " + name + " is not a member: run 'crm cluster join' on it, or remove it with 'crm configure delete " + name + "' if it is permanently gone"
}

// lostAndLeaving says what the resources of such nodes wait for.
func lostAndLeaving(b *report.Builder) {
	unseen := unseenSinceColdStart(b)
	for _, n := range b.Out.Nodes {
		switch {
		case coldStartWaitsFor(b, n.NodeView, unseen):
		case n.Unclean && n.Phase == string(state.PhaseLost) && n.Membership == "up" && b.State.Fencing[n.Name] != nil:
			b.Warn(AwaitsFencing, "%s is responding again, but is still being fenced: until fencing finishes, only resources that it reported as stopped can start elsewhere", n.Name).On(n.Name)
		case b.State.Fencing[n.Name] != nil && b.State.Fencing[n.Name].LastError == "": // BeingFenced tells of it
		case n.Unclean && !unheard(b, n.NodeView, n.Membership):
			b.Warn(AwaitsFencing, "the state of resources on %s is unknown (%s); failover waits for fencing; if you are sure the machine is OFF, run: crm node confirm-off %[1]s",
				n.Name, n.Reason).On(n.Name)
		}
		if n.Leaving != "" {
			e := b.Warn(NodeLeaving, "%s is leaving (%s)", n.Name, n.Leaving).On(n.Name)
			if rest := b.Decision.Remaining(n.Name); len(rest) > 0 {
				e.Text += " when these resources have stopped: " + strings.Join(rest, "; ")
			}
		}
	}
}

// ColdStartWaits are the findings on the nodes that a cold start waits for.
func ColdStartWaits(st *state.State, c apitypes.Cluster, d *decide.Decision, now time.Time) finding.List {
	b := &report.Builder{State: st, Cluster: c, Now: now}
	unseen := unseenSinceColdStart(b)
	for _, n := range d.Plan.Nodes {
		coldStartWaitsFor(b, n, unseen)
	}
	return b.Found
}

// coldStartWaitsFor adds the finding on such a node, and reports whether it is one.
func coldStartWaitsFor(b *report.Builder, n policy.NodeView, unseen []string) bool {
	switch until := awaitedUntil(b, n); {
	case slices.Contains(unseen, n.Name):
		b.Warn(ColdStart, "after a cold start of the cluster, %s has not joined yet: the status shows the last known state of its resources", n.Name).On(n.Name)
	case !until.IsZero():
		b.Warn(ColdStart, "after a cold start, the cluster waits for %s until %s before fencing it and recovering its resources; to continue now: crm node fence %[1]s",
			n.Name, until.Format("15:04:05 MST")).On(n.Name).WithFix("crm node fence " + n.Name)
	default:
		return false
	}
	return true
}

// unseenSinceColdStart are the members that the log still has in a boot from before a cold start.
func unseenSinceColdStart(b *report.Builder) (names []string) {
	heard := map[string]control.Presence{}
	for _, m := range b.Cluster.Members {
		heard[m.Name] = control.Presence{Boot: m.Boot}
	}
	first := heard[b.Cluster.Self].Boot != 0 && control.StartsCold(b.State, heard) // nobody has joined yet
	for name, n := range b.State.Nodes {
		if b.Cluster.Quorum && n.Phase == state.PhaseMember && (first || n.ColdStart != 0) && heard[name].Boot != n.Boot {
			names = append(names, name)
		}
	}
	return names
}

// awaitedUntil is when a lost node that may still be booting is fenced, or zero.
func awaitedUntil(b *report.Builder, n policy.NodeView) time.Time {
	st := b.State.Nodes[n.Name]
	if st == nil || st.ColdStart == 0 || st.Phase != state.PhaseLost || !n.Unclean || b.State.Fencing[n.Name] != nil || !b.Cluster.Quorum {
		return time.Time{}
	}
	if until := lookup.Time(st.ColdStart).Add(control.ColdStartWait(b.State)); until.After(b.Now) {
		return until
	}
	return time.Time{}
}

// withheldStandbys finds the failures whose on-fail = standby the cluster does not follow.
func withheldStandbys(b *report.Builder) {
	for _, x := range b.Decision.NotEmptied {
		b.Warn(StandbyWithheld, "%s failed on %s, but the node was not put into standby: %s; %s", x.Resource, x.Node, x.Why, x.WayOut).About(x.Resource, x.Node)
	}
}

// nodeTests finds the nodes that fail the test of a resource that they may run. It is critical where it runs.
func nodeTests(b *report.Builder) {
	st := b.State
	var ruledOut func(resource, node string) bool
	for _, t := range nodetest.All(st.Config.Policy) {
		if t.Forbids { // its check tells of that, and the resource leaves by itself
			continue
		}
		failing := t.Failing(st)
		if len(failing) > 0 && ruledOut == nil {
			ruledOut = policy.RuledOut(st.Allowed(b.Now))
		}
		for _, node := range mapkeys.Sorted(failing) {
			if lookup.RunsOn(st, t.Resource, node) {
				b.Critical(NodeTestFails, "%s runs on %s, and may not work: %s", t.Resource, node, failing[node]).About(t.Resource, node)
			} else if !ruledOut(t.Resource, node) {
				b.Warn(NodeTestFails, "%s, so %s may not work there after a failover", failing[node], t.Resource).About(t.Resource, node)
			}
		}
	}
}

// unmanagedAndUnserved finds the unmanaged resources on a node where their tracked script has stopped along
// with its service, as in a standby. A script that still runs reports the fault itself.
func unmanagedAndUnserved(b *report.Builder) {
	st, current := b.State, b.Decision.Plan.Current
	if !slices.ContainsFunc(current, func(p policy.Placement) bool { return p.Unmanaged }) {
		return
	}
	held := slices.DeleteFunc(slices.Clone(current), func(p policy.Placement) bool { return !p.Unmanaged })
	for _, t := range nodetest.Services(st, b.Now) {
		for _, node := range lookup.ActiveNodes(st, held, t.Resource) {
			if !lookup.RunsOn(st, t.Script, node) && !lookup.RunsOn(st, t.Service, node) {
				b.Critical(UnmanagedUnserved, "%s is unmanaged or in maintenance on %s, and may not work: %s is not running there, but appears to be tested by %s", t.Resource, node, t.Service, t.Script).
					About(t.Resource, node)
			}
		}
	}
}
