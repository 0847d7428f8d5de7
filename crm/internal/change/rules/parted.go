package rules

import (
	"github.com/holdfast-ha/holdfast/crm/internal/change/guard"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/language/lint"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health"
)

// The configuration has long had these dangers. The rules find the change with which the harm comes.
var (
	LeavesDisk    = parts(lint.MountRemoved, "%s would run on %s without %s, and use the local disk instead: put both into one group, %[3]s first")
	LeavesPath    = parts(lint.PathOnMount, "%s would run on %s without its file system %s: put both into one group, %[3]s first")
	LeavesService = parts(lint.UntiedAddress, "%s would be on %s without %s, so its clients reach no service: put both into one group")
)

// parts is a rule that finds a resource which comes to run without one that it needs. The format gets the resource,
// its node and the other one.
func parts(code finding.Code, format string) guard.Rule {
	return guard.Rule{
		Code: code, Level: finding.NeedsForce, Refuses: guard.Evict | guard.Move | guard.Leave, Lists: guard.Notes | guard.Doubts,
		Judge: func(c *guard.Case) {
			if len(c.Actions) == 0 {
				return
			}
			for _, f := range finding.List(guard.Shared(c, dangersAfter)).Of(code) {
				if node := health.RunsWithout(f, c.After.Plan.Placement); node != "" && node != health.RunsWithout(f, c.Running) {
					c.Report(f.Resource, node, format, f.Resource, node, f.Object)
				}
			}
		},
	}
}

type dangers finding.List

func dangersAfter(c *guard.Case) dangers { return dangers(health.Dangers(&c.To.Config)) }
