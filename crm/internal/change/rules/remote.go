package rules

import (
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
)

// RemoteNodeVotes finds a member that is declared remote although it may vote.
var RemoteNodeVotes = guard.Rule{
	Code: "remote-node-votes", Level: finding.Refuse, On: guard.Apply | guard.Restore, Refuses: guard.Apply | guard.Restore,
	Meaning: `A node with kind = "remote" runs no fence device, so it must never vote: a majority of such nodes could not fence the others.`,
	Remedy:  "Run 'crm cluster leave' on the node and join it again with --observer, or remove its kind. Run 'crm cluster recover' only on a node that is not remote.",
	Judge: func(c *guard.Case) {
		for _, m := range c.Cluster.Members {
			if (!m.Observer || m.Voter) && c.To.Config.Policy.IsRemoteNode(m.Name) && !c.From.Config.Policy.IsRemoteNode(m.Name) {
				c.Report("", m.Name, "%s may vote, so it cannot be a remote node: run 'crm cluster leave' there, and join it again with --observer", m.Name)
			}
		}
	},
}
