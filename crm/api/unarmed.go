package api

import (
	"fmt"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/fencejob"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/builtin/watchdogonly"
)

// unarmed warns of nodes that only their watchdog could fence, and whose watchdog is not armed.
// Such a fence device starts and answers all the same: it does nothing but wait.
func (b *statusBuilder) unarmed() {
	devices := fencejob.Devices(b.state.Config.Policy)
	if !b.out.Options.Fencing || !slices.ContainsFunc(devices, isWatchdog) {
		return
	}
	for i := range b.out.Nodes {
		n := &b.out.Nodes[i]
		st := b.state.Nodes[n.Name]
		if st == nil || st.Phase == state.PhaseDown || st.Watchdog.TimeoutMS > 0 || n.Unprotected != "" || !onlyWatchdog(devices, n.Name) {
			continue
		}
		n.Unprotected = fmt.Sprintf("only its watchdog could fence %s, and that is not armed: if it is lost, nothing that it runs starts elsewhere", n.Name)
		b.out.Unprotected = append(b.out.Unprotected, n.Unprotected)
		b.warn("%s", n.Unprotected)
	}
}

func isWatchdog(d fencing.Device) bool { return d.Agent == watchdogonly.Name }

// onlyWatchdog reports whether a node has fence devices, and all of them rely on its watchdog alone.
func onlyWatchdog(devices []fencing.Device, node string) (only bool) {
	for _, d := range devices {
		if _, _, ok := d.Plug(node); ok && !d.Disabled {
			if only = isWatchdog(d); !only {
				break
			}
		}
	}
	return only
}
