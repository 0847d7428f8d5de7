package health

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Without quorum the state is what this node last heard. It may be hours old, and it does not record nodes that were lost since.
// Invariant: the status then calls a node online only if this one hears it, and a resource started only where it can still run.

// placeWithoutQuorum shows as stopped or demoted what this node has ended by a boot, or by itself since it lost quorum.
func placeWithoutQuorum(b *report.Builder) {
	self := b.State.Nodes[b.Cluster.Self]
	if b.Cluster.Quorum || self == nil {
		return
	}
	booted := slices.ContainsFunc(b.Cluster.Members, func(m apitypes.Member) bool { return m.Name == b.Cluster.Self && m.Boot != 0 && m.Boot != self.Boot })
	b.Out.Placement = slices.Clone(b.Out.Placement)
	for i := range b.Out.Placement {
		p := &b.Out.Placement[i]
		ended := booted || b.Cluster.MayRun != nil && !b.Cluster.MayRun[p.Resource] && !b.Cluster.MayRun[state.BaseName(p.Resource)]
		if p.Node == b.Cluster.Self && lookup.Active(*p) && ended {
			*p = policy.Placement{Resource: p.Resource, Role: policy.RoleStopped, Disabled: p.Disabled, Unmanaged: p.Unmanaged, Orphaned: p.Orphaned}
		}
		if p.Node == b.Cluster.Self && p.Role == policy.RolePromoted && (b.Cluster.Demoted[p.Resource] || b.Cluster.Demoted[state.BaseName(p.Resource)]) {
			p.Role = policy.RoleUnpromoted
		}
	}
}

// placeStandalone shows the resources that this node has started or stopped by itself. Their instances on silent nodes
// count as stopped.
func placeStandalone(b *report.Builder) {
	own, self := b.Cluster.Standalone, b.Cluster.Self
	if own == nil {
		return
	}
	places := slices.Clone(b.Out.Placement)
	for i, p := range places {
		runs, managed := own[state.BaseName(p.Resource)]
		heard := slices.ContainsFunc(b.Cluster.Members, func(m apitypes.Member) bool { return m.Name == p.Node && m.State == "up" })
		if single := p.Resource == state.BaseName(p.Resource); managed && (p.Node == self || single && runs || !heard && (!single || slices.Contains(b.Cluster.Unserved, p.Resource))) {
			places[i] = policy.Placement{Resource: p.Resource, Role: policy.RoleStopped, Disabled: p.Disabled, Unmanaged: p.Unmanaged}
		}
	}
	for name, runs := range own {
		if i := slices.IndexFunc(places, func(p policy.Placement) bool { return state.BaseName(p.Resource) == name && p.Node == "" }); runs && i >= 0 {
			places[i].Node, places[i].Role = self, policy.RoleStarted
		}
	}
	b.Out.Placement = places
}

// needsQuorum reports whether a loss of quorum stops any resource or job.
func needsQuorum(b *report.Builder) bool {
	return !static.AllStandalone(b.Config) || len(b.Out.Jobs) > 0
}

// unheard reports whether this node has no quorum, and does not hear a node that its state has as a member.
func unheard(b *report.Builder, v policy.NodeView, membership string) bool {
	n := b.State.Nodes[v.Name]
	return !b.Cluster.Quorum && v.Name != b.Cluster.Self && !v.Remote && n != nil && n.Phase != state.PhaseDown && membership != "up" && membership != "suspect"
}

func markUnheard(b *report.Builder, v *policy.NodeView, m apitypes.Member) {
	if b.Cluster.Starting && !v.Unclean {
		v.Online, v.Pending, v.Reason = false, true, "no heartbeat received yet"
		return
	}
	v.Online, v.Pending, v.Unclean, v.Reason = false, false, !b.Out.Options.FencingUnneeded, "no heartbeat received"
	if !m.LastHeard.IsZero() {
		v.Reason = "its last heartbeat was at " + m.LastHeard.UTC().Format("15:04:05 MST")
	}
}

func quorum(b *report.Builder) {
	c := b.Cluster
	if c.Alone.Refused() {
		b.Critical(NodeRefused, "%s", c.Alone)
	}
	if text := c.AddressFault(); text != "" {
		b.Add(fault.AddressMissing, criticalIf(!c.Quorum), "%s: %s", c.Self, text).On(c.Self)
	}
	if stalledMembers(b); c.Stalled && !b.Found.Has(fault.Stalled) {
		b.Critical(fault.Stalled, "%s", c.Stall()).On(c.Self)
	}
	for _, p := range b.Out.Placement {
		if slices.Contains(c.Unserved, p.Resource) && !p.Disabled {
			b.Critical(NoQuorum, "no node answers for %s, and this node cannot start it: see 'journalctl -u holdfast'", p.Resource).About(p.Resource, "")
		}
	}
	if c.Standalone != nil {
		b.Add(NoQuorum, criticalIf(needsQuorum(b)), "no quorum: this node manages only resources with requires = \"nothing\"; changes and the key-value store are unavailable")
	} else if !c.Quorum {
		b.Critical(NoQuorum, "no quorum: this node does not start, move or recover resources")
	}
	if (c.Alone == apitypes.AloneFencing || c.Alone == apitypes.AloneWaiting && !c.Unaddressed() || c.Alone == apitypes.AloneNotYet) && needsQuorum(b) {
		b.Add(CannotGoOnAlone, criticalIf(c.Alone != apitypes.AloneNotYet), "%s", c.Takeover())
	}
}

