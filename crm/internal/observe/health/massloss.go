package health

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// FenceQueue returns the nodes that wait for their turn to be fenced after a mass loss, and a message about them.
func FenceQueue(st *state.State, c apitypes.Cluster, d *decide.Decision, now time.Time) (queue []string, text string) {
	if !c.Quorum {
		return nil, ""
	}
	b := &builder{state: st, cluster: c, now: now}
	queue = decide.FenceQueue(st, d.Plan, func(node string) bool {
		return slices.ContainsFunc(c.Members, func(m apitypes.Member) bool { return m.Name == node && (m.State == "suspect" || m.State == "lost") })
	})
	queue = slices.DeleteFunc(queue, func(node string) bool { // ColdStart reports these
		return !b.awaitedUntil(policy.NodeView{Name: node, Unclean: true}).IsZero()
	})
	if len(queue) == 0 {
		return nil, ""
	}
	rate := decide.FenceRateOf(st)
	return queue, fmt.Sprintf("over a third of the nodes fell silent, so fencing is limited to %d nodes every %v (%d waiting); check the network", rate.Nodes, rate.Interval, len(queue))
}

// slowedFencing reports a mass loss.
func (b *builder) slowedFencing() {
	if queue, text := FenceQueue(b.state, b.cluster, b.decision, b.now); len(queue) > 0 {
		b.critical(FencingSlowed, "%s", text)
	}
}
