package submit

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// PlanText is a plan for people: what changes in the configuration, what would run, and what the daemon has found.
func PlanText(p *api.Plan) string {
	text := planText(p)
	for _, f := range findingsOf(p) {
		text += console.WithCode(f.Text, f.Code) + "\n"
	}
	return text
}

func planText(p *api.Plan) string {
	var b strings.Builder
	for _, text := range p.Imagined {
		b.WriteString("Then " + text + ".\n")
	}
	if len(p.Changes) > 0 {
		b.WriteString(strings.TrimRight(config.DiffText(p.Changes), "\n") + "\n\n")
	}
	switch {
	case len(p.Changes) == 0 || len(p.Actions)+len(p.Blocked) > 0:
		b.WriteString(p.Text())
	case len(p.Turns) > 0:
		return b.String() + strings.Join(effects(p), "\n") + "\n"
	case len(p.Deferred) > 0:
		b.WriteString("No resource starts, stops or moves now.\n")
	default:
		b.WriteString("No resource starts, stops or moves.\n")
	}
	if lines := effects(p); len(lines) > 0 {
		b.WriteString("\n" + strings.Join(lines, "\n") + "\n")
	}
	return b.String()
}

// listed is one line with a title and names, or none without names.
func listed(title string, names []string) []string {
	if len(names) == 0 {
		return nil
	}
	return []string{title + ": " + strings.Join(names, ", ")}
}

// effects say what a plan ends, moves and interrupts.
func effects(p *api.Plan) []string {
	out := listed("Goes down and stays down", p.Down)
	if out == nil {
		out = listed("Will not run anywhere", stopping(p))
	}
	out = slices.Concat(out, rolloutLines(p), listed("Will have no promoted instance", demoting(p)),
		listed("Stopped until an instance is promoted (the agent selects the instance after it starts)", p.AfterPromotion), listed("Moves", moving(p)))
	if len(moving(p)) > 0 && balancing(p) {
		out = append(out, "  these moves only balance the load; to keep running resources in place, run 'crm configure rsc_defaults resource-stickiness=100'")
	}
	if p.Later != nil {
		out = append(out, p.LaterText())
	}
	renamed := lists.Map(mapkeys.Sorted(p.Renamed), func(old string) string { return old + " -> " + p.Renamed[old] })
	out = slices.Concat(out, listed("Stops and starts again", restarting(p, nil)), listed("Stops, and starts under a new name", renamed))
	for _, m := range p.Ends {
		out = append(out, fmt.Sprintf("Clears this setting, because %s is removed: %s%s", m.Object, m.Text, console.ByWhom(m)))
	}
	return out
}

// allMoves lists all that a plan does, if it moves or ends anything.
func allMoves(p *api.Plan) (out []string) {
	if len(p.Moves) == 0 {
		return nil
	}
	for _, m := range p.Moves {
		out = append(out, "  "+m.String())
	}
	out = append(out, listed("  stops and starts again", restarting(p, nil))...)
	if len(p.Blocked) > 0 {
		out = append(out, "  cannot happen: "+console.BlockedText(p.Blocked))
	}
	if p.Later != nil {
		out = append(out, p.LaterText())
	}
	return out
}

// movesBack lists the running services that move when a restriction is lifted, mostly to a node that they prefer.
func movesBack(p *api.Plan) (out []string) {
	if moves := moving(p); len(moves) > 0 && interruptsServices(p) {
		out = append(out, "This stops and moves "+strings.Join(moves, ", ")+".")
	}
	if p.Later != nil && len(moving(&api.Plan{Moves: p.Later.Moves})) > 0 {
		if len(out) == 0 {
			out = append(out, "Nothing moves at first.")
		}
		out = append(out, p.LaterText())
	}
	return out
}

// noSummary is for a change that only a finding can raise a question about.
func noSummary(*api.Plan) []string { return nil }

func interruptsServices(p *api.Plan) bool {
	return slices.ContainsFunc(p.Actions, func(x policy.Action) bool {
		return x.Kind == policy.ResourceAction && x.Class != "stonith" && (x.Task == policy.TaskStop || x.Task == policy.TaskDemote)
	})
}

func removes(p *api.Plan) []string {
	var out []string
	for _, c := range p.Changes {
		if c.Sign == config.Removed {
			out = append(out, strings.TrimSpace(c.Kind+" "+c.ID))
		}
	}
	return out
}

// stopping are the resources that end up running nowhere, with where they run now.
func stopping(p *api.Plan) []string {
	var out []string
	for _, m := range p.Moves {
		if m.Stops() && !slices.Contains(p.AfterPromotion, m.Resource) && p.Renamed[m.Resource] == "" {
			out = append(out, m.Resource+" ("+strings.Join(nodesOf(m.From), ", ")+")")
		}
	}
	return out
}

// demoting are the clones that run on without a promoted instance, with where that is now.
func demoting(p *api.Plan) []string {
	var out []string
	for _, m := range p.Moves {
		if from := promoted(m.From); len(from) > 0 && !m.Stops() && len(promoted(m.To)) == 0 {
			out = append(out, m.Resource+" ("+strings.Join(nodesOf(from), ", ")+")")
		}
	}
	return out
}

// moving are the resources that leave a node for another one, and those whose promoted
// instance does. More or fewer instances of a clone are no move.
func moving(p *api.Plan) []string {
	var out []string
	for _, m := range p.Moves {
		from, to := nodesOf(m.From), nodesOf(m.To)
		what := m.Resource
		if len(Without(to, from)) == 0 { // no instance moves, but the role may
			from, to = nodesOf(promoted(m.From)), nodesOf(promoted(m.To))
			what += " " + string(policy.RolePromoted)
		}
		left, taken := Without(from, to), Without(to, from)
		if len(left) > 0 && len(taken) > 0 {
			out = append(out, fmt.Sprintf("%s (%s -> %s)", what, strings.Join(left, ", "), strings.Join(taken, ", ")))
		}
	}
	return out
}

// balancing says whether something leaves a node though it could as well stay.
func balancing(p *api.Plan) bool {
	return slices.ContainsFunc(p.Actions, func(a policy.Action) bool {
		return a.Task == policy.TaskStop && slices.ContainsFunc(a.Reasons, func(r policy.Reason) bool { return r.Balances() })
	})
}

func promoted(list []policy.Placement) []policy.Placement {
	return slices.DeleteFunc(slices.Clone(list), func(p policy.Placement) bool { return p.Role != policy.RolePromoted })
}

// Without is a list without the names in others.
func Without(list, others []string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(s string) bool { return slices.Contains(others, s) })
}

// restarting are the resources that stop on a node and start there again, except some.
func restarting(p *api.Plan, except map[string]bool) []string {
	stops := map[string]bool{}
	var out []string
	for _, a := range p.Actions {
		name, _, _ := strings.Cut(a.Resource, ":")
		what := name + " (" + a.Node + ")"
		switch {
		case a.Kind != policy.ResourceAction || except[name]:
		case a.Task == policy.TaskStop:
			stops[what] = true
		case a.Task == policy.TaskStart && stops[what] && !slices.Contains(out, what):
			out = append(out, what)
		}
	}
	return out
}

func nodesOf(list []policy.Placement) []string {
	return lists.Distinct(lists.Map(list, func(p policy.Placement) string { return p.Node }))
}
