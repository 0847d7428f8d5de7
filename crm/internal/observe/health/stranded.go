package health

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/internal/lookup"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/plain"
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
			if p.Node != n.Name || !lookup.Active(p) {
				continue
			}
			task, text := policy.TaskStart, fmt.Sprintf("last run on %s, which is lost since %s and not fenced yet", n.Name, n.Since.Format(lookup.TimeFormat))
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
	b.behindFencing()
}

// behindFencing adds the other starts and promotions that wait for a failed fencing, and warns of what runs
// now and would wait, too.
func (b *statusBuilder) behindFencing() {
	named, waiting := map[string]bool{}, lookup.BehindFailedFencing(b.state, b.decision)
	for _, x := range b.out.Stranded {
		named[state.BaseName(x.Resource)] = true
	}
	for _, id := range mapkeys.Sorted(waiting) {
		if x := waiting[id]; (x.Task == policy.TaskStart || x.Task == policy.TaskPromote) && !named[state.BaseName(x.Resource)] {
			named[state.BaseName(x.Resource)] = true
			b.out.Stranded = append(b.out.Stranded, x)
		}
	}
	for _, node := range mapkeys.Sorted(b.state.Fencing) {
		if !lookup.FencingFails(b.state, node) {
			continue
		}
		var names []string
		devices, without := lookup.FenceDevices(b.state), b.state.Without(node)
		for _, p := range b.out.Placement {
			name := state.BaseName(p.Resource)
			if _, absent := slices.BinarySearch(without, name); lookup.Running(p) && p.Node != node && !absent && !named[name] && !devices[name] {
				named[name], names = true, append(names, name)
			}
		}
		if len(names) > 0 {
			b.warn("it is not certain that %s does not run %s: until it is fenced, nothing of that starts again after a stop or a failure", node, plain.Few(names, 5))
		}
	}
}

// notEmptied warns of failures whose on-fail = standby is not followed.
func (b *statusBuilder) notEmptied() {
	for _, x := range b.decision.NotEmptied {
		b.warn("%s failed on %s, which is not put in standby for that: %s; %s", x.Resource, x.Node, x.Why, x.WayOut)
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
		return other == name && p.Node != lost.Node && lookup.Active(p) && (!clone || p.Role == policy.RolePromoted)
	})
}
