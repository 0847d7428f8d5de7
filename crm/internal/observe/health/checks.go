package health

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// judge lists the findings, the critical ones first, and finds the one word for them all.
func (b *statusBuilder) judge() {
	var all []apitypes.Finding
	if a := b.cluster.Alone; a.Refused() { // the rest is about a cluster that goes on without this node
		b.warnings = []string{a.String()}
		all = []apitypes.Finding{{Kind: apitypes.FindingQuorum, Critical: true, Text: a.String()}}
	} else {
		loops := append(b.ofFailingPromotions(), b.ofCrashLoops()...)
		all = slices.Concat(b.ofCluster(), b.ofNodes(), b.ofFencing(), loops, b.ofVirtualServers(), b.ofObjections(), ofStrays(b.state), b.ofResources(), b.ofUnwatched(b.config.Resources))
		if b.out.Options.Maintenance {
			all = append(all, apitypes.Finding{Kind: apitypes.FindingMaintenance, Text: "the cluster is in maintenance", Since: lookup.Time(b.state.Settings.Cluster.At)})
		}
		for _, text := range b.warnings {
			critical := slices.ContainsFunc(all, func(f apitypes.Finding) bool { return f.Critical && f.Text == text })
			if !critical && (text != b.cluster.Takeover() || b.cluster.Quorum) { // ofCluster has that one
				all = append(all, apitypes.Finding{Kind: apitypes.FindingOther, Text: text})
			}
		}
		for _, f := range loops {
			b.warnings = append(b.warnings, f.Text)
		}
		for _, f := range slices.Concat(ofDegraded(b.unusual), b.ofUnpromoted(), b.ofHeldPromotions(), b.ofPartedFollowers(), b.ofUnmanaged(), b.ofHeldUnserved(), OfReach(b.state, b.now)) { // no other part of the status has these
			all, b.warnings = append(all, f), append(b.warnings, f.Text)
		}
		for _, f := range b.ofOutages(all) {
			if all = append(all, f); f.Kind == apitypes.FindingFailing { // its line among the resources says "Started"
				b.warnings = append(b.warnings, f.Text)
			}
		}
	}
	b.out.Health = apitypes.OK
	for _, critical := range []bool{true, false} {
		for _, f := range all {
			if f.Critical == critical {
				b.out.Findings, b.out.Reasons = append(b.out.Findings, f), append(b.out.Reasons, f.Text)
			}
		}
	}
	if len(all) > 0 {
		b.out.Health = apitypes.Warning
		if b.out.Findings[0].Critical {
			b.out.Health = apitypes.Failed
		}
	}
}

func (b *statusBuilder) ofCluster() []apitypes.Finding {
	var out []apitypes.Finding
	for _, d := range b.out.FenceDoubts {
		out = append(out, apitypes.Finding{Kind: apitypes.FindingFencing, Critical: true, Text: d.String(), Node: d.Target, Resource: d.Device, Since: d.At})
	}
	if b.cluster.Stalled {
		out = append(out, apitypes.Finding{Kind: apitypes.FindingQuorum, Critical: true, Text: b.cluster.Stall(), Node: b.cluster.Self})
	}
	if !b.cluster.Quorum {
		out = append(out, apitypes.Finding{Kind: apitypes.FindingQuorum, Critical: true, Text: "no quorum: nothing is started, moved or recovered here"})
	}
	if a := b.cluster.Alone; a == apitypes.AloneFencing || a == apitypes.AloneWaiting || a == apitypes.AloneNotYet {
		out = append(out, apitypes.Finding{Kind: apitypes.FindingQuorum, Critical: a != apitypes.AloneNotYet, Text: b.cluster.Takeover()})
	}
	return out
}

