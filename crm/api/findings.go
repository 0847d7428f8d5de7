package api

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Finding is one reason why a cluster is not OK.
type Finding struct {
	Kind     FindingKind `json:"kind"`
	Critical bool        `json:"critical,omitempty"`
	Text     string      `json:"text"`
	Detail   string      `json:"detail,omitempty"` // what the agent said of a failure
	Node     string      `json:"node,omitempty"`
	Resource string      `json:"resource,omitempty"`
	Since    time.Time   `json:"since,omitzero"`
}

// FindingKind says what a finding is about. Later versions may add kinds.
type FindingKind string

// The kinds of findings.
const (
	FindingQuorum      FindingKind = "quorum"
	FindingUnclean     FindingKind = "unclean"
	FindingOffline     FindingKind = "offline"
	FindingStandby     FindingKind = "standby"
	FindingMaintenance FindingKind = "maintenance" // of a node, or without one of the cluster
	FindingFencing     FindingKind = "fencing"
	FindingBlocked     FindingKind = "blocked"
	FindingFailure     FindingKind = "failure" // it ends with a cleanup
	FindingCrashLoop   FindingKind = "crash-loop"
	FindingDown        FindingKind = "down"     // a resource has failed, and its recovery is not over
	FindingFailing     FindingKind = "failing"  // it counts as started, and its monitor or check fails now
	FindingUnproven    FindingKind = "unproven" // its check has not passed yet, within the grace
	FindingDegraded    FindingKind = "degraded"
	FindingOther       FindingKind = "other"
)

// judge lists the findings, the critical ones first, and finds the one word for them all.
func (b *statusBuilder) judge() {
	var all []Finding
	if a := b.cluster.Alone; a.Refused() { // the rest is about a cluster that goes on without this node
		b.warnings = []string{a.String()}
		all = []Finding{{Kind: FindingQuorum, Critical: true, Text: a.String()}}
	} else {
		loops := append(b.ofFailingPromotions(), b.ofCrashLoops()...)
		all = slices.Concat(b.ofCluster(), b.ofNodes(), b.ofFencing(), loops, b.ofVirtualServers(), b.ofObjections(), ofStrays(b.state), b.ofResources(), b.ofUnwatched(b.config.Resources))
		if b.out.Options.Maintenance {
			all = append(all, Finding{Kind: FindingMaintenance, Text: "the cluster is in maintenance", Since: milli(b.state.Settings.Cluster.At)})
		}
		for _, text := range b.warnings {
			critical := slices.ContainsFunc(all, func(f Finding) bool { return f.Critical && f.Text == text })
			if !critical && (text != b.cluster.Takeover() || b.cluster.Quorum) { // ofCluster has that one
				all = append(all, Finding{Kind: FindingOther, Text: text})
			}
		}
		for _, f := range loops {
			b.warnings = append(b.warnings, f.Text)
		}
		for _, f := range slices.Concat(ofDegraded(b.unusual), b.ofUnpromoted(), b.ofHeldPromotions(), b.ofPartedFollowers(), b.ofUnmanaged(), b.ofHeldUnserved(), ofReach(b.state, b.now)) { // no other part of the status has these
			all, b.warnings = append(all, f), append(b.warnings, f.Text)
		}
		for _, f := range b.ofOutages(all) {
			if all = append(all, f); f.Kind == FindingFailing { // its line among the resources says "Started"
				b.warnings = append(b.warnings, f.Text)
			}
		}
	}
	b.out.Health = OK
	for _, critical := range []bool{true, false} {
		for _, f := range all {
			if f.Critical == critical {
				b.out.Findings, b.out.Reasons = append(b.out.Findings, f), append(b.out.Reasons, f.Text)
			}
		}
	}
	if len(all) > 0 {
		b.out.Health = Warning
		if b.out.Findings[0].Critical {
			b.out.Health = Failed
		}
	}
}

