package systemd

import "time"

// SetGrace shortens the wait for leftovers, before the agent's first operation.
func (a *Agent) SetGrace(d time.Duration) { a.grace = d }

// BeginReload makes the agent believe that a daemon-reload is in progress.
func (a *Agent) BeginReload() { a.reloadEnds.Store(time.Now().Add(defaultUnitTimeout).UnixNano()) }
