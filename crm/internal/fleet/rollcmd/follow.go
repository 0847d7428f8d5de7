package rollcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/submit"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roll"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roller"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/rollview"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

func planText(r *apitypes.RollStatus) string {
	pace, before := "one node at a time", "keeps its services"
	if r.AtOnce > 1 {
		pace = fmt.Sprintf("up to %d nodes at a time", r.AtOnce)
	}
	if r.Drain {
		before = "is drained first"
	}
	if !r.NotBefore.IsZero() {
		pace += ", starting at " + console.Stamp(r.NotBefore)
	}
	var rows [][]string
	for _, n := range r.Nodes {
		text := strings.Join(n.Moves, "; ")
		switch {
		case n.Waits != "":
			text = "would wait: " + n.Waits
		case text == "":
			text = "moves nothing"
		}
		rows = append(rows, []string{"  " + n.Node, text})
		for _, work := range n.Work {
			rows = append(rows, []string{"", work})
		}
	}
	return fmt.Sprintf("Roll: %s\nThe roll updates %s. Each %s, and must be healthy for %v afterwards. Current plan:\n%s",
		r.What, pace, before, time.Duration(r.SettleMS)*time.Millisecond, console.Table(rows))
}

func statusText(r *apitypes.RollStatus) string {
	var rows [][]string
	for _, n := range r.Nodes {
		rows = append(rows, []string{"  " + n.Node, rollview.Story(r, n)})
	}
	text := rollview.Headline(r) + "\n" + console.Table(rows)
	if r.State == apitypes.RollStopped {
		return text + "The roll has stopped: " + r.Why + "\n" + advice(r) + "\n"
	} else if r.State == apitypes.RollRunning && r.Why != "" {
		return text + "The roll is waiting: " + r.Why + "\n"
	}
	return text
}

// advice names the ways out of a stop.
func advice(r *apitypes.RollStatus) string {
	if r.Resource != "" {
		return "Fix the cause, then restart " + r.Resource + " again."
	} else if r.Service {
		return "Correct the change, undo it with 'crm rollback VERSION', or retry with 'crm roll resume'. No action is needed if a later change has replaced it."
	}
	for _, n := range r.Nodes {
		if n.Failed != "" {
			return fmt.Sprintf("See 'crm roll log %s'. Then run 'crm roll' with 'resume --again' (to retry), 'resume' (if you fixed the node), 'skip %[1]s' or 'abort'.", n.Node)
		}
	}
	return "Fix the problem and run 'crm roll resume', or cancel with 'crm roll abort'."
}

// follower tells what is new in a roll.
type follower struct {
	app  *console.App
	told map[string]string // by node; "" has what the roll waits for
}

func (f *follower) tell(r *apitypes.RollStatus) {
	say := func(key, text, line string) {
		if f.told[key] != text && text != "" && f.app.Output != console.JSON {
			_ = f.app.Print("%s\n", line) // the roll goes on without a reader
		}
		f.told[key] = text
	}
	for _, n := range r.Nodes {
		switch step := roll.Step(n.Step); {
		case step.Over() || n.Failed != "":
			say(n.Node, rollview.Story(r, n), n.Node+"  "+rollview.Story(r, n))
			if n.Failed != "" {
				say("output of "+n.Node, n.LastLine, n.Node+"  last line of output: "+n.LastLine)
			}
		case step != roll.Queued && (step != roll.Draining || r.Drain):
			say(n.Node, n.Step, n.Node+"  "+rollview.Doing(r, n))
		}
	}
	if r.State == apitypes.RollRunning {
		say("", r.Why, "waiting: "+r.Why)
	}
}

// follow returns when a roll is over or has stopped. One that begins later is not waited for.
func follow(ctx context.Context, app *console.App, r *apitypes.RollStatus) error {
	if app.NoWait || r.State == apitypes.RollScheduled {
		return app.Show(r, func() string { return rollview.Headline(r) + "; see 'crm roll status'\n" })
	}
	ctx, cancel := app.WithWaitLimit(ctx)
	defer cancel()
	f := &follower{app, map[string]string{}}
	for answered := time.Now(); ; {
		if f.tell(r); r.State != apitypes.RollRunning {
			return conclude(app, r)
		}
		_ = sleep.For(ctx, 200*time.Millisecond)
		switch now, err := app.API().Roll(ctx); {
		case errors.Is(ctx.Err(), context.DeadlineExceeded):
			return exit.Errorf(exit.Timeout, "roll %d has not finished in time, and continues in the background: see 'crm roll status'", r.ID)
		case ctx.Err() != nil:
			return exit.Errorf(exit.Failure, "interrupted: roll %d continues; 'crm roll status -f' follows it, and 'crm roll abort' aborts it", r.ID)
		case err == nil && now.ID > r.ID:
			return exit.Errorf(exit.Failure, "roll %d is no longer running, and a newer roll has started: see 'crm history'", r.ID)
		case err == nil && now.ID == r.ID:
			r, answered = now, time.Now()
		case exit.CodeOf(err) == exit.NoPrivilege || time.Since(answered) > roller.Limit: // the roll itself may restart or reboot the node that is asked
			return err
		}
	}
}

func conclude(app *console.App, r *apitypes.RollStatus) error {
	text := rollview.Headline(r) + "\n"
	if r.State == apitypes.RollStopped {
		text = fmt.Sprintf("Roll %d has stopped: %s\n%s\n", r.ID, r.Why, advice(r))
	}
	if err := app.Show(r, func() string { return text }); err != nil || r.State == apitypes.RollDone {
		return err
	}
	return &exit.Error{Code: exit.Failure}
}

// followServices follows the service rolls after an ID, and shows the last one.
func followServices(ctx context.Context, app *console.App, after uint64) error {
	failed := submit.FollowRollouts(ctx, app, after)
	r, err := app.API().Rollout(ctx)
	if err != nil {
		return cmp.Or(failed, err)
	}
	return cmp.Or(failed, app.Show(r.Latest, func() string { return rollview.Headline(r.Latest) + "\n" }))
}
