package control

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// aloneInput is the engine's input for [LocalStops]: the other nodes are down and run nothing.
// Fencing is off, because nobody can be asked for it: after a failed stop the engine would leave
// all other stops to the fencing of this node.
func aloneInput(s *state.State, now time.Time, self string, all bool) policy.Input {
	own := *s
	own.Nodes = maps.Clone(s.Nodes)
	for name, n := range s.Nodes {
		if name != self {
			own.Nodes[name] = &state.Node{Name: name, Phase: state.PhaseDown}
		} else if n.Phase == state.PhaseLost {
			member := *n
			member.Phase = state.PhaseMember
			own.Nodes[name] = &member
		}
	}
	in := own.Input(now.Truncate(time.Second), self, false)
	in.Config.Options = static.Override(in.Config.Options, "fencing-enabled", "false")
	if all {
		in.Config.Options = static.Override(in.Config.Options, "stop-all-resources", "true")
	}
	return in
}

// tellOfOthers adds the instances on other nodes to the notification variables of the plan.
// They probably still run, and an agent that took itself for the last instance might record
// that it has the newest data.
func (l *LocalStops) tellOfOthers(now time.Time) error {
	notified := func(a policy.Action) bool { return l.local(&a) && a.Meta["notify_active_uname"] != "" }
	if !slices.ContainsFunc(l.plan, notified) {
		return nil
	}
	whole, err := policy.Decide(l.state.Input(now.Truncate(time.Second), l.self, false))
	if err != nil {
		return err
	}
	tops, others := decide.TopsOf(l.state.InForce()), map[*policy.Resource][]policy.Placement{}
	for _, p := range whole.Current {
		if top := tops[state.BaseName(p.Resource)]; p.Node != l.self && p.Node != "" && p.Role != policy.RoleStopped {
			others[top] = append(others[top], p)
		}
	}
	for i := range l.plan {
		if a := &l.plan[i]; notified(*a) {
			a.Meta = maps.Clone(a.Meta)
			for _, p := range others[tops[state.BaseName(a.Resource)]] {
				if decide.HistoryName(*a) != a.Resource { // anonymous instances are listed without a number
					p.Resource = state.BaseName(p.Resource)
				}
				listAsActive(a.Meta, p)
			}
		}
	}
	return nil
}

// listAsActive moves an instance from the inactive ones to the lists of its role.
func listAsActive(env map[string]string, p policy.Placement) {
	lists := map[policy.Role][]string{policy.RolePromoted: {"promoted", "master"}, policy.RoleUnpromoted: {"unpromoted", "slave"}}[p.Role]
	for _, list := range append(lists, "active") {
		for suffix, word := range map[string]string{"_resource": p.Resource, "_uname": p.Node} {
			name := "notify_" + list + suffix
			env[name] = strings.TrimSpace(env[name] + " " + word)
		}
	}
	inactive := strings.Fields(env["notify_inactive_resource"])
	if i := slices.IndexFunc(inactive, func(id string) bool { return id == p.Resource || state.BaseName(id) == p.Resource }); i >= 0 {
		inactive = slices.Delete(inactive, i, i+1)
	}
	if env["notify_inactive_resource"] = strings.Join(inactive, " "); len(inactive) == 0 {
		env["notify_inactive_resource"] = " "
	}
}
