package mariadb

import (
	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// MainProcess is the server of a resource as this agent has last seen it, or 0.
func (a *Agent) MainProcess(req agents.Request) int {
	s := settings{name: replicated.BaseName(req.Resource)}
	if pid := int(a.holds.Of(s.name).pid.Load()); isServer(pid, a.mark(s)) {
		return pid
	}
	return 0
}
