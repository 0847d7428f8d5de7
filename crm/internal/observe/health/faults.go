package health

import (
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// slowDisk finds a write to this node's log that hangs.
func (b *builder) slowDisk() {
	if c := b.cluster; c.DiskAge > 5000 {
		b.warn(DiskSlow, "a write to the disk of %s has been under way for %.1f s", c.Self, float64(c.DiskAge)/1000).on(c.Self)
	}
}

// ownFaults finds what the answering node knows of itself. That is newer than its report in the log.
func (b *builder) ownFaults() {
	c := b.cluster
	for _, f := range apitypes.Ailments(c) {
		switch f.Code {
		case fault.Stalled, fault.Stray: // these have checks of their own
		case fault.TableDamaged, fault.PortClosed:
			b.warnOn(c.Self, f.Code, f.Text)
		default: // its text names the node or the link
			b.found = append(b.found, f)
		}
	}
	b.warnOn(c.Self, fault.StartsAtBoot, c.AtBoot...)
	if lacks := b.ownReport().Of(fault.Lacks...); len(lacks) > 0 && len(c.Unfit) > 0 {
		b.warnOfFaults(c.Self, lacks)
	} else {
		b.warnOn(c.Self, fault.CannotStart, c.Unfit...)
	}
	b.warnOn(c.Self, fault.AlertsLost, c.LostAlerts...)
}

// ownReport is what the log has of this node's faults, with their subjects. Without quorum it may be out of date, and is empty.
func (b *builder) ownReport() fault.List {
	if n := b.state.Nodes[b.cluster.Self]; b.cluster.Quorum && n != nil && n.Phase == state.PhaseMember {
		return n.Faults()
	}
	return nil
}

// reportedFaults finds what the other members have reported of themselves, and the disks that are mounted outside the cluster.
func (b *builder) reportedFaults() {
	for _, name := range mapkeys.Sorted(b.state.Nodes) {
		n := b.state.Nodes[name]
		aside := n.MountedAside()
		for _, rsc := range mapkeys.Sorted(aside) {
			b.warn(fault.MountedAside, "%s", decide.AsideText(rsc, name, aside[rsc])).about(rsc, name)
		}
		if name != b.cluster.Self && n.Phase == state.PhaseMember {
			b.warnOfFaults(name, n.Faults())
		}
	}
}

// warnOn puts a node's name before sentences that speak of "here".
func (b *builder) warnOn(node string, code finding.Code, texts ...string) {
	for _, text := range texts {
		b.warn(code, "%s: %s", node, text).on(node)
	}
}

func (b *builder) warnOfFaults(node string, faults fault.List) {
	for _, f := range faults.Findings() {
		b.warn(f.Code, "%s: %s", node, f.Text).about(f.Resource, node)
	}
}

// brokenPaths leaves out the answering node, whose status shows the other member as away.
func (b *builder) brokenPaths() {
	for _, p := range BrokenPaths(b.state) {
		if p.Node != b.cluster.Self {
			b.warn(fault.Unheard, "%s", p).on(p.Node)
		}
	}
}

// brokenPath is a member that does not hear another one.
type brokenPath struct{ Node, DeafTo string }

func (p brokenPath) String() string {
	return p.Node + ": it does not hear " + p.DeafTo + ", which is a member: repair the network between them, or the loss of another node may leave no majority"
}

// BrokenPaths are those that members report.
func BrokenPaths(s *state.State) []brokenPath {
	var out []brokenPath
	for _, name := range mapkeys.Sorted(s.Nodes) {
		if n := s.Nodes[name]; n.Phase == state.PhaseMember {
			for _, other := range n.Faults().Of(fault.Unheard).Objects() {
				out = append(out, brokenPath{name, other})
			}
		}
	}
	return out
}
