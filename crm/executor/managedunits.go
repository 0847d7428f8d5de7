package executor

import (
	"path"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// probesManagedUnit reports whether an action probes a systemd unit that a file block installs. One change may add
// both the resource and the file, and a probe that came first would fail with "not installed".
func (e *Executor) probesManagedUnit(a *policy.Action) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	r := state.FindResource(e.state.Config.Policy, state.BaseName(a.Resource))
	return r != nil && r.Class == "systemd" && a.Task == policy.TaskMonitor && a.IntervalMS == 0 &&
		slices.ContainsFunc(e.state.Deliveries.Files, func(f state.File) bool {
			return path.Base(f.Path) == r.Type || path.Base(f.Path) == r.Type+".service"
		})
}
