package jobcmd

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/internal/bytesize"
)

// logView is one 'crm job log'.
type logView struct {
	app     *console.App
	follow  bool
	attempt int
	shard   int
	offsets map[uint64]int64 // by token
	ended   map[uint64]bool
	last    uint64 // the attempt whose output was printed last
}

// piece is a line of 'crm job log -o json'.
type piece struct {
	Run     uint64 `json:"run"`
	Shard   int    `json:"shard"`
	Attempt int    `json:"attempt"`
	Node    string `json:"node"`
	Offset  int64  `json:"offset"`
	Text    string `json:"text"`
}

func log(app *console.App) *cobra.Command {
	v := &logView{app: app}
	cmd := &cobra.Command{
		Use: "log JOB [RUN]", Short: "Print the output of a job run, fetched from the node that stores it",
		Long: `Print the standard output and standard error of a run's last attempt, for each shard.
Without a run number, use the most recently started run.`,
		Example: "  crm job log backup\n  crm job log -f backup\n  crm job log backup 17 --attempt 1",
		Args:    console.Takes(1, 2, "a job, and optionally a run"), ValidArgsFunction: completeJob(app),
		RunE: func(cmd *cobra.Command, args []string) error {
			id, err := runNumber(args)
			if err == nil && id == 0 {
				id, err = v.latest(cmd.Context(), args[0])
			}
			if err != nil {
				return err
			}
			v.offsets, v.ended = map[uint64]int64{}, map[uint64]bool{}
			if !v.follow {
				_, err = v.print(cmd.Context(), args[0], id)
			} else if err = poll(cmd.Context(), func() (bool, error) { return v.print(cmd.Context(), args[0], id) }); cmd.Context().Err() != nil {
				return nil
			}
			return err
		},
	}
	cmd.Flags().BoolVarP(&v.follow, "follow", "f", false, "follow the output until the run has finished")
	cmd.Flags().IntVar(&v.attempt, "attempt", 0, "show this attempt instead of the last one")
	cmd.Flags().IntVar(&v.shard, "shard", -1, "only this shard")
	return cmd
}

// latest is the run that has begun last. Whoever follows gets one that is about to begin.
func (v *logView) latest(ctx context.Context, job string) (uint64, error) {
	j, err := v.app.API().Job(ctx, job, 100)
	if err != nil {
		return 0, err
	}
	runs := slices.DeleteFunc(j.Runs, func(r apitypes.Run) bool { return r.Began.IsZero() && (r.Over() || !v.follow || j.Active > 0) })
	if len(runs) == 0 {
		return 0, exit.Errorf(exit.NotApplicable, "no run of job %s has started: see 'crm explain job:%[1]s'", job)
	}
	if first := runs[0]; first.Began.IsZero() {
		return first.ID, nil
	}
	return slices.MaxFunc(runs, func(a, b apitypes.Run) int { return a.Began.Compare(b.Began) }).ID, nil
}

// print prints what is new, and says whether the run had ended before.
func (v *logView) print(ctx context.Context, job string, id uint64) (over bool, err error) {
	r, err := v.app.API().Run(ctx, job, id)
	if err != nil {
		return false, err
	}
	for i, a := range r.Attempts {
		_, begun := v.offsets[a.Token]
		isLast := i+1 == len(r.Attempts) || r.Attempts[i+1].Shard != a.Shard
		if (v.shard < 0 || v.shard == a.Shard) && (v.attempt == a.Number || v.attempt == 0 && (isLast || begun)) && !v.ended[a.Token] {
			if err := v.printAttempt(ctx, r, a); err != nil {
				return false, err
			}
		}
	}
	if done := r.Over() || !v.follow; done && len(v.offsets) == 0 {
		return true, exit.Errorf(exit.NotApplicable, "run %d has no such attempt; the run is %s", r.ID, because(r.State, r.Why))
	} else if done && v.last == 0 {
		v.app.Note("run %d has printed nothing; %s", r.ID, outcome(r))
	}
	return r.Over(), nil
}

func (v *logView) printAttempt(ctx context.Context, r *apitypes.Run, a apitypes.Attempt) error {
	for {
		offset := v.offsets[a.Token]
		out, err := v.app.API().RunOutput(ctx, r.Job, a.Token, offset)
		if err != nil {
			return err
		}
		if out.Tail != "" {
			v.app.Note("%s, so only the end of the output is shown, as saved in the job history", out.Tail)
		} else if out.Offset > offset && v.app.Output != console.JSON { // or the lines around the gap would read as one
			fmt.Fprintf(v.app.Out, "\n==> %s of the output were not kept <==\n", bytesize.About(out.Offset-offset))
		}
		if err := v.write(r, a, out); err != nil {
			return err
		}
		v.offsets[a.Token] = out.Offset + int64(len(out.Data))
		if len(out.Data) == 0 || out.Tail != "" || !v.follow && !out.Ended && len(out.Data) < 64<<10 {
			v.ended[a.Token] = out.Ended
			return nil
		}
	}
}

func (v *logView) write(r *apitypes.Run, a apitypes.Attempt, out *apitypes.RunOutput) error {
	if len(out.Data) == 0 {
		return nil
	}
	head := ""
	if v.last != a.Token && (v.last != 0 || r.Parts > 1 && v.shard < 0) {
		head = fmt.Sprintf("==> shard %d, attempt %d on %s <==\n", a.Shard, a.Number, a.Node)
	}
	if v.last = a.Token; v.app.Output == console.JSON {
		return v.app.PrintLine(piece{r.ID, a.Shard, a.Number, a.Node, out.Offset, string(out.Data)})
	}
	_, err := fmt.Fprint(v.app.Out, head, v.app.Source(string(out.Data)))
	return err
}
