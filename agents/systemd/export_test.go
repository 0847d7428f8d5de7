package systemd

import "time"

// SetGrace shortens the wait for leftovers, before the agent's first operation.
func (a *Agent) SetGrace(d time.Duration) { a.grace = d }
