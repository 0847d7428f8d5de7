package postgres

import (
	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/replicated"
)

// MainProcess is the postmaster of a resource that this agent has started or watches, or 0.
func (a *Agent) MainProcess(req agents.Request) int {
	if s := a.holds.Of(replicated.BaseName(req.Resource)).latest.Load(); s != nil {
		if r, _ := look(s.data); r != nil { // one that can not be found is not measured
			return r.pid
		}
	}
	return 0
}
