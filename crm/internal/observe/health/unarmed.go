package health

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/fencejob"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/fencing"
	"github.com/holdfast-ha/holdfast/fencing/builtin/watchdogonly"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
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
		if n.Unprotected != "" || !RestsOnUnarmed(b.state, devices, n.Name) {
			continue
		}
		n.Unprotected = UnarmedText(n.Name)
		b.out.Unprotected = append(b.out.Unprotected, n.Unprotected)
		b.warn("%s", n.Unprotected)
	}
}

func UnarmedText(node string) string {
	return fmt.Sprintf("only its watchdog could fence %s, and that is not armed: if it is lost, nothing that it runs starts elsewhere", node)
}

func RestsOnUnarmed(s *state.State, devices []fencing.Device, node string) bool {
	n := s.Nodes[node]
	return n != nil && n.Phase != state.PhaseDown && n.Watchdog.TimeoutMS == 0 && onlyWatchdog(devices, node)
}

// LeftUnarmed are the nodes that a change leaves with nothing but a watchdog device which they have
// already, and which is not armed.
func LeftUnarmed(from, to *state.State, now time.Time) []string {
	if !slices.ContainsFunc(fencejob.Devices(from.Config.Policy), isWatchdog) {
		return nil
	}
	was, is := fencejob.Devices(from.Effective(now)), fencejob.Devices(to.Effective(now))
	watchdogs := slices.DeleteFunc(slices.Clone(was), func(d fencing.Device) bool { return !isWatchdog(d) })
	return slices.DeleteFunc(mapkeys.Sorted(to.Nodes), func(node string) bool {
		return !onlyWatchdog(watchdogs, node) || RestsOnUnarmed(from, was, node) || !RestsOnUnarmed(to, is, node)
	})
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
