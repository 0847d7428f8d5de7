package explain

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/advice"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db/dbhealth"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb"
	"github.com/holdfast-ha/holdfast/crm/internal/service/lb/lbhealth"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// Explanation is one whose Fixes are still to be written.
type Explanation struct {
	*apitypes.Explanation
	Advice map[string][]advice.Change // by node; under "" what stops the resource everywhere
}

// Resource explains a decision on a resource or an instance, for one node or for all. It advises what
// the engine would accept, which the rules have yet to judge.
func Resource(st *state.State, c apitypes.Cluster, d *decide.Decision, rsc *policy.Resource, name, node string, now time.Time) (*Explanation, error) {
	in := d.Input
	x, err := policy.Explain(in, name, node)
	if err != nil {
		return nil, apitypes.Errorf(apitypes.Internal, "no explanation: %v", err)
	}
	parts := state.Descendants(rsc)
	for _, b := range d.Gated {
		if parts[state.BaseName(b.Resource)] {
			x.Blocked = append(x.Blocked, b)
		}
	}
	// The policy wants what the controller holds back: one of both is said.
	x.Actions = slices.DeleteFunc(x.Actions, func(a policy.Action) bool {
		return slices.ContainsFunc(x.Blocked, func(b policy.Blocked) bool { return b.Resource == a.Resource && b.Node == a.Node && b.Task == a.Task })
	})
	decide.TellPassedOver(st, x.Actions)
	for i, n := range x.Nodes {
		d.TellExposed(n.Why)
		d.TellExposed(n.Role)
		x.Nodes[i].Why = eachOnce(n.Why)
		if slices.ContainsFunc(d.Plan.Placement, func(p policy.Placement) bool {
			return p.Node == n.Node && p.Role == policy.RolePromoted && parts[state.BaseName(p.Resource)]
		}) {
			continue // it is not passed over
		}
		for _, why := range decide.PassedOver(st, name, n.Node) {
			if !slices.Contains(n.Role, why) {
				x.Nodes[i].Role = append(x.Nodes[i].Role, why)
			}
		}
	}
	d.TellExposed(x.Stopped)
	unprotected(x, d)
	out := &Explanation{Explanation: &apitypes.Explanation{Explanation: x, Caveats: caveats(st, c, x, parts)}}
	awaitColdStart(out, health.ColdStartWaits(st, c, d, now))
	if queue, why := health.FenceQueue(st, c, d, now); len(queue) > 0 {
		awaitFenceQueue(out, d.Plan, parts, queue, why)
	}
	x.Stopped = fromOuter(st, x.Stopped)
	for _, m := range health.ManualRules(st, now) {
		stops := func(r policy.Reason) bool { return r.Object == m.Object && m.ID == settingIDs[r.Rule]+r.Object }
		if parts[m.Object] || slices.ContainsFunc(x.Stopped, stops) ||
			m.Kind == "node" && slices.ContainsFunc(x.Nodes, func(n policy.NodeVerdict) bool { return n.Node == m.Object }) {
			out.Settings = append(out.Settings, m)
		}
	}
	decide.TellRemoved(x.Stopped, st.Removed)
	byWhom(x, out.Settings)
	out.Advice = advice.Changes(d.InputWithoutBans(), x)
	heedObjections(out, st, lb.WithVirtualServers(st.Config.Policy, rsc.ID))
	heedUnfit(out, st, now)
	tellUnreached(x, st, rsc.ID)
	tellAvoided(x, d, node)
	dbhealth.TellReplication(x, st, c.Quorum, d, parts)
	return out, nil
}

// awaitColdStart tells of the nodes that a cold start waits for, and that what is listed there is from before.
func awaitColdStart(x *Explanation, waits finding.List) {
	for _, f := range waits {
		x.Caveats = append(x.Caveats, f.Text)
		if slices.ContainsFunc(x.Now, func(p policy.Placement) bool { return p.Node == f.Node }) {
			x.Caveats = append(x.Caveats, x.Resource+" ran on "+f.Node+" before the cluster went down. Its current state there is unknown.")
		}
	}
}

// caveats says what the engine does not know: that this node's state is out of date, or that a
// fencing on which the actions wait keeps failing.
func caveats(st *state.State, c apitypes.Cluster, x *policy.Explanation, parts map[string]bool) []string {
	if !c.Quorum {
		here := "It is not running on " + c.Self + " now."
		for name := range c.MayRun {
			if parts[state.BaseName(name)] {
				here = "It may still run on " + c.Self + "."
			}
		}
		return []string{c.Self + " has no quorum. The following is its last known state, which may be out of date. " + here}
	}
	var out []string
	for _, target := range mapkeys.Sorted(st.Fencing) {
		if f := st.Fencing[target]; f.LastError != "" && len(x.Actions) > 0 {
			out = append(out, fmt.Sprintf("Fencing of %s keeps failing (%s). Failover waits until fencing succeeds, or you switch %s off and run 'crm node confirm-off %s'.", target, f.LastError, target, target))
		}
	}
	return out
}

