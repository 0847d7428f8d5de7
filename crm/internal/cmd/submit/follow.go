package submit

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// Follow prints an accepted change and follows it until it has had its effect,
// unless --no-wait.
func Follow(ctx context.Context, a *console.App, c *api.Change) error {
	return FollowTolerating(ctx, a, c, false)
}

// FollowTolerating is changed; with tolerant it is no failure that something can not
// happen now.
func FollowTolerating(ctx context.Context, a *console.App, c *api.Change, tolerant bool) error {
	TellNotes(a, c)
	held := len(c.Held) > 0 && !c.Partly
	if tolerant = tolerant || c.Partly; c.Partly {
		defer a.Note("note: only PART of this change takes effect now: %s", strings.Join(c.Held, "; "))
	}
	if a.NoWait || c.Index == 0 || held {
		if err := a.ShowChange(c, nil); err != nil || !held {
			return err
		}
		a.Note("note: the change was accepted, but has NO EFFECT yet: %s. Other resources may still stop or move: see 'crm status'", strings.Join(c.Held, "; "))
		return nil
	}
	if a.Output == console.Text {
		if err := a.Print("%s", console.WithEnd(c.Text)); err != nil {
			return err
		}
	}
	begun := time.Now()
	var events []*api.Event
	final, err := a.API().Wait(ctx, c, time.Duration(a.Wait), collect(a, &events))
	if ctx.Err() != nil {
		return exit.Errorf(exit.Failure, "interrupted: the change was accepted and is still being applied; see 'crm status'")
	}
	if err != nil {
		return err
	}
	if a.Output == console.JSON {
		if err := a.PrintJSON(struct {
			*api.Change
			Events []*api.Event `json:"events"`
		}{c, events}); err != nil {
			return err
		}
	}
	if tolerant && final.Result == api.HeldBack {
		a.Note("note: %s", console.BlockedText(final.Blocked))
		return nil
	}
	if err = tellVerdict(a, final, len(events) > 1, time.Since(begun)); err == nil && c.Object != "" { // a commit asks by its plan
		tellMovedAnswers(ctx, a, events)
	}
	return err
}

// eventLine is one line about an event that people care for: recurring monitors
// and probes only when they fail.
func eventLine(e *api.Event) string {
	switch {
	case e.Fence != nil:
		return "  " + e.Fence.Text + "\n"
	case e.Ended != nil:
		x := e.Ended
		if x.OK && x.Task == policy.TaskMonitor || x.Task == policy.TaskNotify && x.OK {
			return ""
		}
		line := fmt.Sprintf("  %s %s on %s", x.Task, x.Resource, x.Node)
		if !x.OK {
			line += "  FAILED: " + x.Result
			if x.Reason != "" {
				line += " (" + x.Reason + ")"
			}
			return line + "\n"
		}
		line += "  ok"
		if x.ExecMS != 0 { // else nobody has noted it
			line += "  " + console.Seconds(x.ExecMS)
		}
		if x.Reason != "" && (x.Task == policy.TaskStop || x.Task == policy.TaskDemote) { // as that a server had to be killed
			line += "  (" + x.Reason + ")"
		}
		return line + "\n"
	}
	return ""
}

// tellVerdict prints the end of a wait; anything but success is an error.
func tellVerdict(a *console.App, f *api.Final, busy bool, took time.Duration) error {
	switch f.Result {
	case api.Done:
		if busy && a.Output == console.Text {
			return a.Print("done in %s\n", console.Seconds(took.Milliseconds()))
		}
		return nil
	case api.HeldBack:
		return &exit.Error{Code: exit.Failure, Err: &heldBack{console.BlockedText(f.Blocked)}}
	case api.StillWorking:
		return exit.Errorf(exit.Timeout, "not done after %s: %s; the change is still being applied, see 'crm status'", time.Duration(a.Wait), orNothing(f.Waiting))
	}
	failed := "accepted, but " + plain.Count(len(f.Failed), "operation") + " failed: "
	if a.Output == console.Text {
		return exit.Errorf(exit.Failure, "%ssee above", failed) // each has had its line
	}
	var what []string
	for _, x := range f.Failed {
		text := fmt.Sprintf("%s of %s on %s: %s", x.Task, x.Resource, x.Node, x.Result)
		if x.Reason != "" {
			text += " (" + x.Reason + ")"
		}
		what = append(what, text)
	}
	return exit.Errorf(exit.Failure, "%s%s", failed, strings.Join(what, "; "))
}

// heldBack says that something was accepted and can not happen now.
type heldBack struct{ why string }

// Error names what, and why.
func (h *heldBack) Error() string { return "accepted, but part of the change is blocked: " + h.why }

func orNothing(list []string) string {
	if len(list) == 0 {
		return "waiting for the next scheduling decision"
	}
	return strings.Join(list, ", ")
}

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
				a.Note("note: no server of %s passes its checks from %s yet (%s: %s). To check again: crm check %[1]s", r.Resource, r.Node, r.Asked, r.Answer)
			default:
				a.Note("note: %s does not pass its check yet (on %s, %s: %s), and will be marked failed if this persists. To check again: crm check %[1]s",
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

// lookNews is after how long a person hears what is waited for.
const lookNews = time.Second

// changeOf is a change of a node or a resource, tried or made.
func changeOf(a *console.App, verb string, off bool, change func() (*api.Change, error)) (*api.Change, error) {
	if verb == "cleanup" || verb == "ready" || verb == "manage" || verb == "maintenance" && off {
		return afterProbing(a, change)
	}
	c, err := change()
	if err == nil {
		TellNotes(a, c)
	}
	return c, err
}

// afterProbing makes a change that ends a maintenance, or a refresh: the nodes are asked first what runs there.
// It says so if that takes a while, and then which nodes have not answered.
func afterProbing(a *console.App, change func() (*api.Change, error)) (*api.Change, error) {
	answered, over := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(over)
		late := time.NewTimer(lookNews)
		defer late.Stop()
		select {
		case <-late.C:
			a.Note("Probing resources on the nodes…")
		case <-answered:
		}
	}()
	c, err := change()
	close(answered)
	<-over
	if err == nil {
		TellNotes(a, c)
	}
	return c, err
}
