package rules

import (
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/scheduler"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// RunGoesOn finds the runs that outlast a change which concerns them.
var RunGoesOn = guard.Rule{
	Code: "run-goes-on", Level: finding.Warn,
	Meaning: "A job's run continues after its node has entered standby, or after the job was removed.",
	Remedy:  "Wait for the run to finish before you switch the node off, or stop it with 'crm job stop'.",
	Judge: func(c *guard.Case) {
		for _, name := range mapkeys.Sorted(c.To.Jobs.Jobs) {
			if was, j := c.From.Jobs.Jobs[name], c.To.Jobs.Jobs[name]; j.Removed && was != nil && !was.Removed {
				c.Report("", "", "job %s is removed, but still finishes %s: use 'crm job stop %[1]s' to stop it now", name, plain.Count(len(j.Active)+len(j.Waiting), "run"))
			}
		}
		for _, node := range c.Nodes {
			for _, d := range c.To.Jobs.On(node) {
				if p := scheduler.PlaceAt(scheduler.Places(d.Job.Spec, c.To, c.After.Plan), node); p.Drains && p.Wrong == "" && d.Job.OnDrain != "stop" {
					c.Report("", node, "run %d of job %s continues on %s for up to ten minutes, and is then stopped", d.Run.ID, d.Job.Name, node)
				}
			}
		}
	},
}
