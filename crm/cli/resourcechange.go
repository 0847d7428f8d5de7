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
func (a *App) changeResources(ctx context.Context, names []string, verb string, req api.ResourceRequest, shows bool) error {
	return a.withTags(ctx, names, func(names []string) error { return a.changeEach(ctx, names, verb, req, shows) })
}

func (a *App) changeEach(ctx context.Context, names []string, verb string, req api.ResourceRequest, shows bool) error {
	resumes := verb == "manage" || verb == "maintenance" && req.Off
	releases := a.Interactive && (verb == "cleanup" || verb == "clear" || resumes)
	asks := (shows || releases) && !a.Yes
	if asks || len(names) > 1 {
		plans, err := a.tryResources(api.Strictly(ctx), names, verb, req)
		if err != nil {
			return err
		}
		if asks {
			ask := a.confirmOthers
			switch {
			case a.Interactive && evicts(verb, req):
				ask = a.confirmEviction
			case releases && resumes && slices.ContainsFunc(plans, interruptsServices):
				ask = a.confirmResuming
			case !shows:
				ask = a.confirmReturn
			}
			if err := ask(ctx, names, plans); err != nil {
				return err
			}
		}
	}
	var waiting []*api.Change
	for i, name := range names {
		c, err := a.changeOf(verb, req.Off, func() (*api.Change, error) { return a.API().Resource(ctx, name, verb, req, false) })
		if err != nil {
			return err
		}
		if verb == "start" {
			a.tellStopped(c, names)
		}
		// That it may now run nowhere was shown, and is what a ban asks for.
		err = a.follow(ctx, c, verb == "ban")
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
		if err := a.verdict(final, false, 0); err != nil {
			return err
		}
	}
	return nil
}

// tryResources says what a verb would do to each resource.
func (a *App) tryResources(ctx context.Context, names []string, verb string, req api.ResourceRequest) ([]*api.Plan, error) {
	var plans []*api.Plan
	for _, name := range names {
		dry, err := a.changeOf(verb, req.Off, func() (*api.Change, error) { return a.API().Resource(ctx, name, verb, req, true) })
		if err != nil {
			return nil, err
		}
		plans = append(plans, cmp.Or(dry.Plan, &api.Plan{})) // none: there is nothing to do
	}
	return plans, nil
}

// confirmOthers asks if plans touch more than the resources that they are about.
func (a *App) confirmOthers(ctx context.Context, names []string, plans []*api.Plan) error {
	others, err := a.others(ctx, names, plans)
	if err != nil {
		return err
	}
	if len(others) > 0 {
		a.note("This also affects:\n  %s", strings.Join(others, "\n  "))
	}
	warned := false
	for i, name := range names {
		for _, text := range plans[i].Resets {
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

// confirmEviction asks a person if plans move or end anything, the resources themselves
// included. A script goes on as long as nothing else is touched.
func (a *App) confirmEviction(_ context.Context, _ []string, plans []*api.Plan) error {
	for _, p := range plans {
		if len(p.Moves) == 0 {
			continue
		}
		a.note("%s", consequences(p))
		if err := a.confirm("Continue?"); err != nil {
			return err
		}
	}
	return nil
}

// confirmReturn asks a person if plans that only lift a restriction move a running service, mostly
// back to the node that it prefers.
func (a *App) confirmReturn(_ context.Context, _ []string, plans []*api.Plan) error {
	for _, p := range plans {
		if moves := moving(p); interruptsServices(p) && len(moves) > 0 {
			if err := a.confirm("This stops and moves " + strings.Join(moves, ", ") + ". Continue?"); err != nil {
				return err
			}
		}
	}
	return nil
}

// confirmResuming asks a person if the end of a maintenance stops or demotes something, mostly for a
// change that was made meanwhile.
func (a *App) confirmResuming(_ context.Context, _ []string, plans []*api.Plan) error {
	for _, p := range plans {
		if interruptsServices(p) {
			a.note("%s", strings.Join(afterwards(p), "\n"))
			if err := a.confirm("Continue?"); err != nil {
				return err
			}
		}
	}
	return nil
}

func interruptsServices(p *api.Plan) bool {
	return slices.ContainsFunc(p.Actions, func(x policy.Action) bool {
		return x.Kind == policy.ResourceAction && x.Class != "stonith" && (x.Task == policy.TaskStop || x.Task == policy.TaskDemote)
	})
}

// refuseOthers refuses to stop resources if anything else would stop or move.
func (a *App) refuseOthers(ctx context.Context, names []string) error {
	plans, err := a.tryResources(ctx, names, "stop", api.ResourceRequest{})
	if err != nil {
		return err
	}
	others, err := a.others(ctx, names, plans)
	if err != nil {
		return err
	}
	if len(others) > 0 {
		return exitf(ExitUnsafe, "stopping %s is not safe: %s", strings.Join(names, ", "), strings.Join(others, "; "))
	}
	return nil
}

// others are the movements of plans that are not about the resources themselves.
func (a *App) others(ctx context.Context, names []string, plans []*api.Plan) ([]string, error) {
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

// tellStopped names the members of a resource that is started, and what it is a member of, that
// stay stopped because somebody has stopped them by themselves.
func (a *App) tellStopped(c *api.Change, named []string) {
	for _, m := range c.StillStopped {
		if !slices.Contains(named, m.Object) {
			a.note("%s%s: %s", m.Text, byWhom(m), m.Undo)
		}
	}
}

// takeNode reads "RESOURCE… [NODE]", as crmsh has it, and returns the resources. A last
// word that names both a resource and a node means the resource.
func (a *App) takeNode(ctx context.Context, args []string, req *api.ResourceRequest) ([]string, error) {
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
func (a *App) changeOnNode(ctx context.Context, args []string, verb string, req api.ResourceRequest) error {
	names, err := a.takeNode(ctx, args, &req)
	if err != nil {
		return err
	}
	return a.changeResources(ctx, names, verb, req, false)
}

// deviceMoves reports whether a move only gives a fence device another node to
// monitor it. That interrupts nothing, so it needs no question.
func deviceMoves(all []api.Resource, name string, to []policy.Placement) bool {
	r := findResource(all, name)
	return r != nil && strings.HasPrefix(r.Agent, "stonith:") && len(to) > 0
}
