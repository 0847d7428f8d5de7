package daemon

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/systemd"
	"github.com/holdfast-ha/holdfast/policy"
)

// A unit that is enabled starts at each boot of its node. The probe then finds two copies, and the
// one that serves is restarted. So the status warns of such a unit until it is disabled.

// enabledUnits are this node's warnings. Each unit is asked once after a change of the
// configuration or of the nodes, and again for as long as it is enabled.
type enabledUnits struct {
	due []policy.Action // only runStrays uses it

	mu       sync.Mutex
	warnings map[string]string // by resource
}

func (e *enabledUnits) list() []string {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Sorted(maps.Values(e.warnings))
}

// askAgain makes the units among some resources due, and forgets all others.
func (e *enabledUnits) askAgain(all []policy.Action) {
	e.due = slices.DeleteFunc(slices.Clone(all), func(a policy.Action) bool { return a.Class != "systemd" })
	e.mu.Lock()
	defer e.mu.Unlock()
	kept := map[string]string{}
	for _, a := range e.due {
		if text := e.warnings[a.Resource]; text != "" {
			kept[a.Resource] = text
		}
	}
	e.warnings = kept
}

// lookForEnabled asks a few of the units that are due.
func (d *Daemon) lookForEnabled(ctx context.Context) {
	e := &d.enabled
	for range min(strayBatch, len(e.due)) {
		a := e.due[0]
		e.due = e.due[1:]
		r, err := d.askAside(ctx, &a, agents.ValidateAll)
		e.mu.Lock()
		if delete(e.warnings, a.Resource); err == nil && systemd.StartsAtBoot(r) {
			e.warnings[a.Resource], e.due = systemd.BootWarning(r), append(e.due, a)
		}
		e.mu.Unlock()
	}
}
