package submit

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/policy"
)

// A question is what a person sees of a change before it is made.
type question struct {
	summary string       // what the change does
	found   finding.List // what the daemon has found
	text    string
	always  bool         // ask a script too, and without a finding that asks
	why     finding.Code // the code if no finding asks
}

// review is the one place where a change waits for a person. It refuses what the daemon would refuse, since
// no answer would count. Otherwise it shows the change, and asks if that is due.
func review(a *console.App, q question) error {
	if refusals := q.found.Refusals(); len(refusals) > 0 {
		a.Tell(refusals[1:]...)
		return apitypes.Refuse(api.Unsafe, refusals...)
	}
	asks := q.always
	if found := q.found.At(finding.Ask); len(found) > 0 {
		asks, q.why = asks || a.Interactive, found[0].Code
	}
	if !asks && q.summary == "" && !a.Yes {
		return nil // the answer to the change itself brings its notes
	}
	if q.summary != "" {
		a.Note("%s", strings.TrimRight(q.summary, "\n"))
	}
	if a.Tell(q.found...); !asks {
		return nil
	}
	return a.Confirm(q.why, cmp.Or(q.text, "Continue?"))
}

// ReviewFindings asks about the dry run of a change that has no plan, if a finding asks.
func ReviewFindings(a *console.App, dry *api.Change) error {
	return review(a, question{found: dry.Findings})
}

// findingsOf are the findings of plans. Older daemons send none, only lists of sentences.
func findingsOf(plans ...*api.Plan) (out finding.List) {
	for _, p := range plans {
		if out = append(out, p.Findings...); len(p.Findings) > 0 {
			continue
		}
		for _, text := range slices.Concat(p.Doubts, p.Deferred, p.Unserved, p.Undrained, p.Resets) {
			out = append(out, finding.Finding{Level: finding.Warn, Text: text})
		}
		if given := p.Grants(); len(given) > 0 {
			out = append(out, finding.New("", finding.Ask, "this changes access permissions: %s", strings.Join(given, ", ")))
		}
		if text := p.ExposedText(); text != "" {
			out = append(out, finding.Finding{Level: finding.Ask, Text: text})
		}
	}
	return out
}

// ReviewCommit shows the plan of a configuration, with -y only its effects, and asks if it does something.
func ReviewCommit(a *console.App, p *api.Plan) error {
	if err := p.UnservedError(); err != nil && len(p.Findings) == 0 && !a.Force { // from an older daemon
		return err
	}
	q := question{summary: planText(p), found: findingsOf(p), text: "Commit?", always: acts(a, p)}
	if a.Yes {
		q.summary = strings.Join(slices.Concat(listed("Removes from the configuration", removes(p)), effects(p)), "\n")
	}
	grave, gone := p.Diagnostics[:len(p.Diagnostics)-p.Older].Grave(), removes(p)
	switch {
	case len(grave) > 0:
		q.always = a.Interactive || len(p.Actions)+len(p.Exposed) > 0
		q.text, q.why = "The warnings above are serious. Commit anyway?", grave[0].Code
	case len(stopping(p)) > 0:
		q.text = "Commit, and stop " + strings.Join(stopping(p), ", ") + "?"
	case a.Loads && a.Interactive && len(gone) > 0: // in maintenance nothing stops yet
		q.always, q.text = true, "Commit, and remove "+strings.Join(gone, ", ")+"?"
	case a.Loads && len(p.Grants()) > 0, a.Interactive && slices.ContainsFunc(p.Changes, func(c config.Change) bool { return c.Kind == "file" }):
		q.always = true
	}
	return review(a, q)
}

// acts reports whether a plan does something that needs a confirmation. A script needs none for a plan
// that only begins and ends monitors, as the end of a maintenance does.
func acts(a *console.App, p *api.Plan) bool {
	if slices.ContainsFunc(p.Turns, func(t apitypes.PlannedTurn) bool { return a.Interactive || len(t.Stops) > 0 }) {
		return true
	}
	if len(p.Actions)+len(p.Exposed) == 0 {
		return false
	}
	consequences := slices.Concat(removes(p), effects(p), p.Doubts, p.Unserved, p.Undrained, p.Resets)
	return a.Interactive || len(consequences) > 0 || p.ExposedText() != "" || slices.ContainsFunc(p.Actions, func(x policy.Action) bool {
		recurring := x.Task == policy.TaskMonitor && x.IntervalMS > 0 // what a probe finds may lead to more
		return x.Kind != policy.PseudoAction && x.Task != policy.TaskCancel && !recurring
	})
}

// reviewSummary asks about plans if summary has something to say of one, or if a finding asks.
func reviewSummary(a *console.App, summary func(*api.Plan) []string, plans ...*api.Plan) error {
	lines := lists.FlatMap(plans, summary)
	return review(a, question{summary: strings.Join(lines, "\n"), found: findingsOf(plans...), always: len(lines) > 0})
}

// TellNotes prints what the answer to a change remarks on, unless that was shown with its plan.
func TellNotes(a *console.App, c *api.Change) {
	for i, text := range slices.Concat(c.Notes, c.Resets) {
		f := finding.Finding{Text: text}
		if at := slices.Index(c.Findings.Texts(), text); at >= 0 {
			f = c.Findings[at]
		}
		if i < len(c.Notes) {
			a.TellAs("note: ", f)
		} else {
			a.Tell(f)
		}
	}
}
