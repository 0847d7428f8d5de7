package cli

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/policy"
)

// changeResources carries a verb out on one resource after the other. All of them are tried
// first, so that a name that does not exist leaves nothing half done. With shows, what else
// they end is shown and asked about.
func changeResources(ctx context.Context, a *App, names []string, verb string, req api.ResourceRequest, shows bool) error {
	return withTags(ctx, a, names, func(names []string) error { return changeEach(ctx, a, names, verb, req, shows) })
}

func changeEach(ctx context.Context, a *App, names []string, verb string, req api.ResourceRequest, shows bool) error {
	resumes := verb == "manage" || verb == "maintenance" && req.Off
	releases := a.Interactive && (verb == "cleanup" || verb == "clear" || resumes)
	asks := (shows || releases) && !a.Yes
	if asks || len(names) > 1 {
		plans, err := tryResources(api.Strictly(ctx), a, names, verb, req)
		if err != nil {
			return err
		}
		if asks {
			switch {
			case a.Interactive && evicts(verb, req):
				err = confirmEach(a, eviction, plans...)
			case releases && resumes && slices.ContainsFunc(plans, interruptsServices):
				err = confirmEach(a, resumption, plans...)
			case !shows:
				err = confirmEach(a, homecoming, plans...)
			default:
				err = confirmOthers(ctx, a, names, plans, a.Interactive && verb == "move")
			}
			if err != nil {
				return err
			}
		}
	}
	var waiting []*api.Change
	for i, name := range names {
		if (verb == "clear" || verb == "cleanup" && !req.Forget) && !asks {
			noteResets(ctx, a, func() (*api.Change, error) { return a.API().Resource(ctx, name, verb, req, true) })
		}
		c, err := changeOf(a, verb, req.Off, func() (*api.Change, error) { return a.API().Resource(ctx, name, verb, req, false) })
		if err != nil {
			return err
		}
		if verb == "start" {
			if err := tellStopped(ctx, a, c, names); err != nil {
				return err
			}
		}
		// That it may now run nowhere was shown, and is what a ban asks for.
		err = followTolerating(ctx, a, c, verb == "ban")
		if held := new(heldBack); verb == "start" && i < len(names)-1 && errors.As(err, &held) {
			waiting = append(waiting, c) // perhaps for the next one
			continue
		}
		if err != nil {
			return err
		}
	}
	for _, c := range waiting {
		final, err := a.API().Wait(ctx, c, time.Duration(a.Wait), func(*api.Event) {})
		if err != nil {
			return err
		}
		if err := tellVerdict(a, final, false, 0); err != nil {
			return err
		}
	}
	return nil
}

// tryResources says what a verb would do to each resource.
func tryResources(ctx context.Context, a *App, names []string, verb string, req api.ResourceRequest) ([]*api.Plan, error) {
	var plans []*api.Plan
	for _, name := range names {
		dry, err := changeOf(a, verb, req.Off, func() (*api.Change, error) { return a.API().Resource(ctx, name, verb, req, true) })
		if err != nil {
			return nil, err
		}
		plans = append(plans, cmp.Or(dry.Plan, &api.Plan{})) // none: there is nothing to do
	}
	return plans, nil
}

// confirmOthers asks if plans touch more than the resources that they are about, and with
// doubts also if they may not end as asked.
func confirmOthers(ctx context.Context, a *App, names []string, plans []*api.Plan, doubts bool) error {
	others, err := othersAffected(ctx, a, names, plans)
	if err != nil {
		return err
	}
	if len(others) > 0 {
		a.note("This also affects:\n  %s", strings.Join(others, "\n  "))
	}
	warned := false
	for i, name := range names {
		texts := plans[i].Resets
		if doubts {
			texts = slices.Concat(texts, plans[i].Doubts)
		}
		for _, text := range texts {
			a.note("%s", text)
			warned = true
		}
		if text := exposedText("Without "+name, plans[i]); text != "" {
			a.note("%s", text)
			warned = true
		}
	}
	if len(others) == 0 && !warned {
		return nil
	}
	return a.confirm("Continue?")
}

// evicts is whether a verb keeps resources off a node, from which they may have to go at once.
// 'stop' and 'move' say by themselves what becomes of the resource.
func evicts(verb string, req api.ResourceRequest) bool {
	return verb == "ban" || verb == "prefer" && strings.HasPrefix(req.Score, "-")
}

