package executor

import (
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
)

// Role says what this node runs of a resource, by what its agent said last: [agents.OK] for an
// instance that is started, [agents.RunningMaster] for one that is promoted, else
// [agents.NotRunning]. The number of a clone's instance is left out.
func (e *Executor) Role(resource string) agents.Code {
	e.mu.Lock()
	defer e.mu.Unlock()
	for name, w := range e.monitored {
		if base, _, _ := strings.Cut(name, ":"); base == resource {
			return w.role()
		}
	}
	return agents.NotRunning
}

// role is the resource's role while all monitors agree to it.
func (w *MonitoredResource) role() agents.Code {
	said := []int64{w.found}
	for _, r := range w.Recurring {
		if r.last.Operation != "" {
			said = append(said, r.last.RC)
		}
	}
	for _, rc := range said {
		if agents.Code(rc).Healthy() != agents.Code(w.expected).Healthy() {
			return agents.NotRunning
		}
	}
	return agents.Code(w.expected).Healthy()
}