// stalledMembers finds the members whose heartbeats pass while their streams are cut or their disk hangs. It does not
// depend on the log. Of two members, the one that is cut from more is named, and else the one that does not lead.
func stalledMembers(b *report.Builder) {
	c := b.Cluster
	members := slices.Clone(c.Members)
	slices.SortStableFunc(members, func(x, y apitypes.Member) int {
		if len(x.CutFrom) == len(y.CutFrom) && y.Name == c.Leader {
			return -1
		}
		return len(y.CutFrom) - len(x.CutFrom)
	})
	named := map[string]bool{}
	for _, m := range members {
		if from := slices.DeleteFunc(slices.Clone(m.CutFrom), func(name string) bool { return named[name] }); len(from) > 0 {
			n := b.State.Nodes[m.Name]
			needed := m.Name == c.Leader || slices.Contains(from, c.Leader) && n != nil && n.Phase != state.PhaseDown
			b.Add(fault.Stalled, criticalIf(needed), "heartbeats pass between %s and %s, but TCP messages do not: open the cluster's TCP port in the firewalls", m.Name, strings.Join(from, ", ")).On(m.Name)
			named[m.Name] = true
		}
		if m.DiskHangs {
			b.Warn(DiskSlow, "a write to the disk of %s hangs, so the node cannot run operations; if this persists, it is fenced", m.Name).On(m.Name)
		}
	}
}

// missingVoters says whom a node without quorum waits for, and what else helps. Most nodes may be up and still
// be too few, because a node that was fenced has no vote until it has been back for a while.
func missingVoters(b *report.Builder) {
	c := b.Cluster
	if c.Quorum {
		return
	}
	if at := lookup.Time(b.State.Clock); !at.IsZero() {
		b.Warn(StatusStale, "the status of other nodes and their resources is as of %s, and may be out of date", at.Format(lookup.TimeFormat))
	}
	if c.Unaddressed() { // the other nodes are not the problem
		return
	}
	var away []string
	for _, m := range c.Members {
		if m.State != "up" && m.Name != c.Self && !m.Observer {
			away = append(away, m.Name)
		}
	}
	if len(away) > 0 && !c.Starting && c.WrongAddress() == "" {
		text := "no quorum without " + strings.Join(away, " or ")
		if 2*len(away) < len(c.Members) {
			text += " (a node that was fenced or has just joined may have no vote yet)"
		}
		b.Warn(VotersMissing, "%s: start the missing nodes or their daemons, or repair the network", text)
	}
	if c.Standalone != nil && !needsQuorum(b) && len(away) > 0 && !c.Alone.Refused() && c.WrongAddress() == "" { // only changes wait for quorum
		if c.Alone != "" {
			b.Add(VotersMissing, finding.Note, "to make changes while %s is switched off, run 'crm node confirm-off %[1]s'", away[0])
		}
		return
	}
	if hint := c.Isolation(); hint != "" && c.Alone == apitypes.AloneWaiting {
		b.Warn(VotersMissing, "%s", hint)
	}
	if e := b.Warn(VotersMissing, "%s", c.WithoutQuorum()); c.Alone != "" {
		e.Level = finding.Note // CannotGoOnAlone says the same
	}
}

// noSpareVote warns while no further node may go. In a rolling upgrade, stopping the next daemon would end all services.
func noSpareVote(b *report.Builder) {
	needed, away := b.Cluster.NeededNodes(), []string{}
	for _, m := range b.Cluster.Members {
		n := b.State.Nodes[m.Name]
		runs := n != nil && n.Phase == state.PhaseMember && b.Cluster.LongUnheard(m, b.Now)                                   // see BrokenPaths
		told := n != nil && n.Phase == state.PhaseLost || b.State.Fencing[m.Name] != nil || len(m.CutFrom) > 0 || m.DiskHangs // by findings of their own
		if m.State != "up" && !m.Witness && !runs && !told {
			away = append(away, m.Name)
		}
	}
	if b.Cluster.Quorum && b.Cluster.Voters > 2 && len(needed) > 0 && len(away) > 0 && needsQuorum(b) {
		b.Warn(NoSpareVote, "without %s, quorum requires all of %s: if one more node stops, all services stop; start %[1]s first", strings.Join(away, ", "), strings.Join(needed, ", "))
	}
}
