package cli

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// Draft is a working copy of the configuration, bound to the version that it
// was made from.
type Draft struct {
	Base  *api.Configuration
	Set   config.Set
	Dirty bool

	stored *storedDraft // nil: it is a copy of the configuration in force
	named  []attribute  // what commands have set or removed by name
}

// edit is a change of documents. It also says in words what was touched beside
// its object, if anything.
type edit func(config.Set) (config.Set, []string, error)

// editConfig changes the working copy, or, where there is none, the
// configuration in force: then the plan is shown, asked about, and carried out.
// Settings that override the attributes which the command has named give way.
func editConfig(ctx context.Context, a *App, comment string, fn edit, named ...attribute) error {
	if a.Draft != nil {
		if err := editDraft(ctx, a, fn); err != nil {
			return err
		}
		return nameInDraft(ctx, a, named)
	}
	base, err := a.API().Config(ctx)
	if err != nil {
		return err
	}
	set, notes, err := fn(base.Set())
	if err != nil {
		return editError(err)
	}
	for _, n := range notes {
		a.note("%s", n)
	}
	return commit(ctx, a, api.Candidate{Base: base.Version, Documents: api.Documents(set), Comment: comment}, named...)
}

// editDraft keeps a change only if the result has no new kind of error at its
// own lines: what is wrong is said where it is typed.
func editDraft(ctx context.Context, a *App, fn edit) error {
	set, notes, err := fn(a.Draft.Set)
	if err != nil {
		return editError(err)
	}
	if joinDocuments(set.Documents) == joinDocuments(a.Draft.Set.Documents) {
		if len(notes) == 0 {
			notes = []string{"Nothing changes."}
		}
		a.note("%s", strings.Join(notes, "\n"))
		return nil
	}
	verdict, err := a.API().Validate(ctx, api.Candidate{Documents: api.Documents(set), CheckOptions: api.CheckOptions{Force: a.Force, Unasked: true}})
	if err != nil {
		return err
	}
	if !verdict.OK {
		return &diagnosed{found: verdict.Diagnostics.Errors()}
	}
	a.Draft.Set, a.Draft.Dirty = set, true
	for _, n := range notes {
		a.note("%s", n)
	}
	return nil
}

func editError(err error) error {
	if errors.As(err, new(*ExitError)) || errors.As(err, new(*api.Error)) {
		return err
	}
	if strings.Contains(err.Error(), "no object named") {
		return exitf(ExitNoSuchObject, "%w", err)
	}
	return exitf(ExitConfig, "%w", err)
}

// commit plans a candidate, shows the plan, asks when it does something, puts
// it into force and follows it.
func commit(ctx context.Context, a *App, c api.Candidate, named ...attribute) error {
	c.Force = a.Force
	plan, err := a.API().Plan(ctx, c)
	if err != nil {
		return err
	}
	if a.redoes && plan.Base > c.Base { // the plan would undo the other change
		return errOvertaken
	}
	settings, err := weighSettings(ctx, a, c, plan.Changes, named)
	if err != nil {
		return err
	}
	if len(plan.Changes) > 0 || len(plan.Actions) > 0 || plan.Base != c.Base || differs(ctx, a, c) {
		return commitPlanned(ctx, a, c, plan, settings)
	}
	if a.Draft != nil && len(named) > 0 {
		a.Draft.named, a.Draft.Dirty = nil, false
	}
	if len(settings) > 0 {
		return giveWay(ctx, a, settings, false)
	}
	return commitSame(ctx, a, c)
}

// commitSame leaves it to the daemon to say that a candidate is in force: the copy that it was compared
// with may be out of date, or that of a node without quorum.
func commitSame(ctx context.Context, a *App, c api.Candidate) error {
	change, err := a.API().Commit(ctx, c)
	if err != nil {
		return overtaken(a, err)
	}
	if change.Changed {
		return followChange(ctx, a, change)
	}
	return a.show(&api.Change{Version: change.Version, Text: "nothing changes"}, func() string { return "Nothing changes.\n" })
}