func (b *statusBuilder) ofCluster() []Finding {
	var out []Finding
	for _, d := range b.out.FenceDoubts {
		out = append(out, Finding{Kind: FindingFencing, Critical: true, Text: d.String(), Node: d.Target, Resource: d.Device, Since: d.At})
	}
	if b.cluster.Stalled {
		out = append(out, Finding{Kind: FindingQuorum, Critical: true, Text: b.cluster.stall(), Node: b.cluster.Self})
	}
	if !b.cluster.Quorum {
		out = append(out, Finding{Kind: FindingQuorum, Critical: true, Text: "no quorum: nothing is started, moved or recovered here"})
	}
	if a := b.cluster.Alone; a == AloneFencing || a == AloneWaiting || a == AloneNotYet {
		out = append(out, Finding{Kind: FindingQuorum, Critical: a != AloneNotYet, Text: b.cluster.Takeover()})
	}
	return out
}

func (b *statusBuilder) ofNodes() []Finding {
	var out []Finding
	for _, n := range b.out.Nodes {
		f := Finding{Node: n.Name}
		switch {
		case n.Unclean:
			f.Kind, f.Critical, f.Text = FindingUnclean, true, strings.TrimSuffix("node "+n.Name+" is unclean: "+n.Reason, ": ")
			if n.Phase == string(state.PhaseLost) {
				f.Since = n.Since
			}
		case n.Remote, n.Online && !n.KeptEmpty() && !n.Maintenance && !n.Pending:
			continue
		case n.Online && n.Standby:
			f.Kind, f.Text, f.Since = FindingStandby, b.standby(n.Name), b.setAt("standby-"+n.Name)
		case n.Online && n.StandbyOnFail:
			f.Kind, f.Text = FindingFailure, "node "+n.Name+" runs nothing, for a resource failed there (on-fail = standby); when it is mended: crm resource cleanup"
		case n.Online && n.Maintenance:
			f.Kind, f.Text, f.Since = FindingMaintenance, "node "+n.Name+" is in maintenance", b.setAt("maintenance-"+n.Name)
		case n.Phase == "" && n.Membership == "":
			f.Kind, f.Text = FindingOffline, notJoined(n.Name)
		default:
			f.Kind, f.Text, f.Since = FindingOffline, "node "+n.Name+" is offline", n.Since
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

func (b *statusBuilder) ofFencing() []Finding {
	var out []Finding
	for _, x := range b.out.Fencing {
		f := Finding{Kind: FindingFencing, Text: "node " + x.Target + " is being fenced", Node: x.Target, Since: x.Begun}
		if x.LastError != "" {
			f.Critical, f.Text = true, fmt.Sprintf("fencing of %s failed: %s", x.Target, x.LastError)
		}
		out = append(out, f)
	}
	return out
}

// asideRules are those of reasons that are the cause of a blocked action only if it has no other.
var asideRules = []string{"standby", "offline", "down-since", control.RuleSpared, control.RuleRetried, control.RuleUntried}

func (b *statusBuilder) ofResources() []Finding {
	var out []Finding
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
		f := Finding{Kind: FindingBlocked, Critical: true, Text: text, Node: x.Node, Resource: x.Resource}
		if at := downSince(b.state, x.Resource); at > 0 {
			f.Since = time.Unix(at, 0).UTC()
		}
		out = append(out, f)
	}
	for _, x := range b.out.Failures {
		if x.Reason != "" && x.Reason == degradedOn(b.unusual, state.BaseName(x.Resource), x.Node) { // nothing has failed, and ofDegraded has it
			continue
		}
		out = append(out, Finding{
			Kind: FindingFailure, Text: fmt.Sprintf("%s of %s failed on %s", x.Operation, x.Resource, x.Node),
			Detail: strings.TrimSuffix(x.Result+": "+x.Reason, ": "), Node: x.Node, Resource: x.Resource, Since: x.At,
		})
	}
	return out
}
