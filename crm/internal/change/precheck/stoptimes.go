package precheck

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// The advice on timeouts goes by the units of the node that reads the configuration. A drop-in with a shorter
// TimeoutStopSec is easily forgotten on one node, which is then fenced when the service hangs. So all are asked,
// and those are named for which a timeout is too short that is enough for another.

// askForStopTimes asks about the units that are new, or whose stop timeout changes.
func (r *Round) askForStopTimes(before, after *policy.Config) {
	slow, enough := remarks{}, map[string]bool{} // enough: the resource's timeout suits some node
	r.judges = append(r.judges, func() finding.List {
		return slices.DeleteFunc(slow.findings(), func(f finding.Finding) bool { return !enough[f.Resource] })
	})
	ruledOut := sync.OnceValue(func() func(resource, node string) bool {
		next := *r.state
		next.Config.Policy, next.Removed = after, nil
		return policy.RuledOut(next.AsConfigured(r.now))
	})
	known := map[string]time.Duration{}
	state.EachResource(before, func(res *policy.Resource) {
		if res.Class == "systemd" {
			known[res.ID] = config.Timeout(before, *res, policy.TaskStop)
		}
	})
	state.EachResource(after, func(res *policy.Resource) {
		if res.Class != "systemd" {
			return
		}
		timeout := config.Timeout(after, *res, policy.TaskStop)
		if timeout == known[res.ID] && r.cases[res.ID] == nil {
			return
		}
		q := AskStopTime.about(res.ID, "unit", res.Type)
		q.Timeout = timeout
		for _, node := range r.members() {
			r.ask(node, q, func(a Answer) {
				if a.Reason == "" {
					enough[res.ID] = true
				} else if !ruledOut()(res.ID, node) && !ruledOut()(res.ID+":0", node) { // in a clone, only instances have names
					slow.note(node, a, finding.Finding{Resource: res.ID})
				}
			})
		}
	})
}

// stopTime answers without a reason if the timeout is enough.
func (m Machine) stopTime(ctx context.Context, q Question) Answer {
	unit := agents.Spec{Class: "systemd", Type: q.Params["unit"]}
	agent, err := m.Agents(unit)
	if err != nil {
		return Answer{Code: agents.ErrInstalled}
	}
	meta, err := agent.Metadata(ctx, unit)
	if err != nil || ctx.Err() != nil {
		return Answer{Code: agents.ErrGeneric}
	}
	for _, def := range meta.Actions {
		if def.Name == policy.TaskStop && def.Timeout > q.Timeout {
			return Answer{Reason: fmt.Sprintf("%s needs a stop timeout of %gs there, and %s has %gs, after which the node is fenced; "+
				"give the unit the same TimeoutStopSec on all nodes, and run 'systemctl daemon-reload'", unit.Type, def.Timeout.Seconds(), q.Resource, q.Timeout.Seconds())}
		}
	}
	return Answer{}
}
