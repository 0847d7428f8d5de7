package api

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/policy"
)

// stranded lists what ran on nodes that are lost and not fenced. The plan has it start
// elsewhere after the fencing, so the plan does not list it as blocked, although it is
// unavailable.
func (b *statusBuilder) stranded() {
	b.sinceWhen()
	for _, n := range b.out.Nodes {
		if !n.Unclean || n.Remote {
			continue
		}
		for _, p := range b.out.Placement {
			if p.Node != n.Name || !active(p) {
				continue
			}
			task, text := policy.TaskStart, fmt.Sprintf("last run on %s, which is lost since %s and not fenced yet", n.Name, n.Since.Format(clock))
			if p.Role == policy.RolePromoted {
				task = policy.TaskPromote
			}
			switch {
			case p.Unmanaged && !n.Maintenance:
				text += "; not managed (maintenance), so the fencing alone starts nothing"
			case !p.Unmanaged && !b.wantedBeside(p):
				continue
			}
			b.out.Stranded = append(b.out.Stranded, policy.Blocked{
				Task: task, Resource: p.Resource, Reasons: []policy.Reason{{Rule: "node-lost", Object: n.Name, Text: text}},
			})
		}
	}
}

// wantedBeside says whether the plan has a resource take the place of a lost one on another
// node. The copies of a clone stand for themselves, but for the promoted one.
func (b *statusBuilder) wantedBeside(lost policy.Placement) bool {
	name, _, clone := strings.Cut(lost.Resource, ":")
	if clone && lost.Role != policy.RolePromoted {
		return false
	}
	return slices.ContainsFunc(b.decision.Plan.Placement, func(p policy.Placement) bool {
		other, _, _ := strings.Cut(p.Resource, ":")
		return other == name && p.Node != lost.Node && active(p) && (!clone || p.Role == policy.RolePromoted)
	})
}