// unprotected adds that nobody could fence a node: there the controller would
// hold a start back.
func unprotected(x *policy.Explanation, d *decide.Decision) {
	if !x.NeedsFencing || !decide.FencingEnabled(d.Input.Config) {
		return
	}
	for i := range x.Nodes {
		n := &x.Nodes[i]
		if n.Here || n.Word == policy.Chosen {
			continue // what is held back there is listed as such
		}
		if text := d.Unprotected(n.Node); text != "" && !slices.ContainsFunc(n.Why, func(r policy.Reason) bool { return r.Rule == "unprotected" }) {
			if n.Word != policy.Impossible {
				n.Word, n.Why = policy.Impossible, nil
			}
			n.Why = append(n.Why, policy.Reason{Rule: "unprotected", Object: n.Node, Text: text})
		}
	}
}

// settingIDs begin the ids of settings, by the rule of the reasons that they cause.
var settingIDs = map[string]string{
	"standby": "standby-", "maintenance": "maintenance-", "target-role": "target-role-", "unmanaged": "managed-", "resource-maintenance": "maintenance-",
}

// fromOuter gives a reason about a member to the group or clone whose setting causes it. The engine
// sees only the meta-attribute, and no command about the member would take that away.
func fromOuter(st *state.State, reasons []policy.Reason) []policy.Reason {
	var out []policy.Reason
	add := func(r policy.Reason) {
		if !slices.Contains(out, r) {
			out = append(out, r)
		}
	}
	for _, r := range reasons {
		causes := func(id string) bool {
			set := st.Settings.Resources[id]
			return r.Rule == "target-role" && strings.EqualFold(set.TargetRole, string(policy.RoleStopped)) ||
				r.Rule == "resource-maintenance" && policy.IsTrue(set.Maintenance) ||
				r.Rule == "unmanaged" && set.Managed != "" && !policy.IsTrue(set.Managed)
		}
		member, inherited := state.FindResource(st.Config.Policy, r.Object), false
		if member == nil {
			add(r)
			continue
		}
		for _, outer := range lookup.Relatives(st.Config.Policy, member) {
			if outer.ID != member.ID && causes(outer.ID) {
				inherited = true
				add(policy.Reason{Rule: r.Rule, Object: outer.ID}) // byWhom has the words
			}
		}
		byText := r.Rule == "target-role" && st.Settings.Resources[member.ID].TargetRole == "" && state.StoppedByText(st.Config.Policy, member)
		if !inherited || causes(member.ID) || byText {
			add(r)
		}
	}
	return out
}

// byWhom tells which reasons are operators' settings, and whose.
func byWhom(x *policy.Explanation, settings []apitypes.ManualRule) {
	tell := func(r *policy.Reason) {
		for _, m := range settings {
			switch {
			case r.Rule == "location" && r.Object == m.ID:
				r.Rule, r.Object, r.Text = "manual-rule", m.Object, m.Text+by(m)
			case settingIDs[r.Rule] != "" && m.ID == settingIDs[r.Rule]+r.Object:
				r.Text, r.Pos = m.Text+by(m), policy.Pos{}
			}
		}
	}
	for i := range x.Stopped {
		tell(&x.Stopped[i])
	}
	for i := range x.Nodes {
		n := &x.Nodes[i]
		for j := range n.Why {
			tell(&n.Why[j])
		}
		for j := range n.Scores {
			tell(&n.Scores[j].Reason)
		}
	}
}

func by(m apitypes.ManualRule) string {
	text := ""
	if m.Author != "" {
		text += ", by " + m.Author
	}
	if !m.At.IsZero() {
		text += " at " + m.At.UTC().Format("2006-01-02 15:04:05 UTC")
	}
	if !m.Expires.IsZero() {
		text += ", until " + m.Expires.UTC().Format("2006-01-02 15:04:05 UTC")
	}
	return text
}

// heedObjections tells of a director that stops the clients of these resources now, and advises no move to a node
// that would: that move is refused.
func heedObjections(x *Explanation, st *state.State, parts map[string]bool) {
	for _, o := range lbhealth.ObjectionsIn(st) {
		i := slices.IndexFunc(o.Stops, func(resource string) bool { return parts[resource] })
		switch {
		case i < 0:
		case lookup.RunsOn(st, o.Stops[i], o.Node):
			x.Caveats = append(x.Caveats, o.Stops[i]+" loses clients on "+o.String())
		case len(x.Advice[o.Node]) > 0:
			x.Advice[o.Node] = slices.Insert(x.Advice[o.Node], 0, advice.Change{Text: "first fix " + o.String()})
		}
	}
}
