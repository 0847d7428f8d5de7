package submit

import (
	"context"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// firstAnswerLimit is how long a finished change waits for the checks of what it has started.
const firstAnswerLimit = 6 * time.Second

// comingUp is how long a service may take to open its port before a failed check is worth a note.
const comingUp = time.Second

// mostAsked bounds the resources of a change for which each is asked whether it has checks.
const mostAsked = 50

// tellMovedAnswers does so for what a move, a standby or the like has started: a start succeeds also
// on a node where the service is broken.
func tellMovedAnswers(ctx context.Context, a *console.App, events []*api.Event) {
	var names []string
	for _, e := range events {
		if x := e.Ended; x != nil && x.OK && x.Task == policy.TaskStart && !slices.Contains(names, state.BaseName(x.Resource)) {
			names = append(names, state.BaseName(x.Resource))
		}
	}
	if len(names) == 0 || len(names) > mostAsked {
		return
	}
	if me, err := a.API().Whoami(ctx); err == nil {
		TellAnswers(ctx, a, slices.DeleteFunc(names, func(name string) bool { return !me.MayOperate(name) }))
	}
}

// TellAnswers runs the checks of resources once, and notes those that fail.
func TellAnswers(ctx context.Context, a *console.App, names []string) {
	ctx, cancel := context.WithTimeout(ctx, firstAnswerLimit)
	defer cancel()
	up, told := time.Now().Add(comingUp), map[string]bool{}
	for _, name := range names {
		results, _ := a.API().RunChecks(ctx, name) // the change is done, whatever comes of this
		if left := time.Until(up); left > 0 && len(troubling(results)) > 0 {
			time.Sleep(left)
			if again, err := a.API().RunChecks(ctx, name); err == nil {
				results = again
			}
		}
		for _, r := range troubling(results) {
			switch {
			case told[r.Resource]: // an address answers for its virtual servers too
			case r.Server != "":
				a.Note("note: no server of %s passes its checks from %s yet (%s: %s). To ask again: crm check %[1]s", r.Resource, r.Node, r.Asked, r.Answer)
			default:
				a.Note("note: %s does not pass its check yet (on %s, %s: %s), and counts as failed unless it does within the check's grace. To ask again: crm check %[1]s",
					r.Resource, r.Node, r.Asked, r.Answer)
			}
			told[r.Resource] = true
		}
	}
}

// troubling picks the failed checks that put a resource in doubt. A virtual server does without some of its
// servers, so theirs count only if none is left.
func troubling(results []api.CheckResult) (failures []api.CheckResult) {
	failed, serves := map[[2]string]bool{}, map[string]bool{}
	for _, r := range results {
		if r.Result == api.CheckFailed {
			failed[[2]string{r.Resource, r.Server}], failures = true, append(failures, r)
		}
	}
	for _, r := range results {
		serves[r.Resource] = serves[r.Resource] || r.Server != "" && !failed[[2]string{r.Resource, r.Server}]
	}
	return slices.DeleteFunc(failures, func(r api.CheckResult) bool { return serves[r.Resource] })
}
