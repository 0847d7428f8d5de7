// Package jobrules contains the rules that check a proposed change for its effect on jobs and locks. It performs no I/O.
package jobrules

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/scheduler"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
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
		for _, d := range guard.Shared(c, affectedRuns) {
			if node := d.Node; d.StopReason == "" {
				c.Report("", node, "run %d of job %s continues on %s for up to ten minutes, and is then stopped", d.Run.ID, d.Job.Name, node)
			}
		}
	},
}

func affectedRuns(c *guard.Case) []preview.AffectedRun { return c.AffectedRuns() }

// RunStops finds the runs that a change interrupts.
var RunStops = guard.Rule{
	Code: "run-stops", Level: finding.Ask, On: guard.Placing | guard.Shutdown, Lists: guard.Notes,
	Meaning: "The change stops a running job. The run starts again from the beginning, or fails if the job has on-lost = \"fail\". A scheduled run also fails if the job loses its ticket.",
	Remedy:  "Wait until the run has finished. 'crm job pause' prevents new runs in the meantime.",
	Judge: func(c *guard.Case) {
		report := func(run jobstate.Duty, why string) {
			outcome := "has to start again"
			if run.Job.OnLost == "fail" || scheduler.Forfeits(c.To, run.Job.Ticket, run.Run) {
				outcome = "fails"
			}
			c.Report("", run.Node, "run %d of job %s is stopped and %s: %s", run.Run.ID, run.Job.Name, outcome, why)
		}
		down := nodesGoingDown(c)
		for _, node := range down {
			for _, run := range c.From.Jobs.On(node) {
				report(run, node+" goes down")
			}
		}
		if c.Verb == guard.Shutdown {
			return
		}
		for _, run := range guard.Shared(c, affectedRuns) {
			if run.StopReason != "" && !slices.Contains(down, run.Node) {
				report(run.Duty, run.StopReason)
			}
		}
	},
}

// LockHolderStops finds the guarded locks whose holders a change stops.
var LockHolderStops = guard.Rule{
	Code: "lock-holder-stops", Level: finding.Ask, On: guard.Placing | guard.Shutdown, Lists: guard.Notes,
	Meaning: "The change takes down a node on which a command holds a lock through 'crm lock'. The command is not restarted.",
	Remedy:  "Wait until the command has finished.",
	Judge: func(c *guard.Case) {
		nodes := nodesGoingDown(c)
		if c.Verb == guard.Leave {
			nodes = c.Nodes
		}
		for _, node := range nodes {
			for _, name := range c.LocksOn(node) {
				c.Report("", node, "the command that holds lock %.60s on %s is stopped", name, node)
			}
		}
	},
}

// nodesGoingDown returns the members that a change fences, shuts down or assumes to be lost.
func nodesGoingDown(c *guard.Case) []string {
	return lists.Filter(mapkeys.Sorted(c.From.Nodes), func(name string) bool {
		n := c.To.Nodes[name]
		return c.From.Nodes[name].Phase == state.PhaseMember && (n == nil || n.Phase != state.PhaseMember ||
			c.Verb == guard.Fence && slices.Contains(c.Nodes, name) || c.Verb == guard.Shutdown && c.To.Shutdown.UnderWay())
	})
}

// JobRenamed finds the jobs that take over the runs of another name.
var JobRenamed = guard.Rule{
	Code: "job-renamed", Level: finding.Warn, On: guard.Apply | guard.Restore,
	Meaning: "A renamed job keeps its runs and its history, and stays paused if it was paused. Queued runs use the new definition.",
	Remedy:  "If the new job does different work, remove its renamed-from argument.",
	Judge: func(c *guard.Case) {
		renames := c.From.Jobs.Renames(c.To.Jobs.Specs(), c.Cluster.Format < state.JobRulesFormat)
		for _, name := range mapkeys.Sorted(renames) {
			old := c.From.Jobs.Jobs[renames[name]]
			c.Report("", "", "job %s is renamed to %s, and keeps its history and %s", old.Name, name, plain.Count(len(old.Active)+len(old.Waiting), "unfinished run"))
		}
	},
}
