package control

import (
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// keepStopped sets target-role = Stopped on a resource that was active on several nodes
// with multiple-active = stop_only. Once it has stopped, later decisions could not tell why
// and would start it. An operator starts it after checking the data.
func (t *turn) keepStopped(d *decide.Decision) {
	for _, name := range d.Plan.KeepStopped {
		if t.c.state.Settings.Resources[name].TargetRole != "" || t.moving(name) {
			continue
		}
		stopped := string(policy.RoleStopped)
		if t.propose("keep stopped "+name, state.Command{SetResource: &state.SetResource{Resource: name, TargetRole: &stopped}}) {
			t.note("%s was active on several nodes: it stays stopped until an operator starts it (multiple-active = stop_only)", name)
		}
	}
}

// moving says whether a resource may seem to be on two nodes only because it migrates.
func (t *turn) moving(name string) bool {
	for _, op := range t.c.state.Pending {
		if state.BaseName(op.Action.Resource) == name && state.Changes(op.Action.Task) {
			return true
		}
	}
	for _, n := range t.c.state.Nodes {
		if h := n.History[name]; h != nil {
			if last, _ := h.LastRecord(name); strings.HasPrefix(last.Operation, "migrate") {
				return true
			}
		}
	}
	return false
}
