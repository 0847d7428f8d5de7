package process

import "github.com/holdfast-ha/holdfast/agents"

// MainProcess is the process that runs a resource's command, or 0.
func (a *Agent) MainProcess(req agents.Request) int {
	s, _ := a.settings(req) // the pid file's place is right in any case
	if f, err := a.look(s.pidfile, false); err == nil && f.alive {
		return f.main.pid
	}
	return 0
}
