package outcome

import (
	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/internal/proc"
)

// Probe corrects the result of a monitor. A probe that would say "not running" fails while members are left,
// because no stop follows that answer. One does follow the failure of a recurring monitor.
func Probe(f proc.Family, req agents.Request, r agents.Result) agents.Result {
	if req.Interval > 0 || r.Code != agents.NotRunning {
		return r
	}
	switch left, err := f.Members(); {
	case err != nil:
		return Of(agents.ErrGeneric, "%v", err)
	case len(left) > 0:
		return Of(agents.ErrGeneric, "the resource is not running, but has leftover processes: %s", proc.Describe(left))
	}
	return r
}
