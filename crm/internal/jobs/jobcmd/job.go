package jobcmd

import (
	"context"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

// Job is "crm job".
func Job(app *console.App) *cobra.Command {
	return console.Noun("job", "List, start and stop job runs",
		list(app), show(app), log(app), next(app), run(app), submit(app), stop(app), pause(app), resume(app))
}

// Names are those of the jobs; without a daemon there are none.
func Names(ctx context.Context, app *console.App, _ []string) []string {
	jobs, _ := app.API().Jobs(ctx)
	return lists.Map(jobs, func(j apitypes.Job) string { return j.Name })
}

func completeJob(app *console.App) console.Completer { return console.CompleteOne(app.Offer(Names)) }

// runNumber reads the second argument; 0 if there is none.
func runNumber(args []string) (uint64, error) {
	if len(args) < 2 {
		return 0, nil
	}
	id, err := strconv.ParseUint(args[1], 10, 62)
	if err != nil || id == 0 {
		return 0, exit.Errorf(exit.Usage, "%.40q is not a run number: see 'crm job show %s'", args[1], args[0])
	}
	return id, nil
}

func stop(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:   "stop JOB [RUN]",
		Short: "Stop one run, or all runs of a job",
		Long: `Permanently stop one run, or all runs of a job, including queued ones. Their processes get
SIGTERM, and SIGKILL 30 s later. The schedule stays active; use "pause" to suspend it.`,
		Example: "  crm job stop backup\n  crm job stop thumbnail 412", Args: console.Takes(1, 2, "a job, and optionally a run"), ValidArgsFunction: completeJob(app),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx := cmd.Context()
			id, err := runNumber(args)
			if err != nil {
				return err
			}
			before, err := app.API().Job(ctx, args[0], 0)
			if err != nil {
				return err
			}
			if id == 0 && before.Waiting > 1 {
				if err := app.Confirm("", "Discard the "+plain.Count(before.Waiting, "run")+" waiting in the queue of "+args[0]+"?"); err != nil {
					return err
				}
			}
			change, err := app.API().ChangeJob(ctx, args[0], "stop", apitypes.JobRequest{Run: id})
			for _, r := range before.Runs {
				if err == nil && !app.NoWait && r.State == "running" && (id == 0 || r.ID == id) {
					_, err = await(ctx, app, &r, false)
				}
			}
			return app.ShowChange(change, err)
		},
	}
}

func pause(app *console.App) *cobra.Command {
	var until, reason string
	cmd := &cobra.Command{
		Use:   "pause JOB",
		Short: "Pause a job: skip its scheduled runs and start no queued runs",
		Long: `Pause a job. Scheduled runs are skipped, and queued runs and retries wait until the job is
resumed. Runs in progress continue, and "crm job run" still works.`,
		Example: "  crm job pause backup --reason migration\n  crm job pause backup --until 2027-04-02\n  crm job pause backup --until 3h",
		Args:    console.Takes(1, 1, "a job"), ValidArgsFunction: completeJob(app),
		RunE: func(cmd *cobra.Command, args []string) error {
			req := apitypes.JobRequest{Reason: reason}
			var err error
			if req.Until, err = future(until, time.Now()); err != nil {
				return err
			}
			return app.ShowChange(app.API().ChangeJob(cmd.Context(), args[0], "pause", req))
		},
	}
	cmd.Flags().StringVar(&until, "until", "", "resume automatically after this long, or at this time in UTC: 3h, 22:00, 2027-04-02")
	cmd.Flags().StringVar(&reason, "reason", "", "the reason to show in the status")
	return cmd
}

// future reads how long something lasts, or until when.
func future(text string, now time.Time) (time.Time, error) {
	if d, err := console.ParseDuration(text); err == nil && text != "" {
		return now.Add(d), nil
	}
	at, err := console.ParseSince(text, now.Add(24*time.Hour)) // so a time of day is the next one
	if err != nil {
		return at, exit.Errorf(exit.Usage, "--until: %w", err)
	}
	return at, nil
}

func resume(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use: "resume JOB", Short: "Resume a paused job", Example: "  crm job resume backup", Args: console.Takes(1, 1, "a job"), ValidArgsFunction: completeJob(app),
		RunE: func(cmd *cobra.Command, args []string) error {
			return app.ShowChange(app.API().ChangeJob(cmd.Context(), args[0], "resume", apitypes.JobRequest{}))
		},
	}
}