func (b *statusBuilder) ofNodes() []apitypes.Finding {
	var out []apitypes.Finding
	for _, n := range b.out.Nodes {
		f := apitypes.Finding{Node: n.Name}
		switch {
		case n.Unclean:
			f.Kind, f.Critical, f.Text = apitypes.FindingUnclean, true, strings.TrimSuffix("node "+n.Name+" is unclean: "+n.Reason, ": ")
			if n.Phase == string(state.PhaseLost) {
				f.Since = n.Since
			}
		case n.Remote, n.Online && !n.KeptEmpty() && !n.Maintenance && !n.Pending:
			continue
		case n.Online && n.Standby:
			f.Kind, f.Text, f.Since = apitypes.FindingStandby, b.standby(n.Name), b.setAt("standby-"+n.Name)
		case n.Online && n.StandbyOnFail:
			f.Kind, f.Text = apitypes.FindingFailure, "node "+n.Name+" runs nothing, for a resource failed there (on-fail = standby); when it is mended: crm resource cleanup"
		case n.Online && n.Maintenance:
			f.Kind, f.Text, f.Since = apitypes.FindingMaintenance, "node "+n.Name+" is in maintenance", b.setAt("maintenance-"+n.Name)
		case n.Phase == "" && n.Membership == "":
			f.Kind, f.Text = apitypes.FindingOffline, NotJoined(n.Name)
		default:
			f.Kind, f.Text, f.Since = apitypes.FindingOffline, "node "+n.Name+" is offline", n.Since
		}
		out = append(out, f)
	}
	return out
}

// setAt is when an operator made a node's setting; zero if the configuration makes it.
func (b *statusBuilder) setAt(id string) time.Time {
	for _, m := range b.out.Manual {
		if m.Kind == "node" && m.ID == id {
			return m.At
		}
	}
	return time.Time{}
}

func (b *statusBuilder) standby(node string) string {
	text := "node " + node + " is in standby"
	if why := b.state.Settings.Nodes[node].Quarantine; why != "" {
		text += ": it was " + why + "; when it is mended: crm node online " + node
	}
	return text
}

func (b *statusBuilder) ofFencing() []apitypes.Finding {
	var out []apitypes.Finding
	for _, x := range b.out.Fencing {
		f := apitypes.Finding{Kind: apitypes.FindingFencing, Text: "node " + x.Target + " is being fenced", Node: x.Target, Since: x.Begun}
		if x.LastError != "" {
			f.Critical, f.Text = true, fmt.Sprintf("fencing of %s failed: %s", x.Target, x.LastError)
		}
		out = append(out, f)
	}
	return out
}

// asideRules are those of reasons that are the cause of a blocked action only if it has no other.
var asideRules = []string{"standby", "offline", "down-since", control.RuleSpared, control.RuleRetried, control.RuleUntried}

func (b *statusBuilder) ofResources() []apitypes.Finding {
	var out []apitypes.Finding
	for _, x := range b.out.Blocked {
		text := strings.TrimSpace(x.Task+" "+x.Resource) + " " + onNode(x.Node) + "is blocked"
		// That one node is away is seldom why none can run it.
		main := max(0, slices.IndexFunc(x.Reasons, func(why policy.Reason) bool { return !slices.Contains(asideRules, why.Rule) }))
		for i, why := range x.Reasons {
			if i == main {
				text += ": " + why.Text
			} else if why.Rule == control.RuleSpared || why.Rule == control.RuleRetried || why.Rule == control.RuleUntried {
				text += "; " + why.Text
			}
		}
		f := apitypes.Finding{Kind: apitypes.FindingBlocked, Critical: true, Text: text, Node: x.Node, Resource: x.Resource}
		if at := downSince(b.state, x.Resource); at > 0 {
			f.Since = time.Unix(at, 0).UTC()
		}
		out = append(out, f)
	}
	for _, x := range b.out.Failures {
		if x.Reason != "" && x.Reason == lookup.DegradedOn(b.unusual, state.BaseName(x.Resource), x.Node) { // nothing has failed, and ofDegraded has it
			continue
		}
		out = append(out, apitypes.Finding{
			Kind: apitypes.FindingFailure, Text: fmt.Sprintf("%s of %s failed on %s", x.Operation, x.Resource, x.Node),
			Detail: strings.TrimSuffix(x.Result+": "+x.Reason, ": "), Node: x.Node, Resource: x.Resource, Since: x.At,
		})
	}
	return out
}
