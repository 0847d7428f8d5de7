package decide

import (
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Pause says that something is not started again yet, because it has failed too often
// in a row.
type Pause struct {
	Resource string // its name in the history
	Node     string
	Failures int // in a row
	Until    time.Time
}

// CrashLoop says that something has failed soon after each of its last starts on a node.
type CrashLoop struct {
	Resource string // its name in the history
	Node     string
	Since    time.Time
	Until    time.Time // it is over then, unless there is another failure
}

// CutsShort says whether the controller does not wait for the end of a pause; see holdsUpOthers.
func (d *Decision) CutsShort(p Pause) bool {
	loops := func(node string) bool {
		return slices.ContainsFunc(d.CrashLoops, func(l CrashLoop) bool { return l.Resource == p.Resource && l.Node == node })
	}
	return slices.ContainsFunc(d.Plan.Actions, func(a policy.Action) bool {
		return a.Task == policy.TaskStart && a.Node == p.Node && HistoryName(a) == p.Resource && HoldsUpOthers(d, a, loops)
	})
}

// HoldsUpOthers says whether a start is that of a clone's instance, and something on another node waits
// for it although another instance is well. A promotion, and what follows the clone, wait for all its
// starts, so a long pause of one broken replica would delay a failover. loops says whether the instance on
// a node is in a crash loop.
func HoldsUpOthers(d *Decision, start policy.Action, loops func(node string) bool) bool {
	name := state.BaseName(start.Resource)
	well := slices.ContainsFunc(d.Plan.Current, func(p policy.Placement) bool {
		return state.BaseName(p.Resource) == name && p.Node != start.Node && p.Role != policy.RoleStopped && !p.Failed && !loops(p.Node)
	})
	if !well {
		return false
	}
	waits := Behind(d.Plan.Actions, func(a *policy.Action) bool { return a.ID == start.ID })
	return slices.ContainsFunc(d.Plan.Actions, func(a policy.Action) bool {
		return waits[a.ID] && a.Kind == policy.ResourceAction && Begins(a.Task) && a.Node != start.Node
	})
}
