package configure

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/submit"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/sleep"
	"github.com/holdfast-ha/holdfast/policy"
)

// edit is a change of documents. It also says in words what was touched beside
// its object, if anything.
type edit func(config.Set) (config.Set, []string, error)

// EditConfig changes the working copy, or, where there is none, the
// configuration in force: then the plan is shown, asked about, and carried out.
// Settings that override the attributes which the command has named give way.
func EditConfig(ctx context.Context, a *console.App, comment string, fn edit, named ...console.Attribute) error {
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
		return EditError(err)
	}
	for _, n := range notes {
		a.Note("%s", n)
	}
	return commit(ctx, a, api.Candidate{Base: base.Version, Documents: api.Documents(set), Comment: comment}, named...)
}

// editDraft keeps a change only if the result is valid, so that an error shows at the line that caused it.
func editDraft(ctx context.Context, a *console.App, fn edit) error {
	set, notes, err := fn(a.Draft.Set)
	if err != nil {
		return EditError(err)
	}
	if JoinDocuments(set.Documents) == JoinDocuments(a.Draft.Set.Documents) {
		if len(notes) == 0 {
			notes = []string{"Nothing changes."}
		}
		a.Note("%s", strings.Join(notes, "\n"))
		return nil
	}
	verdict, err := a.API().Validate(ctx, api.Candidate{Documents: api.Documents(set), CheckOptions: api.CheckOptions{Force: a.Force, Unasked: true}})
	if err != nil {
		return err
	}
	if !verdict.OK {
		return &exit.Invalid{Found: verdict.Diagnostics.Errors()}
	}
	a.Draft.Set, a.Draft.Dirty = set, true
	for _, n := range notes {
		a.Note("%s", n)
	}
	return nil
}

// EditError gives the error of an edit its exit code.
func EditError(err error) error {
	if errors.As(err, new(*exit.Error)) || errors.As(err, new(*api.Error)) {
		return err
	}
	if errors.Is(err, config.ErrNoObject) {
		return exit.Errorf(exit.NoSuchObject, "%w", err)
	}
	return exit.Errorf(exit.Config, "%w", err)
}

// commit plans a candidate, shows the plan, asks when it does something, puts
// it into force and follows it.
func commit(ctx context.Context, a *console.App, c api.Candidate, named ...console.Attribute) error {
	c.Force, c.Secrets = a.Force, a.Secrets
	plan, err := a.API().Plan(ctx, c)
	if err != nil {
		return err
	}
	if a.Redoes && plan.Base > c.Base { // the plan would undo the other change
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
		a.Draft.Named, a.Draft.Dirty = nil, false
	}
	if len(settings) > 0 {
		return giveWay(ctx, a, settings, false)
	}
	return commitSame(ctx, a, c)
}

// commitSame commits a candidate that seems to change nothing. Only the daemon can confirm that: the copy
// that it was compared with may be out of date, or from a node without quorum.
func commitSame(ctx context.Context, a *console.App, c api.Candidate) error {
	change, err := a.API().Commit(ctx, c)
	if err != nil {
		return overtaken(a, err)
	}
	if change.Changed {
		return submit.Follow(ctx, a, change)
	}
	submit.WarnOfFailedRollouts(ctx, a)
	return a.Show(&api.Change{Version: change.Version, Text: "nothing changes"}, func() string { return "Nothing changes.\n" })
}

// commitPlanned is commit for a candidate that differs. The settings give way afterwards.
func commitPlanned(ctx context.Context, a *console.App, c api.Candidate, plan *api.Plan, settings []override) error {
	if a.Interactive {
		printNews(a, plan)
	} else { // cron would mail the count of older warnings after every change
		a.PrintDiagnostics(plan.Diagnostics[:len(plan.Diagnostics)-plan.Older])
	}
	if err := submit.ReviewCommit(a, plan); err != nil {
		return err
	}
	before := submit.LatestRollout(ctx, a)
	change, err := a.API().Commit(ctx, c)
	if err != nil {
		return overtaken(a, err)
	}
	submit.TellNotes(a, change)
	if a.Draft != nil {
		if err := afterCommit(ctx, a); err != nil {
			return err
		}
	}
	if len(plan.Turns) > 0 {
		if err := submit.FollowRollouts(ctx, a, before); err != nil {
			a.Note("The version before this change is %d.", plan.Base)
			return cmp.Or(giveWay(ctx, a, settings, true), a.Show(change, func() string { return change.Text + "\n" }), err)
		}
	}
	followed := cmp.Or(tellFiles(ctx, a, plan, change.Version), submit.Follow(ctx, a, change)) // the text is in force, whatever became of its plan
	if err := cmp.Or(giveWay(ctx, a, settings, true), followed); err != nil || a.NoWait {
		return err
	}
	submit.WarnOfFailedRollouts(ctx, a)
	tellStillFailed(ctx, a, plan.Changes)
	tellFirstAnswers(ctx, a, plan)
	return nil
}

