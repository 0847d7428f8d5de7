package submit

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/policy"
)

// KeepsProvenDevice refuses to change a fence device that has no node to run on, if a node depends
// on it. It counts only because it has answered before. Once changed it has not, and no rollback
// makes up for that: nothing would start on that node until a fence test.
func KeepsProvenDevice(ctx context.Context, a *console.App, p *api.Plan) error {
	if len(p.Exposed) == 0 || p.Diagnostics.FencingOff() || a.Force {
		return nil
	}
	st, err := a.API().Status(ctx)
	if err != nil {
		return err
	}
	for _, c := range p.Changes {
		r := console.FindResource(st.Resources, c.ID)
		if c.Sign != config.Changed || r == nil || !strings.HasPrefix(r.Agent, "stonith:") || r.Disabled {
			continue
		}
		if !slices.ContainsFunc(r.Instances, func(i policy.Placement) bool { return i.Role != policy.RoleStopped }) {
			return exit.Errorf(exit.Unsafe, "%s runs nowhere, so its new definition could not be tried, and nothing would start or restart on %s until it has: "+
				"first bring a node online where it may run, or remove its ban, which is not needed here ('crm explain %[1]s'); or change it with crm -F, and then run 'crm fence test %[3]s'",
				c.ID, strings.Join(p.Exposed, ", "), p.Exposed[0])
		}
	}
	return nil
}

func ConfirmPlan(a *console.App, p *api.Plan) error {
	grave := len(p.Diagnostics[:len(p.Diagnostics)-p.Older].Grave()) > 0
	if a.Interactive && slices.ContainsFunc(p.Changes, func(c config.Change) bool { return c.Sign == config.Removed && c.Kind == "cluster" }) {
		return a.Confirm("", "Without the cluster block its settings, such as failure-timeout, return to their defaults. Commit?") // a CIB has no such block
	}
	if gone := removes(p); a.Interactive && a.Loads && len(p.Actions) == 0 && len(gone) > 0 { // in maintenance nothing stops yet
		return a.Confirm("", "Commit, and remove "+strings.Join(gone, ", ")+"?")
	}
	if given := p.Grants(); (a.Loads || a.Interactive) && len(given) > 0 && !grave && len(stopping(p)) == 0 {
		return a.Confirm("", "This changes who may do what: "+strings.Join(given, ", ")+". Commit?")
	}
	if a.Interactive && len(p.Actions) == 0 && regroupEndsSettings(p) {
		return a.Confirm("", "The settings above end, and the members run on without them. Commit?")
	}
	if a.Interactive && len(p.Actions) == 0 && slices.ContainsFunc(p.Blocked, func(b policy.Blocked) bool { return b.Task == policy.TaskStop }) {
		return a.Confirm("", "What cannot happen now follows as soon as it can, without another question. Commit?")
	}
	if len(p.Actions) == 0 && len(p.Exposed) == 0 && (!grave || !a.Interactive) {
		return nil // a script that set this before goes on working
	}
	if !grave && monitorsOnly(a, p) {
		return nil
	}
	if grave {
		return a.Confirm("", "The warnings above are serious. Commit all the same?")
	}
	if ends := stopping(p); len(ends) > 0 {
		return a.Confirm("", "Commit, and stop "+strings.Join(ends, ", ")+"?")
	}
	return a.Confirm("", "Commit?")
}

// regroupEndsSettings says whether a group or clone goes with its bans or its maintenance while
// its members stay, as in a rename. No action in the plan shows that.
func regroupEndsSettings(p *api.Plan) bool {
	isRemoved := func(kinds ...string) func(config.Change) bool {
		return func(c config.Change) bool { return c.Sign == config.Removed && slices.Contains(kinds, c.Kind) }
	}
	ends := slices.ContainsFunc(p.Ends, func(m api.ManualRule) bool { return !strings.HasPrefix(m.Undo, "crm resource start ") })
	return ends && slices.ContainsFunc(p.Changes, isRemoved("group", "clone")) && !slices.ContainsFunc(p.Changes, isRemoved("resource"))
}

// monitorsOnly is whether a script may go on without -y: the plan removes nothing, and only begins
// and ends monitors, as the beginning and the end of maintenance do. What is deferred does not count.
func monitorsOnly(a *console.App, p *api.Plan) bool {
	return !a.Interactive && len(removes(p)) == 0 && len(afterwards(p)) == len(p.Deferred) && !slices.ContainsFunc(p.Actions, func(x policy.Action) bool {
		recurring := x.Task == policy.TaskMonitor && x.IntervalMS > 0 // what a probe finds may lead to more
		return x.Kind != policy.PseudoAction && x.Task != policy.TaskCancel && !recurring
	})
}

// confirmOthers asks if plans touch more than the resources that they are about, and with
// doubts also if they may not end as asked.
func confirmOthers(ctx context.Context, a *console.App, names []string, plans []*api.Plan, doubts bool) error {
	others, err := othersAffected(ctx, a, names, plans)
	if err != nil {
		return err
	}
	if len(others) > 0 {
		a.Note("This also affects:\n  %s", strings.Join(others, "\n  "))
	}
	warned := false
	for i, name := range names {
		texts := plans[i].Resets
		if doubts {
			texts = slices.Concat(texts, plans[i].Doubts)
		}
		for _, text := range texts {
			a.Note("%s", text)
			warned = true
		}
		if text := exposedText("Without "+name, plans[i]); text != "" {
			a.Note("%s", text)
			warned = true
		}
	}
	if len(others) == 0 && !warned {
		return nil
	}
	return a.Confirm("", "Continue?")
}

// A concern says what a person has to know before a plan is carried out, or "".
type concern func(*api.Plan) string

// confirmEach asks about each plan that gives rise to a concern.
func confirmEach(a *console.App, about concern, plans ...*api.Plan) error {
	for _, p := range plans {
		if text := about(p); text != "" {
			a.Note("%s", text)
			if err := a.Confirm("", "Continue?"); err != nil {
				return err
			}
		}
	}
	return nil
}

// eviction is the concern that a plan moves or ends anything, the resources themselves included.
func eviction(p *api.Plan) string {
	if len(p.Moves) == 0 {
		return ""
	}
	return consequences(p)
}

// homecoming is the concern that a plan which only lifts a restriction moves a running service,
// mostly back to the node that it prefers.
func homecoming(p *api.Plan) string {
	var lines []string
	if moves := moving(p); len(moves) > 0 && interruptsServices(p) {
		lines = append(lines, "This stops and moves "+strings.Join(moves, ", ")+".")
	}
	if p.Later != nil && len(moving(&api.Plan{Moves: p.Later.Moves})) > 0 {
		if len(lines) == 0 {
			lines = append(lines, "Nothing moves at first.")
		}
		lines = append(lines, p.LaterText())
	}
	if len(lines) == 0 {
		return ""
	}
	return strings.Join(append(lines, p.Resets...), "\n")
}

// resumption is the concern that the end of a maintenance stops or demotes something, mostly for a
// change that was made meanwhile.
func resumption(p *api.Plan) string {
	if !interruptsServices(p) {
		return ""
	}
	return cmp.Or(strings.Join(afterwards(p), "\n"), strings.TrimRight(p.Text(), "\n"))
}

func interruptsServices(p *api.Plan) bool {
	return slices.ContainsFunc(p.Actions, func(x policy.Action) bool {
		return x.Kind == policy.ResourceAction && x.Class != "stonith" && (x.Task == policy.TaskStop || x.Task == policy.TaskDemote)
	})
}
