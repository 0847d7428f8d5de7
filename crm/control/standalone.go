package control

import (
	"maps"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// startsStandalone reports whether an action starts an address that a node without quorum may have taken by itself.
func (t *turn) startsStandalone(a policy.Action) bool {
	if a.Task != policy.TaskStart || a.Protected || !static.IsVIP(policy.Resource{Class: a.Class, Type: a.Type}) {
		return false
	}
	if t.standalone == nil {
		t.standalone = map[string]bool{}
		for _, top := range static.Standalone(t.c.state.Config.Policy) {
			maps.Copy(t.standalone, state.Descendants(&top))
		}
	}
	return t.standalone[a.Resource]
}

// awaitsHandBack reports whether such a start must wait. A node that joins may restore quorum, and the other nodes then
// need a moment to report their addresses.
func (t *turn) awaitsHandBack(a policy.Action) (waits bool) {
	if !t.startsStandalone(a) || len(t.c.state.Nodes) < 2 {
		return false
	}
	for _, n := range t.c.state.Nodes {
		waits = n.Phase == state.PhaseMember && t.afterwards(joinKey(n), time.Second, "long enough") == "" || waits
	}
	return waits
}
