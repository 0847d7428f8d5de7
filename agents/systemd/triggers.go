package systemd

import (
	"cmp"
	"context"
	"slices"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
)

// A timer, path, socket or automount unit stays active whatever becomes of the unit that it starts. If that one has
// failed, the resource is degraded: a restart or a move of the trigger would not help.

// triggerSuffixes are the types of such units.
var triggerSuffixes = []string{".timer", ".path", ".socket", ".automount"}

// byTriggered judges an active trigger by the last run of what it starts.
func (a *Agent) byTriggered(ctx context.Context, u unit) agents.Result {
	var why string
	err := a.do(ctx, func(l *link) error {
		var names []string
		var began uint64
		if err := l.getAll(ctx, u.path, []property{{unitIface, "Triggers", &names}, {unitIface, "ActiveEnterTimestampMonotonic", &began}}); err != nil {
			return err
		}
		units, _, err := l.findAll(ctx, slices.DeleteFunc(names, a.isManaged))
		for _, other := range units {
			s, changes, err := l.lookOnce(ctx, other)
			if err != nil {
				return err
			}
			why = cmp.Or(why, a.lastRun(u, began, other, s, changes[1]))
		}
		return err
	})
	switch {
	case err != nil:
		return lost(ctx, "check of the units started by "+u.name, err)
	case why != "":
		return outcome.Of(agents.Degraded, "%s", why)
	}
	return outcome.OK()
}

// triggering is one activation of a trigger.
type triggering struct {
	began  uint64 // by systemd's monotonic clock
	failed string // why the last run in it has failed
}

// lastRun says why a triggered unit has failed, or is "". A failure from before the trigger's start does not count.
// systemd forgets a result when the next run begins, so a job's is remembered until that run is over. The server
// behind a socket is well as soon as it is up.
func (a *Agent) lastRun(trigger unit, began uint64, u unit, s snapshot, changed uint64) string {
	a.mu.Lock()
	defer a.mu.Unlock()
	last := a.triggered[u.id]
	switch isJob := suffixOf(trigger.id) == ".timer" || suffixOf(trigger.id) == ".path"; {
	case !s.up() && s.failure() != "" && changed >= began && s.Active != "inactive":
		last = triggering{began, u.name + ", which is triggered by " + trigger.name + ", has failed: " + s.failure()}
		a.triggered[u.id] = last
	case last.began != began, s.down(), s.up() && !isJob:
		delete(a.triggered, u.id)
		return ""
	}
	return last.failed
}