// A concern says what a person has to know before a plan is carried out, or "".
type concern func(*api.Plan) string

// confirmEach asks about each plan that gives rise to a concern.
func confirmEach(a *App, about concern, plans ...*api.Plan) error {
	for _, p := range plans {
		if text := about(p); text != "" {
			a.note("%s", text)
			if err := a.confirm("Continue?"); err != nil {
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

// refuseOthers refuses to stop resources if anything else would stop or move.
func refuseOthers(ctx context.Context, a *App, names []string) error {
	plans, err := tryResources(ctx, a, names, "stop", api.ResourceRequest{})
	if err != nil {
		return err
	}
	others, err := othersAffected(ctx, a, names, plans)
	if err != nil {
		return err
	}
	if len(others) > 0 {
		return exitf(ExitUnsafe, "stopping %s is not safe: %s", strings.Join(names, ", "), strings.Join(others, "; "))
	}
	return nil
}

// othersAffected are the movements of plans that are not about the resources themselves.
func othersAffected(ctx context.Context, a *App, names []string, plans []*api.Plan) ([]string, error) {
	st, err := a.API().Status(ctx)
	if err != nil {
		return nil, err
	}
	own := parts(st.Resources, names)
	var out []string
	add := func(resource, text string) {
		if !own[resource] && !slices.Contains(out, text) {
			out = append(out, text)
		}
	}
	for _, p := range plans {
		for _, m := range p.Moves {
			if len(m.From) > 0 && !deviceMoves(st.Resources, m.Resource, m.To) {
				add(m.Resource, m.String())
			}
		}
		for _, what := range restarting(p) {
			name, _, _ := strings.Cut(what, " ")
			add(name, what+": stops and starts again")
		}
		for _, text := range p.Unserved {
			name, _, _ := strings.Cut(text, " ")
			add(name, text)
		}
	}
	return out, nil
}

// parts are the names of resources and of all that they consist of.
func parts(list []api.Resource, names []string) map[string]bool {
	out := map[string]bool{}
	var walk func([]api.Resource, bool)
	walk = func(list []api.Resource, in bool) {
		for _, r := range list {
			inside := in || slices.Contains(names, r.ID)
			if inside {
				out[r.ID] = true
			}
			walk(r.Children, inside)
		}
	}
	walk(list, false)
	return out
}

// tellStopped names the members of a resource that is started which somebody has stopped by
// themselves. If it is the resource's group or clone that was stopped, nothing starts. That is no error:
// a script may start the group next.
func tellStopped(ctx context.Context, a *App, c *api.Change, named []string) error {
	stopped := slices.DeleteFunc(slices.Clone(c.StillStopped), func(m api.ManualRule) bool { return slices.Contains(named, m.Object) })
	if len(stopped) == 0 {
		return nil
	}
	st, err := a.API().Status(ctx)
	if err != nil {
		return err
	}
	for _, m := range stopped {
		text := m.Text + byWhom(m) + ": " + m.Undo
		if parts(st.Resources, []string{m.Object})[c.Object] {
			text = c.Object + " stays stopped: it is part of " + m.Object + ", and " + text
		}
		a.note("%s", text)
	}
	return nil
}

// takeNode reads "RESOURCE… [NODE]", as crmsh has it, and returns the resources. A last
// word that names both a resource and a node means the resource.
func takeNode(ctx context.Context, a *App, args []string, req *api.ResourceRequest) ([]string, error) {
	if last := len(args) - 1; last > 0 && req.Node == "" {
		st, err := a.API().Status(ctx)
		if err != nil {
			return nil, err
		}
		if _, unknown := pickNodes(st, args[last:]); unknown == nil && findResource(st.Resources, args[last]) == nil {
			args, req.Node = args[:last], args[last]
		}
	}
	return args, nil
}

// changeOnNode is changeResources for "RESOURCE… [NODE]".
func changeOnNode(ctx context.Context, a *App, args []string, verb string, req api.ResourceRequest) error {
	names, err := takeNode(ctx, a, args, &req)
	if err != nil {
		return err
	}
	return changeResources(ctx, a, names, verb, req, false)
}

// deviceMoves reports whether a move only gives a fence device another node to
// monitor it. That interrupts nothing, so it needs no question.
func deviceMoves(all []api.Resource, name string, to []policy.Placement) bool {
	r := findResource(all, name)
	return r != nil && strings.HasPrefix(r.Agent, "stonith:") && len(to) > 0
}
