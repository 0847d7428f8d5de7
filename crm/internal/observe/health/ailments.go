package health

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// ailing tells what other nodes have said of themselves, and that acl blocks wait for a review.
func (b *statusBuilder) ailing() {
	if AclsWait(&b.state.Config) {
		b.warn("%s", AclsWaitText)
	}
	for _, text := range slices.Concat(b.cluster.AtBoot, b.cluster.Unfit, b.cluster.LostAlerts) {
		b.warn("%s: %s", b.out.Node, text)
	}
	for _, name := range mapkeys.Sorted(b.state.Nodes) {
		n := b.state.Nodes[name]
		aside := n.MountedAside()
		for _, rsc := range mapkeys.Sorted(aside) {
			b.warn("%s", control.AsideText(rsc, name, aside[rsc]))
		}
		if name == b.out.Node || n.Phase != state.PhaseMember {
			continue
		}
		for _, text := range DescribeStrays(b.state, name, n.Strays()) {
			b.warn("%s: %s", name, text)
		}
		for _, text := range n.Faults().Sentences() {
			b.warn("%s: %s", name, text)
		}
	}
	for _, p := range BrokenPaths(b.state) {
		if p.Node != b.out.Node {
			b.warn("%s", p)
		}
	}
}
