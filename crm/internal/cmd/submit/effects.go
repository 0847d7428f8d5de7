package submit

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

// Gravely lists what a change removes, grants and stops. It is printed even with --yes.
func Gravely(p *api.Plan) string {
	var lines []string
	add := func(format string, list []string) {
		if len(list) > 0 {
			lines = append(lines, fmt.Sprintf(format, strings.Join(list, ", ")))
		}
	}
	add("Removes from the configuration: %s", removes(p))
	add("Changes who may do what: %s", p.Grants())
	return strings.Join(append(lines, afterwards(p)...), "\n")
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

// afterwards is what a plan ends, moves and interrupts.
func afterwards(p *api.Plan) []string {
	var out []string
	if ends := stopping(p); len(p.Down) > 0 {
		out = append(out, "Goes down and stays down: "+strings.Join(p.Down, ", "))
	} else if len(ends) > 0 {
		out = append(out, "Will not run anywhere: "+strings.Join(ends, ", "))
	}
	if ends := demoting(p); len(ends) > 0 {
		out = append(out, "Will have no promoted instance: "+strings.Join(ends, ", "))
	}
	if len(p.AfterPromotion) > 0 {
		out = append(out, "Stopped until an instance is promoted, which its agent decides after the start: "+strings.Join(p.AfterPromotion, ", "))
	}
	if moves := moving(p); len(moves) > 0 {
		out = append(out, "Moves: "+strings.Join(moves, ", "))
		if balancing(p) {
			out = append(out, "  only to balance the nodes; 'crm configure rsc_defaults resource-stickiness=100' keeps what runs where it is")
		}
	}
	if text := p.LaterText(); text != "" {
		out = append(out, text)
	}
	out = slices.Concat(out, p.Doubts, p.Deferred, p.Unserved, p.Undrained, p.Resets)
	if again := restarting(p); len(again) > 0 {
		out = append(out, "Stops and starts again: "+strings.Join(again, ", "))
	}
	if names := renaming(p); len(names) > 0 {
		out = append(out, "Stops, and starts under a new name: "+strings.Join(names, ", "))
	}
	if text := exposedText("With this change", p); text != "" {
		out = append(out, text)
	}
	for _, m := range p.Ends {
		out = append(out, fmt.Sprintf("Ends this setting, because %s is removed: %s%s", m.Object, m.Text, console.ByWhom(m)))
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

func renaming(p *api.Plan) []string {
	var out []string
	for _, old := range mapkeys.Sorted(p.Renamed) {
		out = append(out, old+" -> "+p.Renamed[old])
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

func Without(list, others []string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(s string) bool { return slices.Contains(others, s) })
}

// restarting are those that are stopped on a node and run there in the end.
func restarting(p *api.Plan) []string {
	stops := map[string]bool{}
	var out []string
	for _, a := range p.Actions {
		name, _, _ := strings.Cut(a.Resource, ":")
		what := name + " (" + a.Node + ")"
		switch {
		case a.Kind != policy.ResourceAction:
		case a.Task == policy.TaskStop:
			stops[what] = true
		case a.Task == policy.TaskStart && stops[what] && !slices.Contains(out, what):
			out = append(out, what)
		}
	}
	return out
}

func nodesOf(list []policy.Placement) []string {
	var out []string
	for _, p := range list {
		if !slices.Contains(out, p.Node) {
			out = append(out, p.Node)
		}
	}
	return out
}

// exposedText says which nodes lose their last fence device; how begins the sentence. Without
// fencing nothing waits for it, which is what the warning about that says.
func exposedText(how string, p *api.Plan) string {
	if text := p.ExposedText(); text != "" {
		return how + " " + text + "."
	}
	return ""
}

// PlanText is a plan for people: what changes in the configuration, what would
// run, and what ends up elsewhere.
func PlanText(p *api.Plan) string {
	var b strings.Builder
	for _, text := range p.Imagined {
		b.WriteString("Then " + text + ".\n")
	}
	if len(p.Changes) > 0 {
		b.WriteString(strings.TrimRight(config.DiffText(p.Changes), "\n") + "\n\n")
	}
	if len(p.Changes) > 0 && len(p.Actions) == 0 && len(p.Blocked) == 0 {
		now := ""
		if len(p.Deferred) > 0 {
			now = " now"
		}
		b.WriteString("No resource starts, stops or moves" + now + ".\n")
	} else {
		b.WriteString(p.Text())
	}
	if lines := afterwards(p); len(lines) > 0 {
		b.WriteString("\n" + strings.Join(lines, "\n") + "\n")
	}
	return b.String()
}

// consequences lists what a plan moves and ends.
func consequences(p *api.Plan) string {
	var b strings.Builder
	for _, m := range p.Moves {
		fmt.Fprintf(&b, "  %s\n", m)
	}
	if again := restarting(p); len(again) > 0 {
		fmt.Fprintf(&b, "  stops and starts again: %s\n", strings.Join(again, ", "))
	}
	if text := console.BlockedText(p.Blocked); text != "" {
		fmt.Fprintf(&b, "  can not happen: %s\n", text)
	}
	if text := p.LaterText(); text != "" {
		b.WriteString(text + "\n")
	}
	for _, text := range slices.Concat(p.Unserved, p.Resets) {
		b.WriteString(text + "\n")
	}
	if text := exposedText("Then", p); text != "" {
		b.WriteString(text + "\n")
	}
	return strings.TrimRight(b.String(), "\n")
}
