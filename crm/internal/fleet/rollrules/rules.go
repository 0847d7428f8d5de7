// Package rollrules contains the rules that check a proposed change for its effect on rolls. It performs no I/O.
package rollrules

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
)

// RollStartsCopy finds a roll command that starts a single-instance resource on a node where it is stopped.
var RollStartsCopy = guard.Rule{
	Code: "roll-starts-copy", Level: finding.NeedsForce, On: guard.Roll,
	Meaning: "The command given to 'crm roll' would start a second copy of a systemd unit that the cluster runs on only one node.",
	Remedy:  "Use 'crm resource restart', or 'systemctl try-restart', which restarts the unit only where it is running.",
	Judge: func(c *guard.Case) {
		start, config := c.Command.StartRoll, c.From.Config.Policy
		if config == nil {
			return
		}
		for _, r := range static.StartedBy(config.Resources, strings.Join(start.Command, " ")) {
			stopped := func(node string) bool { return start.Drain || !c.From.Nodes[node].MayRun(r.ID) }
			if i := slices.IndexFunc(start.Nodes, stopped); i >= 0 {
				c.Report(r.ID, start.Nodes[i], "the command would start a second copy of %s on %s: use 'systemctl try-restart %s'", r.ID, start.Nodes[i], r.Type)
			}
		}
	},
}

// RollNeedsStandby finds a node that would get resources and jobs in the middle of its upgrade or just before its reboot.
var RollNeedsStandby = guard.Rule{
	Code: "roll-needs-standby", Level: finding.NeedsForce, On: guard.Online,
	Meaning: "A rolling change is running its command on a drained node, or is rebooting it. That would interrupt resources and jobs that start on the node now.",
	Remedy:  "Wait for the node's turn to finish, or cancel the rolling change with 'crm roll abort'.",
	Judge: func(c *guard.Case) {
		for _, node := range c.Nodes {
			if r := c.From.Roll; r.NeedsEmpty(node) && c.From.InStandby(node) {
				c.Report("", node, "roll %d is changing or rebooting %s, and would interrupt anything that starts there: see 'crm roll status'", r.ID, node)
			}
		}
	},
}
