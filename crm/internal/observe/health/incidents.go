package health

import (
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/internal/observe/health/report"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// One incident may have several findings, because programs look for each by its code: a service is down and its
// monitor has failed; a node is unclean and is being fenced. People get one line for it.

// incidents are the lines for some findings, of which the critical ones come first.
func incidents(found finding.List) (lines []string) {
	down, lost := map[string]bool{}, map[string]int{} // the line of each unclean node
	for _, f := range found {
		at, unclean := lost[f.Node]
		switch name := state.BaseName(f.Resource); {
		case f.Code == OperationFailed && down[name], f.Code == AwaitsFencing && unclean && (found.Has(BeingFenced) || found.Has(FencingSlowed)):
			continue
		case f.Code == BeingFenced && unclean:
			lines[at] += "; it is being fenced"
			continue
		case f.Code == NodeUnclean:
			lost[f.Node] = len(lines)
		case f.Code == Down || f.Code == Blocked || f.Code == CrashLoop:
			down[name] = true
		}
		lines = append(lines, f.Text)
	}
	return lines
}

// waitingMembers are, by the first member of a group that cannot start, the later ones that cannot either.
func waitingMembers(b *report.Builder) map[string][]string {
	blocked := map[string]bool{}
	for _, x := range b.Out.Blocked {
		blocked[x.Resource] = blocked[x.Resource] || x.Task == policy.TaskStart
	}
	out := map[string][]string{}
	for _, group := range b.Config.Resources {
		members := lists.Map(lists.Filter(group.Children, func(r policy.Resource) bool { return blocked[r.ID] }), func(r policy.Resource) string { return r.ID })
		if len(members) > 1 {
			out[members[0]] = members[1:]
		}
	}
	return out
}
