package health

import (
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// lateHeartbeat is how long after a fencing a heartbeat may be one that was already on its way.
const lateHeartbeat = 3 * time.Second

// doubts lists the fence devices that were wrong, and the nodes that run although they were fenced.
func (b *statusBuilder) doubts() {
	for _, d := range b.state.FenceDoubts {
		b.out.FenceDoubts = append(b.out.FenceDoubts, apitypes.FenceDoubt{Device: d.Device, Target: d.Target, Hit: d.Hit, Foreign: d.Foreign, Text: d.Text, At: lookup.Time(d.At)})
	}
	for _, m := range b.cluster.Members {
		n := b.state.Nodes[m.Name]
		if n != nil && n.Phase == state.PhaseDown && n.Fenced && m.State == "up" && m.Boot == n.Boot && (m.Name == b.cluster.Self || m.LastHeard.Sub(lookup.Time(n.Since)) > lateHeartbeat) {
			b.warn("node %s was fenced and still runs: it can join again only after a reboot", m.Name)
		}
	}
}