// commitPlanned is commit for a candidate that differs. The settings give way afterwards.
func commitPlanned(ctx context.Context, a *App, c api.Candidate, plan *api.Plan, settings []override) error {
	if a.Interactive {
		printNews(a, plan)
	} else { // cron would mail the count of older warnings after every change
		a.printFindings(plan.Diagnostics[:len(plan.Diagnostics)-plan.Older])
	}
	if err := plan.UnservedError(); err != nil && !a.Force { // before a question whose answer would not count
		return err
	}
	if err := keepsProvenDevice(ctx, a, plan); err != nil {
		return err
	}
	if a.Yes {
		if text := gravely(plan); text != "" {
			a.note("%s", text)
		}
	} else {
		a.note("%s", strings.TrimRight(planText(plan), "\n"))
		if err := confirmPlan(a, plan); err != nil {
			return err
		}
	}
	change, err := a.API().Commit(ctx, c)
	if err != nil {
		return overtaken(a, err)
	}
	tellNotes(a, change)
	if a.Draft != nil {
		if err := afterCommit(ctx, a); err != nil {
			return err
		}
	}
	followed := followChange(ctx, a, change) // the text is in force, whatever became of its plan
	if err := cmp.Or(giveWay(ctx, a, settings, true), followed); err != nil || a.NoWait {
		return err
	}
	tellStillFailed(ctx, a, plan.Changes)
	tellFirstAnswers(ctx, a, plan)
	return nil
}

// differs says whether a candidate's text is another one, though it means the
// same: comments count.
func differs(ctx context.Context, a *App, c api.Candidate) bool {
	base, err := a.API().Config(ctx)
	if err != nil || len(base.Documents) != len(c.Documents) {
		return true
	}
	old := base.Set()
	for _, d := range c.Documents {
		if was, ok := old.Document(d.Name); !ok || string(was.Text) != d.Text {
			return true
		}
	}
	return false
}

func confirmPlan(a *App, p *api.Plan) error {
	grave := len(p.Diagnostics[:len(p.Diagnostics)-p.Older].Grave()) > 0
	if a.Interactive && slices.ContainsFunc(p.Changes, func(c config.Change) bool { return c.Sign == config.Removed && c.Kind == "cluster" }) {
		return a.confirm("Without the cluster block its settings, such as failure-timeout, return to their defaults. Commit?") // a CIB has no such block
	}
	if gone := removes(p); a.Interactive && a.loads && len(p.Actions) == 0 && len(gone) > 0 { // in maintenance nothing stops yet
		return a.confirm("Commit, and remove " + strings.Join(gone, ", ") + "?")
	}
	if given := p.Grants(); (a.loads || a.Interactive) && len(given) > 0 && !grave && len(stopping(p)) == 0 {
		return a.confirm("This changes who may do what: " + strings.Join(given, ", ") + ". Commit?")
	}
	if a.Interactive && len(p.Actions) == 0 && regroupEndsSettings(p) {
		return a.confirm("The settings above end, and the members run on without them. Commit?")
	}
	if a.Interactive && len(p.Actions) == 0 && slices.ContainsFunc(p.Blocked, func(b policy.Blocked) bool { return b.Task == policy.TaskStop }) {
		return a.confirm("What cannot happen now follows as soon as it can, without another question. Commit?")
	}
	if len(p.Actions) == 0 && len(p.Exposed) == 0 && (!grave || !a.Interactive) {
		return nil // a script that set this before goes on working
	}
	if !grave && monitorsOnly(a, p) {
		return nil
	}
	if grave {
		return a.confirm("The warnings above are serious. Commit all the same?")
	}
	if ends := stopping(p); len(ends) > 0 {
		return a.confirm("Commit, and stop " + strings.Join(ends, ", ") + "?")
	}
	return a.confirm("Commit?")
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
func monitorsOnly(a *App, p *api.Plan) bool {
	return !a.Interactive && len(removes(p)) == 0 && len(afterwards(p)) == len(p.Deferred) && !slices.ContainsFunc(p.Actions, func(x policy.Action) bool {
		recurring := x.Task == policy.TaskMonitor && x.IntervalMS > 0 // what a probe finds may lead to more
		return x.Kind != policy.PseudoAction && x.Task != policy.TaskCancel && !recurring
	})
}

func refreshDraft(ctx context.Context, a *App) error { return useDraft(ctx, a, a.draftInUse()) }

// printNews writes what is to be said of what a plan changes. Of all else it says how much
// there is.
func printNews(a *App, p *api.Plan) {
	a.printFindings(p.Diagnostics[:len(p.Diagnostics)-p.Older])
	if p.Older > 0 {
		a.note("%s: crm configure verify\n", plain.Count(p.Older, "older warning"))
	}
}

// planText is a plan for people: what changes in the configuration, what would
// run, and what ends up elsewhere.
func planText(p *api.Plan) string {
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
