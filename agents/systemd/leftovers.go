package systemd

import (
	"context"
	"errors"
	"slices"
	"syscall"
	"time"

	"github.com/godbus/dbus/v5"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
	"github.com/holdfast-ha/holdfast/internal/proc"
)

// A unit can be down while processes of it run on: with KillMode=process or none, with SendSIGKILL=no, or when they
// hang in the kernel (systemd.kill(5)). They stay in its control group, where systemd still lists them.
//
// Invariant: a stop succeeds, and a start begins, only when that list is empty.

// leftoverGrace is how long such processes have after SIGTERM, unless the unit forbids systemd to kill them.
const leftoverGrace = 10 * time.Second

// leftovers are the processes of a unit that is down.
func (a *Agent) leftovers(ctx context.Context, u unit) (pids []int, err error) {
	if suffixOf(u.id) != ".service" && suffixOf(u.id) != ".mount" {
		return nil, nil
	}
	var listed []struct {
		Group   string
		PID     uint32
		Command string
	}
	err = a.do(ctx, func(l *link) error {
		c, err := l.call(ctx, managerPath, managerIface+".GetUnitProcesses", u.id)
		if err != nil {
			return err
		}
		return c.Store(&listed)
	})
	if refusal, ok := errors.AsType[dbus.Error](err); ok && refusal.Name == busName+".NoSuchUnit" {
		return nil, nil // systemd forgets only a unit without processes
	}
	for _, p := range listed {
		if !processGone(int(p.PID)) {
			pids = append(pids, int(p.PID))
		}
	}
	return pids, err
}

// endLeftovers ends the processes of a unit that is down.
func (a *Agent) endLeftovers(ctx context.Context, u unit) agents.Result {
	for {
		pids, err := a.leftovers(ctx, u)
		if err == nil && len(pids) == 0 {
			return outcome.OK()
		}
		if err == nil {
			a.log.Warn("the unit is stopped but has leftover processes; killing them", "unit", u.name, "pids", pids)
			family := proc.Family{Also: func(s proc.Stat) bool { return slices.Contains(pids, s.PID) }}
			err = family.End(ctx, syscall.SIGTERM, a.graceOf(ctx, u))
		}
		if err != nil {
			return lost(ctx, "cleanup of the leftover processes of "+u.name, err)
		}
	}
}

// graceOf is how long the leftovers of a unit have before they are killed.
func (a *Agent) graceOf(ctx context.Context, u unit) time.Duration {
	kills := true
	_ = a.do(ctx, func(l *link) error { // without an answer the default holds
		return l.getAll(ctx, u.path, []property{{interfaces[suffixOf(u.id)], "SendSIGKILL", &kills}})
	})
	deadline, _ := ctx.Deadline()
	if !kills {
		return time.Until(deadline) * 3 / 4
	}
	return min(time.Until(deadline)/2, a.grace)
}

// notRunning is the result of a monitor of a unit that is down.
func (a *Agent) notRunning(ctx context.Context, u unit, s snapshot, why string) agents.Result {
	switch pids, err := a.leftovers(ctx, u); {
	case err != nil:
		return lost(ctx, "monitor of "+u.name, err)
	case len(pids) > 0 && !s.between():
		return outcome.Of(agents.ErrGeneric, "%s is %s, but has leftover processes such as %d%s", u.name, s, pids[0], after(": ", why))
	}
	return agents.Result{Status: agents.Done, Code: agents.NotRunning, Reason: why}
}
