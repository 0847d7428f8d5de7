package submit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roll"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/rollview"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

// LatestRollout returns the ID after which rollouts are new or unfinished. Call it before a change.
func LatestRollout(ctx context.Context, a *console.App) uint64 {
	switch r, err := a.API().Rollout(ctx); {
	case err != nil || r.Latest == nil:
		return 0
	case r.Latest.State == apitypes.RollRunning:
		return r.Latest.ID - 1
	default:
		return r.Latest.ID
	}
}

// FollowRollouts is [WatchRollouts] within the limits of --wait and --no-wait.
func FollowRollouts(ctx context.Context, a *console.App, after uint64) error {
	if a.NoWait {
		return nil
	}
	ctx, cancel := a.WithWaitLimit(ctx)
	defer cancel()
	return WatchRollouts(ctx, a, after, func(*apitypes.RollStatus) {})
}

// reconnectLimit is how long a command that follows a rollout waits for its daemon to restart.
const reconnectLimit = time.Minute

// WatchRollouts prints the progress of the service rolls after an ID, until one fails or none is due.
func WatchRollouts(ctx context.Context, a *console.App, after uint64, each func(*apitypes.RollStatus)) error {
	printed := map[string]string{}
	for answered := time.Now(); ; _ = sleep.For(ctx, 100*time.Millisecond) {
		now, err := a.API().Rollout(ctx)
		switch {
		case errors.Is(ctx.Err(), context.DeadlineExceeded):
			return exit.Errorf(exit.Timeout, "the rollout has not finished in time, and continues: see 'crm roll status'")
		case ctx.Err() != nil:
			return exit.Errorf(exit.Failure, "interrupted: the rollout continues; see 'crm roll status', or stop it with 'crm roll abort'")
		case exit.CodeOf(err) == exit.NoSuchObject: // an older daemon has no rollouts
			return nil
		case err != nil && time.Since(answered) > reconnectLimit:
			return err
		case err != nil:
			continue
		}
		answered = time.Now()
		if r := now.Latest; r != nil && r.ID > after {
			printProgress(a, r, printed)
			if each(r); r.State == apitypes.RollRunning {
				continue
			} else if superseded := r.Resource == "" && len(now.Failures) == 0; r.State != apitypes.RollDone && !superseded {
				return rolloutError(r)
			}
		}
		if !now.Due {
			return nil
		}
	}
}

func printProgress(a *console.App, r *apitypes.RollStatus, printed map[string]string) {
	say := func(key, line string) {
		if printed[key] != line && a.Output == console.Text {
			_ = a.Print("  %s\n", line) // the roll continues without a reader
		}
		printed[key] = line
	}
	for _, n := range slices.SortedStableFunc(slices.Values(r.Nodes), func(a, b apitypes.RollNode) int { return cmp.Compare(a.Index, b.Index) }) {
		if n.Step == string(roll.Done) || n.Failed != "" && r.State != apitypes.RollRunning {
			say(fmt.Sprint(r.ID, n.Node), r.What+" on "+n.Node+"  "+rollview.Story(r, n))
		}
	}
	if r.State == apitypes.RollRunning && r.Why != "" {
		say("", "waiting: "+r.Why)
	}
}

func rolloutError(r *apitypes.RollStatus) error {
	code, advice := exit.Failure, ""
	if r.TimedOut {
		code = exit.Timeout
	}
	if r.Resource == "" {
		advice = "\nThe remaining nodes keep the previous version. Correct the change, undo it with 'crm rollback VERSION', or retry with 'crm roll resume'."
	}
	return exit.Errorf(code, "the %s stopped: %s%s", r.What, r.Why, advice)
}

// EventsOn waits for the operations that follow a change, and prints and returns those of one node.
func EventsOn(ctx context.Context, a *console.App, c *api.Change, node string) (events []*api.Event) {
	keep := collect(a, &events)
	_, _ = a.API().Wait(ctx, c, time.Duration(a.Wait), func(e *api.Event) { // the roll reports the result
		if e.Began != nil && e.Began.Node == node || e.Ended != nil && e.Ended.Node == node {
			keep(e)
		}
	})
	return events
}

// rolloutLines describe the turns of a plan.
func rolloutLines(p *api.Plan) []string {
	if len(p.Turns) == 0 {
		return nil
	}
	return append([]string{"Rolls out on one node at a time:"}, lists.Map(p.Turns, func(t apitypes.PlannedTurn) string { return "  " + t.Text })...)
}

// WarnOfFailedRollouts warns if the nodes do not use the whole current configuration.
func WarnOfFailedRollouts(ctx context.Context, a *console.App) {
	if r, err := a.API().Rollout(ctx); err == nil && len(r.Failures) > 0 {
		a.Note("warning: the configuration contains a change whose rollout failed (%s); see 'crm roll status'", r.Failures[0])
	}
}
