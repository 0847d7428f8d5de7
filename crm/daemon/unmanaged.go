package daemon

import (
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/crm/control"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// unmanagedCache caches the decision that says which resources are unmanaged. A starting daemon asks
// that for each resource, and a thousand decisions would take longer than the failure timeout.
type unmanagedCache struct {
	mu   sync.Mutex
	last *control.Decision // or nil
}

// leftAlone reports whether a resource is unmanaged on this node.
func (d *Daemon) leftAlone(resource string) bool {
	h := &d.unmanagedCache
	h.mu.Lock()
	defer h.mu.Unlock()
	if now := time.Now(); !stillValid(h.last, d.machine.State(), resource, now) {
		is, err := d.Decision(now)
		if err != nil {
			return false
		}
		h.last = is
	}
	return h.last.LeavesAlone(resource, d.name)
}

// stillValid reports whether an earlier decision is still valid for a resource.
//
// Invariant: a change of the configuration, the operators' settings, the nodes or the resource
// invalidates it. In maintenance an operator may move an address to another node, and a stale
// decision would put it back.
func stillValid(d *control.Decision, s *state.State, resource string, now time.Time) bool {
	return d != nil && now.Sub(d.At) < time.Second && // rules may depend on the time
		d.Index >= max(s.Changed["config"], s.Changed["nodes"], s.Changed["rsc:"+resource])
}
