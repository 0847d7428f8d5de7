package health

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Without a majority the state is what this node last heard: it may be hours old, and nobody has
// written into it that a node was lost since. Invariant: a status then says of a node that it is
// online only if this one hears it, and of a resource that it is started only where that can
// still be so.

// ownBoot is the boot of this machine, as its daemon knows it.
func (b *statusBuilder) ownBoot() uint64 {
	for _, m := range b.cluster.Members {
		if m.Name == b.cluster.Self {
			return m.Boot
		}
	}
	return 0
}

// sinceBoot takes out of the present what ran on this node before it booted, and what it has ended
// by itself since it has no majority.
func (b *statusBuilder) sinceBoot() {
	self := b.state.Nodes[b.cluster.Self]
	if b.cluster.Quorum || self == nil {
		return
	}
	boot := b.ownBoot()
	booted := boot != 0 && self.Boot != boot
	b.out.Placement = slices.Clone(b.out.Placement)
	for i := range b.out.Placement {
		p := &b.out.Placement[i]
		ended := booted || b.cluster.MayRun != nil && !b.cluster.MayRun[p.Resource] && !b.cluster.MayRun[state.BaseName(p.Resource)]
		if p.Node == b.cluster.Self && lookup.Active(*p) && ended {
			*p = policy.Placement{Resource: p.Resource, Role: policy.RoleStopped, Disabled: p.Disabled, Unmanaged: p.Unmanaged, Orphaned: p.Orphaned}
		}
		if p.Node == b.cluster.Self && p.Role == policy.RolePromoted && (b.cluster.Demoted[p.Resource] || b.cluster.Demoted[state.BaseName(p.Resource)]) {
			p.Role = policy.RoleUnpromoted
		}
	}
}

// unheard lays over a node what this one knows by itself, and says whether it did.
func (b *statusBuilder) unheard(v *policy.NodeView, m apitypes.Member) bool {
	n := b.state.Nodes[v.Name]
	if b.cluster.Quorum || v.Name == b.cluster.Self || v.Remote || n == nil || n.Phase == state.PhaseDown || m.State == "up" || m.State == "suspect" {
		return false
	}
	if b.cluster.Starting && !v.Unclean {
		v.Online, v.Pending, v.Reason = false, true, "it is not heard yet"
		return true
	}
	v.Online, v.Pending, v.Unclean, v.Reason = false, false, true, "it is not heard"
	if !m.LastHeard.IsZero() {
		v.Reason = fmt.Sprintf("it was last heard at %s", m.LastHeard.UTC().Format("15:04:05 MST"))
	}
	return true
}

// asOf warns that all else is of the time when a majority was last here.
func (b *statusBuilder) asOf() {
	if at := lookup.Time(b.state.Clock); !b.cluster.Quorum && !at.IsZero() {
		b.warn("what is said of other nodes and their resources is as of %s: nobody here knows what happened since", at.Format("2006-01-02 15:04:05 MST"))
	}
}

// awaited says whom a node without quorum waits for, and what else helps. The nodes that are up may be most of all and still
// too few: one that was fenced has no vote until it has been back for a while.
func (b *statusBuilder) awaited() {
	var away []string
	for _, m := range b.cluster.Members {
		if m.State != "up" && m.Name != b.cluster.Self && !m.Observer {
			away = append(away, m.Name)
		}
	}
	if b.cluster.Quorum || b.cluster.Alone.Refused() {
		return
	}
	if len(away) > 0 && !b.cluster.Starting {
		text := "no quorum without " + strings.Join(away, " or ")
		if 2*len(away) < len(b.cluster.Members) {
			text += " (a node that was fenced or has just joined has no vote yet, and may not know that)"
		}
		b.warn("%s: start the daemon or the machine there, or repair the network", text)
	}
	b.warn("%s", b.cluster.WithoutQuorum())
}

// lastMajority warns while no further node may go. An operator who stops the daemons of one
// node after the other for an upgrade would end all services with the next one.
func (b *statusBuilder) lastMajority() {
	needed, away := b.cluster.NeededNodes(), []string{}
	for _, m := range b.cluster.Members {
		n := b.state.Nodes[m.Name]
		runs := n != nil && n.Phase == state.PhaseMember && b.cluster.LongUnheard(m, b.now) // see BrokenPaths
		if m.State != "up" && !m.Witness && !runs {
			away = append(away, m.Name)
		}
	}
	if b.cluster.Quorum && b.cluster.Voters > 2 && len(needed) > 0 && len(away) > 0 {
		b.warn("without one of %s there is no majority, and all services end: before one of them is stopped, start %s", strings.Join(needed, ", "), strings.Join(away, ", "))
	}
}
