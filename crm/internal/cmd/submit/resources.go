package submit

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/clicodes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Resources carries a verb out on one resource after the other. All of them are tried
// first, so that a name that does not exist leaves nothing half done. With shows, what else
// they end is shown and asked about.
func Resources(ctx context.Context, a *console.App, names []string, verb string, req api.ResourceRequest, shows bool) error {
	return WithTags(ctx, a, names, func(names []string) error { return changeEach(ctx, a, names, verb, req, shows) })
}

func changeEach(ctx context.Context, a *console.App, names []string, verb string, req api.ResourceRequest, shows bool) error {
	asks := (shows || a.Interactive) && !a.Yes
	if asks || len(names) > 1 {
		plans, err := TryResources(api.Strictly(ctx), a, names, verb, req)
		switch {
		case err != nil || !asks:
		case a.Interactive && evicts(verb, req):
			err = reviewSummary(a, allMoves, plans...)
		case shows:
			err = reviewOthers(ctx, a, names, plans, a.Interactive && verb == "move")
		case verb == "cleanup" || verb == "clear" || verb == "manage":
			err = reviewSummary(a, movesBack, plans...)
		default:
			err = reviewSummary(a, noSummary, plans...)
		}
		if err != nil {
			return err
		}
	}
	var waiting []*api.Change
	for i, name := range names {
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
		err = FollowTolerating(ctx, a, c, verb == "ban")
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

// TryResources says what a verb would do to each resource.
func TryResources(ctx context.Context, a *console.App, names []string, verb string, req api.ResourceRequest) ([]*api.Plan, error) {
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

// evicts is whether a verb keeps resources off a node, from which they may have to go at once.
// 'stop' and 'move' say by themselves what becomes of the resource.
func evicts(verb string, req api.ResourceRequest) bool {
	return verb == "ban" || verb == "prefer" && strings.HasPrefix(req.Score, "-")
}

// reviewOthers asks if plans touch more than the resources that they are about, and with doubts also if they
// may not end as asked.
func reviewOthers(ctx context.Context, a *console.App, names []string, plans []*api.Plan, doubts bool) error {
	others, err := othersAffected(ctx, a, names, plans)
	if err != nil {
		return err
	}
	q := question{found: slices.DeleteFunc(findingsOf(plans...), func(f finding.Finding) bool { return slices.Contains(others, console.WithCode(f.Text, f.Code)) })}
	q.always = slices.ContainsFunc(plans, func(p *api.Plan) bool {
		return len(p.Resets) > 0 || p.ExposedText() != "" || doubts && len(p.Doubts) > 0
	})
	if len(others) > 0 {
		q.summary, q.always, q.why = "This also affects:\n  "+strings.Join(others, "\n  "), true, clicodes.AffectsOthers
	}
	return review(a, q)
}

// RefuseOthers refuses to stop resources if anything else would stop or move.
func RefuseOthers(ctx context.Context, a *console.App, names []string) error {
	plans, err := TryResources(ctx, a, names, "stop", api.ResourceRequest{})
	if err != nil {
		return err
	}
	others, err := othersAffected(ctx, a, names, plans)
	if err != nil {
		return err
	}
	if len(others) > 0 {
		return exit.Refuse(exit.Unsafe, clicodes.AffectsOthers, "stopping %s is not safe: %s", strings.Join(names, ", "), strings.Join(others, "; "))
	}
	return nil
}

// othersAffected are the movements of plans that are not about the resources themselves.
func othersAffected(ctx context.Context, a *console.App, names []string, plans []*api.Plan) ([]string, error) {
	st, err := a.API().Status(ctx)
	if err != nil {
		return nil, err
	}
	own := console.Parts(st.Resources, names)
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
		for _, what := range restarting(p, own) {
			add("", what+": stops and starts again")
		}
		for _, f := range findingsOf(p) {
			if slices.Contains(p.Unserved, f.Text) {
				add(f.Resource, console.WithCode(f.Text, f.Code))
			}
		}
	}
	return out, nil
}

// tellStopped names the members of a resource that is started which somebody has stopped by
// themselves. If it is the resource's group or clone that was stopped, nothing starts. That is no error:
// a script may start the group next.
func tellStopped(ctx context.Context, a *console.App, c *api.Change, named []string) error {
	stopped := slices.DeleteFunc(slices.Clone(c.StillStopped), func(m api.ManualRule) bool { return slices.Contains(named, m.Object) })
	if len(stopped) == 0 {
		return nil
	}
	st, err := a.API().Status(ctx)
	if err != nil {
		return err
	}
	for _, m := range stopped {
		text := m.Text + console.ByWhom(m) + ": " + m.Undo
		if console.Parts(st.Resources, []string{m.Object})[c.Object] {
			text = c.Object + " stays stopped: it is part of " + m.Object + ", and " + text
		}
		a.Note("%s", text)
	}
	return nil
}

// deviceMoves reports whether a move only gives a fence device another node to
// monitor it. That interrupts nothing, so it needs no question.
func deviceMoves(all []api.Resource, name string, to []policy.Placement) bool {
	r := console.FindResource(all, name)
	return r != nil && strings.HasPrefix(r.Agent, "stonith:") && len(to) > 0
}

// WithTags runs a command on resources. If a name is unknown, it runs it again with each tag
// replaced by its resources. do must check all names before it changes anything.
func WithTags(ctx context.Context, a *console.App, names []string, do func(names []string) error) error {
	err := do(names)
	if code, _ := exit.Outcome(err); code != exit.NoSuchObject {
		return err
	}
	st, unreadable := a.API().StateAsAllowed(ctx)
	if unreadable != nil {
		return err
	}
	tagged := state.ExpandTags(st.Config.Policy, names)
	if slices.Equal(tagged, names) {
		return err
	}
	return do(tagged)
}
