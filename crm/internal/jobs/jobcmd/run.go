package jobcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/internal/sleep"
)

const waitHelp = `

With --wait, crm returns when the run has finished, with the exit code of the job's command.
The run continues if crm is interrupted or the -w timeout expires.`

func run(app *console.App) *cobra.Command {
	req := &apitypes.RunRequest{Now: true}
	cmd := asking(app, req)
	cmd.Use, cmd.Short = "run JOB [-- ARGUMENT...]", "Run a job now"
	cmd.Long = "Run a job now, ahead of its queue and even if it is paused. The request is refused if the\njob has reached its limit of concurrent runs." + waitHelp
	cmd.Example = "  crm job run backup\n  crm job run backup --on n3 --wait"
	cmd.Flags().StringVar(&req.Node, "on", "", "run the job only on this node")
	_ = cmd.RegisterFlagCompletionFunc("on", app.CompleteNodes) // the flag exists
	return cmd
}

func submit(app *console.App) *cobra.Command {
	cmd := asking(app, &apitypes.RunRequest{})
	cmd.Use, cmd.Short = "submit JOB [-- ARGUMENT...]", "Queue a run of a job"
	cmd.Long = "Queue a run of a job. Free nodes take the runs in turn, up to the job's limit. The\narguments are appended to the job's command without shell expansion. A job with a shell\nreceives them as $1, $2 and so on." + waitHelp
	cmd.Example = "  crm job submit thumbnail -- /srv/photos/4711.jpg\n  crm job submit invoice --key order-4711 --wait -- 4711"
	return cmd
}

func asking(app *console.App, req *apitypes.RunRequest) *cobra.Command {
	cmd := &cobra.Command{ValidArgsFunction: completeJob(app), RunE: func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 || cmd.ArgsLenAtDash() != 1 && len(args) > 1 {
			return console.WrongWords(cmd)
		}
		if req.Arguments = args[1:]; slices.ContainsFunc(args, func(a string) bool { return !utf8.ValidString(a) }) { // JSON would change it
			return exit.Errorf(exit.Usage, "arguments must be valid UTF-8 text; no run was created")
		}
		r, err := app.API().AskRun(cmd.Context(), args[0], *req)
		if err != nil {
			return err
		}
		if !cmd.Flags().Changed("wait") || app.NoWait {
			return app.Show(r, func() string { return askedText(r) })
		}
		if r, err = await(cmd.Context(), app, r, true); err != nil {
			return err
		}
		if err := app.Show(r, func() string { return runLine(r) }); err != nil || r.State == "ok" {
			return err
		}
		return &exit.Error{Code: exit.Code(max(r.ExitCode, 1))}
	}}
	cmd.Flags().StringVar(&req.Key, "key", "", "idempotency key: do not create a run if a run with this key already exists")
	return cmd
}

func askedText(r *apitypes.Run) string {
	if r.Repeated {
		return "a run with this key already exists: " + runLine(r)
	}
	return fmt.Sprintf("job %s: run %d is accepted; see 'crm job log -f %[1]s %[2]d'\n", r.Job, r.ID)
}

func runLine(r *apitypes.Run) string {
	return fmt.Sprintf("job %s, run %d: %s\n", r.Job, r.ID, outcome(r))
}

// outageLimit is how long a wait goes on while no daemon answers, as during its restart.
const outageLimit = time.Minute

// poll calls look until that says it is done, with growing pauses.
func poll(ctx context.Context, look func() (done bool, err error)) error {
	for pause, answered := 10*time.Millisecond, time.Now(); ; pause = min(2*pause, 400*time.Millisecond) {
		done, err := look()
		if err == nil {
			answered = time.Now()
		}
		if done || err != nil && (!isKind(err, apitypes.NotConnected, apitypes.Unavailable) || time.Since(answered) > outageLimit) {
			return err
		}
		if sleep.For(ctx, pause) != nil {
			return ctx.Err()
		}
	}
}

func isKind(err error, kinds ...apitypes.Kind) bool {
	e, ok := errors.AsType[*apitypes.Error](err)
	return ok && slices.Contains(kinds, e.Kind)
}

// await returns a run when it has ended. With tell it names each attempt, and why a run does not begin.
func await(ctx context.Context, app *console.App, r *apitypes.Run, tell bool) (*apitypes.Run, error) {
	ctx, cancel := app.WithWaitLimit(ctx)
	defer cancel()
	told, ended, began, explained := map[uint64]bool{}, map[uint64]bool{}, time.Now(), false
	err := poll(ctx, func() (bool, error) {
		now, err := app.API().Run(ctx, r.Job, r.ID)
		if err != nil {
			return false, err
		}
		r = now
		for _, a := range r.Attempts {
			if tell && !told[a.Token] && !r.Over() {
				told[a.Token] = true
				app.Note("run %d: attempt %d on %s", r.ID, a.Number, a.Node)
			}
			if tell && !ended[a.Token] && !r.Over() && a.State != "running" && a.State != "ok" {
				ended[a.Token] = true
				app.Note("run %d: attempt %d has finished (%s); 'crm explain job:%s' shows what happens next", r.ID, a.Number, because(a.State, a.Why), r.Job)
			}
		}
		if !explained && !r.Over() && time.Since(began) > 3*time.Second && (!tell || r.State == "waiting") {
			explained = true
			app.Note("run %d has not finished yet: 'crm explain job:%s' shows why", r.ID, r.Job)
		}
		return r.Over(), nil
	})
	switch {
	case err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded):
		return nil, exit.Errorf(exit.Timeout, "run %d of job %s has not finished in time, and continues in the background", r.ID, r.Job)
	case err != nil && ctx.Err() != nil:
		return nil, exit.Errorf(exit.Failure, "interrupted: run %d continues; 'crm job stop %s %[1]d' stops it", r.ID, r.Job)
	}
	return r, err
}
