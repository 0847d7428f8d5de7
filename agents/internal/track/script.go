package track

import (
	"context"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/internal/outcome"
	"github.com/holdfast-ha/holdfast/internal/check"
)

// readScript reads a resource of the agent "track".
func (a *Agent) readScript(req agents.Request) (t test, out []agents.Problem) {
	script, problems := check.NewTracked(req.Params)
	for _, p := range problems {
		out = append(out, agents.Problem{Parameter: p.Argument, Text: "parameter " + p.Argument + ": " + p.Text})
	}
	c := script.WithSecrets(a.secrets).WithMark(a.recordOf(req).mark())
	return test{
		attribute: nameOf(req), initial: script.Initial, interval: script.Interval,
		run: func(ctx context.Context, v verdict) verdict { return v.after(c.Run(ctx, check.Target{}), c) },
		judge: func(v verdict) agents.Result {
			if script.Reports && v.Why != "" {
				return outcome.Of(agents.Degraded, "the tracked script fails: %s", v.Why)
			}
			return outcome.OK()
		},
	}, out
}

// after returns the verdict after one more run of a script. One that can not be run has failed.
func (v verdict) after(a check.Answer, c check.Check) verdict {
	result, needed, why := check.Passes, c.PassAfter, ""
	if !a.OK {
		result, needed, why = check.Fails, c.FailAfter, a.Text
	}
	if v.against++; v.Result == "" || v.Result == result || v.against >= needed {
		v = verdict{Result: result, Why: why}
	}
	v.answer = a.Text
	return v
}
