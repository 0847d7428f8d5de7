package executor

import (
	"context"
	"strings"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// offersReload is the action by which an agent takes over changed parameters while its
// resource runs (OCF resource agent API 1.1). "reload" is something else there: it has the
// service read its own configuration again.
const offersReload agents.Action = "reload-agent"

// restartParams are the parameters of an agent whose change needs a restart, as a list for
// the history; "" if any change does. So a change of all others is a reload.
//
// A list without a name is a blank and not empty: then no change needs a restart.
func restartParams(m *agents.Metadata) string {
	if !m.Offers(offersReload) {
		return ""
	}
	var names []string
	for _, p := range m.Parameters {
		if !p.Reloadable {
			names = append(names, p.Name)
		}
	}
	if len(names) == len(m.Parameters) {
		return ""
	}
	return " " + strings.Join(names, " ")
}

// RunsWith adds to a result which of the parameters need a restart when they change: the
// decisions know nothing of agents.
func RunsWith(m *agents.Metadata, op *state.Operation, rec policy.OpRecord) policy.OpRecord {
	if names := restartParams(m); names != "" && saysHowItRuns(op, rec) {
		rec.RestartParams, rec.RestartDigest = names, policy.ParameterDigest(op.Action.Params, names)
	}
	return rec
}

// saysHowItRuns reports whether a result establishes the parameters with which the resource
// runs.
func saysHowItRuns(op *state.Operation, rec policy.OpRecord) bool {
	if op.Action.IntervalMS > 0 || rec.Status != policy.OpDone {
		return false
	}
	switch op.Action.Task {
	case policy.TaskStart, policy.TaskPromote, policy.TaskMigrateFrom, policy.TaskReload:
		return rec.RC == int64(agents.OK)
	case policy.TaskMonitor:
		return runs(rec.RC)
	}
	return false
}

// runsWith is RunsWith for an agent of this node. Without metadata the resource is not
// reloadable: a restart is never wrong.
func (e *Executor) runsWith(ctx context.Context, op *state.Operation, rec policy.OpRecord) policy.OpRecord {
	if !saysHowItRuns(op, rec) {
		return rec
	}
	spec := specOf(op)
	agent, err := e.cfg.Agents(spec)
	if err != nil {
		return rec
	}
	m, err := agent.Metadata(ctx, spec)
	if err != nil {
		return rec
	}
	return RunsWith(m, op, rec)
}
