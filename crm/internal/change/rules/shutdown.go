package rules

import (
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roll"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// ShutdownUnclean finds a node that cannot leave with the others.
var ShutdownUnclean = guard.Rule{
	Code: "shutdown-unclean", Level: finding.NeedsForce, On: guard.Shutdown,
	Meaning: "A node is lost and not fenced, so the state of its resources is unknown. If you stop the cluster now, the shutdown will stall until that node is fenced. If the cluster is in maintenance, the node will instead be fenced after the cluster next starts.",
	Remedy:  "Wait until the node has been fenced. Alternatively, switch the machine off and run 'crm node confirm-off NODE'.",
	Judge: func(c *guard.Case) {
		for _, name := range mapkeys.Sorted(c.From.Nodes) {
			if c.From.Nodes[name].Phase == state.PhaseLost {
				c.Report("", name, "%s is lost and not fenced, so it cannot stop with the other nodes; switch it off, then run: crm node confirm-off %[1]s", name)
			}
		}
	},
}

// ShutdownBreaksRoll finds a command of a roll that would be cut off.
var ShutdownBreaksRoll = guard.Rule{
	Code: "shutdown-breaks-roll", Level: finding.NeedsForce, On: guard.Shutdown,
	Meaning: "A rolling change is running on a node. Stopping the cluster would interrupt its command, such as a package upgrade.",
	Remedy:  "Wait for the rolling change to finish, or cancel it with 'crm roll abort'.",
	Judge: func(c *guard.Case) {
		if r := c.From.Roll; r.Open() && r.Stopped == "" && len(r.In(roll.Out...)) > 0 {
			c.Report("", "", "roll %d is changing %s, and would be interrupted: see 'crm roll status'", r.ID, strings.Join(r.In(roll.Out...), ", "))
		}
	},
}

// ShutdownFewerVoters finds a node whose vote is suspended, and which therefore cannot help to start the cluster again.
var ShutdownFewerVoters = guard.Rule{
	Code: "shutdown-fewer-voters", Level: finding.Ask, On: guard.Shutdown,
	Meaning: "A fenced node does not count towards quorum until it has been back online for 10 s. If you stop the cluster now, it can start again only when a majority of the other nodes are up.",
	Remedy:  "Bring the fenced node back online before you stop the cluster. Otherwise, make sure to boot the other nodes when you start the cluster again.",
	Judge: func(c *guard.Case) {
		for _, m := range c.Cluster.Members {
			if m.Rests {
				c.Report("", m.Name, "%s lost its vote when it was fenced: a majority of the other nodes must be up to start the cluster again", m.Name)
			}
		}
	},
}

// ShutdownKeeps finds what goes on running when the cluster has stopped.
var ShutdownKeeps = guard.Rule{
	Code: "shutdown-keeps", Level: finding.NeedsForce, On: guard.Shutdown,
	Meaning: "A resource that is unmanaged or in maintenance keeps running when the cluster stops. When the cluster starts again, the resource cannot run elsewhere until its node has rejoined.",
	Remedy:  "End the maintenance first, or use 'crm resource manage'.",
	Judge: func(c *guard.Case) {
		d, err := c.Decide(c.To)
		if err != nil {
			return
		}
		devices := lookup.FenceDevices(c.To)
		for _, p := range d.Plan.Current {
			if name := state.BaseName(p.Resource); p.Unmanaged && lookup.Active(p) && !devices[name] {
				c.Report(name, p.Node, "%s would keep running on %s, as it is unmanaged or in maintenance", name, p.Node)
			}
		}
	},
}
