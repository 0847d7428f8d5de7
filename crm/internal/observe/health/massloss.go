package health

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// FenceQueue returns the nodes that wait for their turn to be fenced after a mass loss, and a message about them.
func FenceQueue(st *state.State, c apitypes.Cluster, d *decide.Decision, now time.Time) (queue []string, text string) {
	if !c.Quorum {
		return nil, ""
	}
	b := &report.Builder{State: st, Cluster: c, Now: now}
	queue = decide.FenceQueue(st, d.Plan, func(node string) bool {
		return slices.ContainsFunc(c.Members, func(m apitypes.Member) bool { return m.Name == node && (m.State == "suspect" || m.State == "lost") })
	})
	queue = slices.DeleteFunc(queue, func(node string) bool { // ColdStart reports these
		return !awaitedUntil(b, policy.NodeView{Name: node, Unclean: true}).IsZero()
	})
	if len(queue) == 0 {
		return nil, ""
	}
	rate := decide.FenceRateOf(st)
	return queue, fmt.Sprintf("over a third of the nodes fell silent, so fencing is limited to %d nodes every %v (%d waiting); check the network", rate.Nodes, rate.Interval, len(queue))
}

// slowedFencing reports a mass loss.
func slowedFencing(b *report.Builder) {
	if queue, text := FenceQueue(b.State, b.Cluster, b.Decision, b.Now); len(queue) > 0 {
		b.Critical(FencingSlowed, "%s", text)
	}
}
