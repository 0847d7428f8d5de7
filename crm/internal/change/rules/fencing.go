package rules

import (
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/fault"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// LastFenceDevice tells of the nodes that can be fenced now, and could not be any more.
var LastFenceDevice = guard.Rule{
	Code: "last-fence-device", Level: finding.Ask,
	Meaning: "After the change, no fence device protects a node. No resource can start there, and its running resources stay down if the node is lost.",
	Remedy:  "Add or start another device for that node first.",
	Judge: func(c *guard.Case) {
		if text := c.Plan.ExposedText(); text != "" && c.Cluster.Quorum { // without quorum the devices stop with all else
			if c.Verb == guard.Stop {
				text = "without " + c.Resource + " " + text
			}
			c.Report(c.Resource, c.Plan.Exposed[0], "%s", text)
		}
	},
}

// UnprovenDevice finds the change of a fence device that has no node to run on, while a node depends on it.
var UnprovenDevice = guard.Rule{
	Code: "device-unproven", Level: finding.NeedsForce, On: guard.Apply, AtCommit: true,
	Meaning: "The change modifies a fence device that is not running. The cluster relies on that device only because of an earlier successful test. The change discards the test result, so nodes lose their protection, and a rollback does not restore it.",
	Remedy:  "First allow the device to run on a node; 'crm explain DEVICE' shows why it does not. Alternatively, apply the change with -F, and then run 'crm fence test NODE'.",
	Judge: func(c *guard.Case) {
		if c.Plan.ExposedText() == "" {
			return
		}
		devices := lookup.FenceDevices(c.From)
		for _, change := range c.Plan.Changes {
			wanted := func(p policy.Placement) bool { return p.Resource == change.ID && (lookup.Active(p) || p.Disabled) }
			if change.Sign == config.Changed && devices[change.ID] && !slices.ContainsFunc(c.Running, wanted) {
				c.Report(change.ID, c.Plan.Exposed[0], "%s is not running, so its new definition cannot be tested; no resource could start on %s until a test passes: see 'crm explain %[1]s'",
					change.ID, strings.Join(c.Plan.Exposed, ", "))
			}
		}
	},
}

// UnprotectedStop finds a service that is driven off a node to which it could not come back.
var UnprotectedStop = guard.Rule{
	Code: "stop-unprotected", Level: finding.NeedsForce, On: guard.Evict | guard.Move | guard.Leave, Refuses: guard.Evict,
	Meaning: "A service would stop on a node that no fence device protects, and no protected node can run it. Resources do not start on unprotected nodes, so it would stay down.",
	Remedy:  "Fix fencing first: see 'crm doctor'.",
	Judge: func(c *guard.Case) {
		devices := lookup.FenceDevices(c.From)
		for _, m := range c.Moves {
			if len(m.From) == 0 || devices[m.Resource] || !decide.FencingEnabled(c.Before.Input.Config) {
				continue
			}
			goesOn := len(m.To) > 0 && len(c.Before.Exposed([]string{m.To[0].Node}))+len(c.Before.NotYetProtected([]string{m.To[0].Node})) == 0
			if why := c.Before.Unprotected(m.From[0].Node); why != "" && !goesOn {
				c.Report(m.Resource, m.From[0].Node, "%s would stop, and could not start again on %s or any other node: %s", m.Resource, m.From[0].Node, why)
			}
		}
	},
}

// TargetMayLosePower finds a service that would move to a node which an abandoned fencing may still power off.
var TargetMayLosePower = guard.Rule{
	Code: fault.PendingOff, Level: finding.NeedsForce,
	Judge: func(c *guard.Case) {
		for _, name := range mapkeys.Sorted(c.From.Nodes) {
			for _, f := range c.From.Nodes[name].Faults().Of(fault.PendingOff) {
				there := func(p policy.Placement) bool { return p.Node == f.Object }
				for _, m := range c.Moves {
					if len(m.From) > 0 && slices.ContainsFunc(m.To, there) && !slices.ContainsFunc(m.From, there) {
						c.Report(m.Resource, f.Object, "%s would move to %s, but an earlier request of %s may still power that node off: wait until this warning clears in 'crm status'", m.Resource, f.Object, name)
					}
				}
			}
		}
	},
}

// MayNotStartAgain tells the same of a stop that is asked for.
var MayNotStartAgain = guard.Rule{
	Code: "may-not-start-again", Level: finding.Warn, On: guard.Stop, Lists: guard.Notes,
	Meaning: "The resource runs on a node that no fence device protects. If the resource is stopped, it cannot start on that node again.",
	Remedy:  "Fix fencing: see 'crm doctor'.",
	Judge: func(c *guard.Case) {
		exposed := c.Before.Exposed(lookup.ActiveNodes(c.From, c.Running, c.Resource))
		if len(exposed) > 0 && !lookup.FenceDevices(c.From)[c.Resource] {
			c.Report(c.Resource, "", "%s may not start again: %s", c.Resource, exposed[0].Text)
		}
	},
}

// DeviceReleases tells of the interruptions that have waited for the start of a fence device.
var DeviceReleases = guard.Rule{
	Code: "device-releases-change", Level: finding.Warn, On: guard.Start, Lists: guard.Notes,
	Meaning: "An earlier change is on hold until a fence device starts. Starting the device applies that change, which interrupts services.",
	Remedy:  "Start the device when an interruption is acceptable.",
	Judge: func(c *guard.Case) {
		if lookup.FenceDevices(c.From)[c.Resource] && slices.ContainsFunc(c.Plan.Actions, health.Interrupts) {
			c.Report(c.Resource, "", "an earlier change was on hold until a fence device started: the cluster now %s", health.Deeds(c.Plan.Actions))
		}
	},
}

// FencingUntested names the nodes whose fencing a configuration changes.
var FencingUntested = guard.Rule{
	Code: "fencing-not-tried", Level: finding.Note, On: guard.Apply,
	Meaning: "The change assigns different fence devices to a node, and they have not been tested. A device can appear healthy even if it maps the node to the wrong power outlet.",
	Remedy:  "Run 'crm doctor' to test the devices without switching anything off.",
	Judge: func(c *guard.Case) {
		if nodes := c.Command.SetConfig.Unproven; len(nodes) > 0 {
			c.Report("", nodes[0], "the fencing of %s is not tested with this change: run 'crm doctor' to test it without powering off any node", strings.Join(nodes, ", "))
		}
	},
}

// MajorityNeeded refuses to fence a node without which nothing can be decided.
var MajorityNeeded = guard.Rule{
	Code: "majority-needed", Level: finding.NeedsForce, On: guard.Fence, Refuses: guard.Fence,
	Meaning: "Fencing this node would leave the cluster without quorum. All services would stop until the node is back, and if it stays off, the cluster could not switch it on again.",
	Remedy:  "Wait until the other nodes are back.",
	Judge: func(c *guard.Case) {
		if name := c.Nodes[0]; c.Command.FenceBegin != nil && (slices.Contains(c.Cluster.NeededNodes(), name) || soonNeeds(c.Cluster, c.From, name)) {
			c.Report("", name, "without node %s there is no quorum: all services would stop until it is back; wait for the other nodes, or override with --force", name)
		}
	},
}

// soonNeeds reports whether there is no majority without a node once the daemons that are ending, or have just
// ended, are missed. Until then the membership counts those as up. Of two voters one goes on alone.
func soonNeeds(c apitypes.Cluster, st *state.State, name string) bool {
	staying, departing, votes := 0, 0, false
	for _, m := range c.Members {
		switch n := st.Nodes[m.Name]; {
		case !m.Voter || m.State != "up":
		case m.Name == name:
			votes = n != nil && n.Phase != state.PhaseDown
		case n != nil && n.Incarnation == m.Incarnation && (n.Leaving || n.Phase == state.PhaseDown):
			departing++
		default:
			staying++
		}
	}
	return votes && departing > 0 && c.Voters > 2 && 2*staying <= c.Voters
}

// KeepRunning warns of the reboot that often follows a standby.
var KeepRunning = guard.Rule{
	Code: "node-needed", Level: finding.Warn, On: guard.Standby, Lists: guard.Notes,
	Meaning: "The node's resources are moved off, but the node is still needed for quorum while another node is offline.",
	Remedy:  "Do not stop or reboot this node until the other node is back.",
	Judge: func(c *guard.Case) {
		if name := c.Nodes[0]; c.Cluster.Voters > 2 && slices.Contains(c.Cluster.NeededNodes(), name) {
			c.Report("", name, "do not stop or reboot %s yet: another node is offline, so the cluster would lose quorum and all services would stop", name)
		}
	},
}