// differs reports whether a candidate's text differs from that in force, if only in comments.
func differs(ctx context.Context, a *console.App, c api.Candidate) bool {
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

func refreshDraft(ctx context.Context, a *console.App) error { return useDraft(ctx, a, a.DraftInUse()) }

// printNews prints the diagnostics that a change brings, and counts the older ones.
func printNews(a *console.App, p *api.Plan) {
	a.PrintDiagnostics(p.Diagnostics[:len(p.Diagnostics)-p.Older])
	if p.Older > 0 {
		a.Note("%s: crm configure verify\n", plain.Count(p.Older, "older warning"))
	}
}

// Scripts on several nodes change unrelated objects at the same time, and only one commit can be
// made on a version.
//
// Invariant: a commit is made anew only if it was refused, and then on the newer version, so the
// other change is kept.

// redoLimit is how often a commit is made anew before its refusal is reported.
const redoLimit = 30

var errOvertaken = errors.New("another change was committed first")

// Redo runs a change that reads the version in force and commits, again if another came between. It
// does so only where nobody is asked: an answer counts for the plan that was shown.
func Redo(ctx context.Context, a *console.App, change func() error) error {
	defer func(was bool) { a.Redoes = was }(a.Redoes)
	for try := 1; ; try++ {
		a.Redoes = a.Yes && try < redoLimit
		if err := change(); !errors.Is(err, errOvertaken) {
			return err
		}
		if sleep.For(ctx, rand.N(time.Duration(try)*20*time.Millisecond)) != nil {
			return ctx.Err()
		}
	}
}

// overtaken marks the refusal of a commit that is to be made anew.
func overtaken(a *console.App, err error) error {
	if e, ok := errors.AsType[*api.Error](err); ok && a.Redoes && e.Kind == api.Stale {
		return errOvertaken
	}
	return err
}

// startedWithChecks are the resources that a plan starts and that have health checks.
func startedWithChecks(ctx context.Context, a *console.App, p *api.Plan) (names []string) {
	started := map[string]bool{}
	for _, action := range p.Actions {
		if action.Task == policy.TaskStart {
			started[state.BaseName(action.Resource)] = true
		}
	}
	if len(started) == 0 {
		return nil
	}
	d, err := PresentDecoded(ctx, a)
	if err != nil {
		return nil
	}
	state.EachResource(d.Policy, func(r *policy.Resource) {
		if started[r.ID] && len(precheck.ChecksOf(r)) > 0 {
			names = append(names, r.ID)
		}
	})
	return names
}

// tellFirstAnswers runs the checks of what a change has started. They could not be tried beforehand,
// and a mistyped one would show only after its grace, as a restart.
func tellFirstAnswers(ctx context.Context, a *console.App, p *api.Plan) {
	submit.TellAnswers(ctx, a, startedWithChecks(ctx, a, p))
}

// tellStillFailed names what stays stopped beside a change that has gone well, because it
// has failed before. After one member of a group is corrected, a later member that failed too
// still needs a cleanup.
func tellStillFailed(ctx context.Context, a *console.App, changes []config.Change) {
	st, err := a.API().Status(ctx)
	if err != nil {
		return // the change is made all the same
	}
	failed := map[string]bool{}
	for _, n := range st.Nodes {
		for _, f := range n.FailCounts {
			failed[f.Resource] = true
		}
	}
	var names []string
	var walk func(api.Resource)
	walk = func(r api.Resource) {
		if len(r.Children) == 0 && r.Role == policy.RoleStopped && !r.Disabled && r.Pending == "" && failed[r.ID] {
			names = append(names, r.ID)
		}
		for _, child := range r.Children {
			walk(child)
		}
	}
	for _, top := range st.Resources {
		inside := console.Parts([]api.Resource{top}, []string{top.ID})
		for _, c := range changes {
			if inside[c.ID] {
				walk(top)
				break
			}
		}
	}
	if len(names) > 0 {
		a.Note("note: %s stopped, because of earlier failures: 'crm resource cleanup %s' lets the cluster try again", stay(names), strings.Join(names, " "))
	}
}

func stay(names []string) string {
	if len(names) == 1 {
		return names[0] + " stays"
	}
	return strings.Join(names, ", ") + " stay"
}
