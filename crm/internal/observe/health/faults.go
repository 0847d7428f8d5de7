package health

import (
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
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

// brokenPath is that one member does not hear another.
type brokenPath struct{ Node, DeafTo string }

func (p brokenPath) String() string {
	return p.Node + ": it does not hear " + p.DeafTo + ", which is a member: repair the network between them, or the loss of another node may leave no majority"
}

// BrokenPaths are those of which members have told.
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

// CouldNotRun says what a node lacks for some resources.
func CouldNotRun(resources []string, why string) string { return fault.CouldNotRun(resources, why) }

// StartDoubts names the resources that move to a node which has said that it could not run them.
func StartDoubts(st *state.State, moves []lookup.Movement) []string {
	var out []string
	for _, m := range moves {
		for _, to := range m.To {
			if why := unfitFor(st.Nodes[to.Node], m.Resource); why != "" {
				out = append(out, fmt.Sprintf("%s would fail to start on %s: %s", m.Resource, to.Node, why))
			}
		}
	}
	return out
}

func unfitFor(n *state.Node, resource string) string {
	if n == nil {
		return ""
	}
	for _, f := range n.Faults().Of(fault.Lacks...).About(resource) {
		return f.Text
	}
	return ""
}
