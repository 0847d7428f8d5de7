package submit

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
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
	held := len(c.Held) > 0 && !c.Partly
	if tolerant = tolerant || c.Partly; c.Partly {
		defer a.Note("note: only A PART of this takes effect now: %s", strings.Join(c.Held, "; "))
	}
	if a.NoWait || c.Index == 0 || held {
		if err := a.ShowChange(c, nil); err != nil || !held {
			return err
		}
		a.Note("note: accepted, and WITHOUT EFFECT for now: %s. Other resources may still stop or move: see 'crm status'", strings.Join(c.Held, "; "))
		return nil
	}
	if a.Output == console.Text {
		if err := a.Print("%s", console.WithEnd(c.Text)); err != nil {
			return err
		}
	}
	begun := time.Now()
	var events []*api.Event
	final, err := a.API().Wait(ctx, c, time.Duration(a.Wait), func(e *api.Event) {
		events = append(events, e)
		if line := eventLine(e); line != "" && a.Output == console.Text {
			_ = a.Print("%s", line) // the verdict matters more than a lost line
		}
	})
	if ctx.Err() != nil {
		return exit.Errorf(exit.Failure, "interrupted: the change is accepted and goes on; see 'crm status'")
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
		return exit.Errorf(exit.Timeout, "not done after %s: %s; it goes on, see 'crm status'", time.Duration(a.Wait), orNothing(f.Waiting))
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
func (h *heldBack) Error() string { return "accepted, but not all of it can happen now: " + h.why }

func orNothing(list []string) string {
	if len(list) == 0 {
		return "waiting for the next decision"
	}
	return strings.Join(list, ", ")
}
