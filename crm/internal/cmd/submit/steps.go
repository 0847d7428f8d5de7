package submit

import (
	"strings"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/clicodes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
)

// ReviewSteps shows what a command of several changes will do, and asks once.
func ReviewSteps(a *console.App, lines []string, found finding.List, disturbs bool) error {
	return review(a, question{summary: strings.Join(lines, "\n"), found: found, always: disturbs || a.Interactive, why: clicodes.AffectsOthers})
}

// collect keeps the events of a change, and prints them as text.
func collect(a *console.App, events *[]*api.Event) func(*api.Event) {
	return func(e *api.Event) {
		*events = append(*events, e)
		if line := eventLine(e); line != "" && a.Output == console.Text {
			_ = a.Print("%s", line) // the verdict matters more than a lost line
		}
	}
}
