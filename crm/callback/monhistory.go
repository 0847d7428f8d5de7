package callback

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/times"
	"github.com/holdfast-ha/holdfast/policy"
)

// infinity is Pacemaker's INFINITY as a number.
const infinity = 1000000

// resourceHistory is what one node remembers of one resource.
type resourceHistory struct {
	id          string
	orphan      bool
	threshold   int64 // migration-threshold
	failCount   int64
	lastFailure time.Time
	operations  []policy.OpRecord // oldest first
}

// histories lists the resources that have failed on a node and, if the section is shown, those
// with operations there. v.Status may be narrowed.
func (d display) histories(v snapshot, n api.Node) []*resourceHistory {
	var list []*resourceHistory
	known := resourcesOf(v.Status)
	of := func(name string) *resourceHistory {
		name = known.name(name)
		i := slices.IndexFunc(list, func(h *resourceHistory) bool { return h.id == name })
		if i >= 0 {
			return list[i]
		}
		base := state.BaseName(name)
		h := &resourceHistory{id: name, orphan: state.FindResource(v.Shape, base) == nil}
		h.threshold = cmp.Or(scoreNumber(inherited(v.Shape, base, "migration-threshold")), infinity)
		list = append(list, h)
		return h
	}
	for _, f := range n.FailCounts {
		h := of(f.Resource)
		h.failCount = min(h.failCount+f.Count, infinity)
		h.lastFailure = times.Later(h.lastFailure, f.Last)
	}
	if !d.sections["operations"] || v.state.Nodes[n.Name] == nil {
		return list
	}
	for name, h := range v.state.Nodes[n.Name].History {
		if d.resource != "" && state.FindResource(v.Shape, state.BaseName(name)) == nil {
			continue
		}
		for _, op := range h.Records {
			foundStopped := op.Operation == policy.TaskMonitor && op.IntervalMS == 0 && op.RC == 7
			if !foundStopped {
				of(name).operations = append(of(name).operations, op)
			}
		}
	}
	for _, h := range list {
		slices.SortFunc(h.operations, func(a, b policy.OpRecord) int {
			return cmp.Or(cmp.Compare(a.CallID, b.CallID), cmp.Compare(a.ID, b.ID))
		})
		h.operations = slices.CompactFunc(h.operations, func(a, b policy.OpRecord) bool { return a.CallID == b.CallID && a.RC == b.RC })
	}
	slices.SortFunc(list, func(a, b *resourceHistory) int { return cmp.Compare(a.id, b.id) })
	return list
}

func taskOf(op policy.OpRecord) string {
	if op.Operation == policy.TaskMonitor && op.IntervalMS == 0 {
		return "probe"
	}
	return op.Operation
}

// bans are the constraints that keep a resource off a named node, or make it less likely there.
func (d display) bans(v snapshot) []*policy.Location {
	if !d.sections["bans"] || v.state == nil {
		return nil
	}
	var list []*policy.Location
	for _, c := range slices.Concat(v.state.InForce().Constraints, v.manualRules(false)) {
		if l := c.Location; l != nil && scoreNumber(l.Score) < 0 && d.showsNode(l.Node) && state.FindResource(v.Shape, l.Resource) != nil {
			list = append(list, l)
		}
	}
	return list
}

// scoreNumber is a score as a number; 0 if it is none.
func scoreNumber(text string) int64 {
	score, err := strconv.ParseFloat(text, 64) // it reads INFINITY, too
	if err != nil {
		return 0
	}
	return int64(max(-infinity, min(score, infinity)))
}

// countInstances tells how many instances are disabled, and how many blocked.
func countInstances(st *api.Status) (disabled, blocked int) {
	for _, p := range st.Placement {
		disabled, blocked = disabled+digit(p.Disabled), blocked+digit(p.Blocked)
	}
	return disabled, blocked
}
