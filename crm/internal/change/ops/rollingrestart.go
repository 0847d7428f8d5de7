package ops

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roller"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

func plannedTurns(turns []roller.ServiceTurn) (out []apitypes.PlannedTurn) {
	for _, t := range turns {
		out = append(out, apitypes.PlannedTurn{Node: t.Node, Text: t.String(), Stops: t.Stops, AffectsOthers: len(t.Handover) > 0 || len(t.Stops) > len(t.Restart)+len(t.Parameters)})
	}
	return out
}

// restartRolling starts or aborts a rolling restart. It first rehearses every turn on the current state.
func (r *Request) restartRolling(name string, req apitypes.ResourceRequest) (*apitypes.Change, error) {
	const week = 7 * 24 * 3600 * 1000
	st, q, dry := r.Backend.State(), req.Rolling, *r
	switch {
	case req.Node != "" || min(q.DrainMS, q.TimeoutMS) < 0 || max(q.DrainMS, q.TimeoutMS) > week:
		return nil, apitypes.Errorf(apitypes.BadRequest, "a rolling restart cannot be limited to one node, and its time limits must not exceed a week")
	case q.Abort && (!st.ServiceRoll.Open() || st.ServiceRoll.Restart != name):
		return nil, apitypes.Errorf(apitypes.NotApplicable, "no rolling restart of %s is in progress", name)
	case q.Abort:
		return r.Record(name, "aborted the rolling restart of "+name, state.Command{SteerRoll: &state.SteerRoll{Roll: st.ServiceRoll.ID, Abort: true}})
	}
	start := &state.StartRoll{Spec: roller.ServiceDefaults(), Nodes: r.activeOn(name)}
	start.Restart, start.Force, start.Settle, start.DrainLimit = name, req.Force, 0, time.Duration(q.DrainMS)*time.Millisecond
	start.Timeout = cmp.Or(time.Duration(q.TimeoutMS)*time.Millisecond, start.Timeout)
	if dry.DryRun = true; len(start.Nodes) < 2 {
		if _, err := dry.restart(name, apitypes.ResourceRequest{Force: req.Force}); err != nil {
			return nil, err
		}
		return nil, apitypes.Errorf(apitypes.NotApplicable, "%s runs on only one node, so a rolling restart cannot keep it available: restart it without --rolling", name)
	}
	turns := roller.PlanRestart(st, r.World(), start.Spec)
	plan := &apitypes.Plan{Index: st.Index, Base: st.Config.Version, Turns: plannedTurns(turns)}
	for _, t := range turns {
		if len(t.Handover) > 0 {
			if _, err := dry.move(t.Handover[0], apitypes.ResourceRequest{Force: req.Force}); err != nil {
				return nil, err
			}
			continue
		}
		c, err := dry.restart(name, apitypes.ResourceRequest{Node: t.Node, Force: req.Force})
		if err != nil {
			return nil, err
		}
		plan.Findings = append(plan.Findings, lists.Filter(c.Plan.Findings, func(f finding.Finding) bool { return len(t.Drains) == 0 || !slices.Contains(c.Plan.Resets, f.Text) })...)
	}
	answer, err := r.Record(name, name+" restarts on one node at a time", state.Command{StartRoll: start})
	if err == nil && r.DryRun {
		answer.Plan = plan
	}
	return answer, err
}
