package health

import (
	"slices"

	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/crm/internal/service/db/dbhealth"
)

// NoFailover is the code of a resource that would not survive the loss of a node.
const NoFailover finding.Code = "no-failover"

var lossCodes = []finding.Explanation{
	{Code: NoFailover, Meaning: "If the named node were lost, the resource would not start or be promoted on another node.", Remedy: "Remove the cause that the message names; see 'crm plan --if node-fail=NODE'. If the resource belongs to one node, forbid the other nodes in the configuration."},
}

// losses leaves out the resources whose failure or lack of a replica is already reported.
func losses(b *report.Builder) {
	for _, l := range b.Outlook.Losses {
		told := func(f finding.Finding) bool {
			return f.Resource == l.Resource && (f.Code == dbhealth.NoTakeover || f.Code == MirrorDegraded || f.Level == finding.Critical)
		}
		if b.Cluster.Quorum && len(b.Placed[l.Resource]) > 0 && !slices.ContainsFunc(b.Found, told) {
			b.Warn(NoFailover, "%s", joinCause(l.Resource+" would not recover from the loss of "+l.Node, l.Why)).About(l.Resource, l.Node).WithFix("crm plan --if node-fail=" + l.Node)
		}
	}
}
