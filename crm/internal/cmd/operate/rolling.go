package operate

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/submit"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roll"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// rollingResult is the JSON output of a rolling restart.
type rollingResult struct {
	Resource  string        `json:"resource"`
	Restarted []string      `json:"restarted"` // the nodes, in order
	Steps     []rollingStep `json:"steps"`
}

type rollingStep struct {
	Text   string       `json:"text"`
	Events []*api.Event `json:"events,omitempty"`
}

// restartRolling shows the plan of a rolling restart, starts it and follows it. An interrupt aborts the restart.
func restartRolling(ctx context.Context, a *console.App, name string, drainLimit time.Duration) error {
	req := api.ResourceRequest{Force: a.Force, Rolling: &apitypes.RollingRestart{DrainMS: drainLimit.Milliseconds(), TimeoutMS: max(time.Duration(a.Wait).Milliseconds(), 0)}}
	dry, err := a.API().Resource(api.Strictly(ctx), name, "restart", req, true)
	if err != nil {
		return err
	}
	lines, disturbs := []string{dry.Text + ":"}, false
	for _, t := range dry.Plan.Turns {
		lines, disturbs = append(lines, "  "+t.Text), disturbs || t.AffectsOthers
	}
	if err := submit.ReviewSteps(a, lines, dry.Plan.Findings, disturbs); err != nil {
		return err
	}
	began, before := time.Now(), submit.LatestRollout(ctx, a)
	if _, err := a.API().Resource(ctx, name, "restart", req, false); err != nil {
		return err
	}
	out := &rollingResult{Resource: name, Restarted: []string{}}
	err = submit.WatchRollouts(ctx, a, before, func(r *apitypes.RollStatus) { out.follow(ctx, a, r) })
	if ctx.Err() != nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 30*time.Second)
		defer cancel()
		req.Rolling.Abort = true
		if _, err = a.API().Resource(ctx, name, "restart", req, false); err == nil {
			err = exit.Errorf(exit.Failure, "interrupted: the rolling restart was aborted; an operation in progress will finish")
		}
	}
	if err != nil {
		a.Note("%d of %d instances were restarted", len(out.Restarted), len(dry.Plan.Turns))
	}
	if a.Output == console.JSON {
		return cmp.Or(err, a.PrintJSON(out))
	} else if err != nil {
		return err
	}
	return a.Print("%s restarted in %s\n", plain.Count(len(out.Restarted), "instance"), console.Seconds(time.Since(began).Milliseconds()))
}

// follow records the operations of each turn once its restart has been ordered.
func (out *rollingResult) follow(ctx context.Context, a *console.App, r *apitypes.RollStatus) {
	for _, n := range slices.SortedFunc(slices.Values(r.Nodes), func(a, b apitypes.RollNode) int { return cmp.Compare(a.Index, b.Index) }) {
		step := rollingStep{Text: out.Resource + " on " + n.Node + " restarts"}
		if n.Index == 0 || n.Step == string(roll.Running) || r.Resource != out.Resource {
			continue
		}
		if !slices.ContainsFunc(out.Steps, func(s rollingStep) bool { return s.Text == step.Text }) {
			step.Events = submit.EventsOn(ctx, a, &api.Change{Changed: true, Index: n.Index, Object: out.Resource}, n.Node)
			out.Steps = append(out.Steps, step)
		}
		if n.Step == string(roll.Done) && !slices.Contains(out.Restarted, n.Node) {
			out.Restarted = append(out.Restarted, n.Node)
		}
	}
}
