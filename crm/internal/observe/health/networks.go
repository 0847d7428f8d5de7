package health

import (
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
)

// missingNetworks finds nodes that have fewer addresses than the configuration has networks. A witness is often
// elsewhere, and need not have them all.
func missingNetworks(b *report.Builder) {
	networks := len(b.State.Config.Cluster.Priorities)
	var nodes []string
	for _, m := range b.Cluster.Members {
		if !m.Witness && len(m.Addresses) < networks {
			nodes = append(nodes, m.Name)
		}
	}
	if len(nodes) > 0 {
		b.Warn(NetworkMissing, "%d networks are configured, but links are missing on %s: run 'crm cluster address --add-link NODE=ADDRESS...'", networks, strings.Join(nodes, ", "))
	}
}

// spareAddresses finds a change of addresses that is in progress or was interrupted.
func spareAddresses(b *report.Builder) {
	for _, m := range b.Cluster.Members {
		if len(m.SpareAddresses) > 0 {
			b.Warn(AddressChanging, "a change of addresses is not finished: if no command is running, run 'crm cluster address --finish'")
			return
		}
	}
}
