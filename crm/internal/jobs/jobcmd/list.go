package jobcmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/schedule"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/program"
)

func list(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List the jobs, with their last and next runs", Example: "  crm job list\n  crm job list -o json",
		Args: console.NoArguments, ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, _ []string) error {
			jobs, err := app.API().Jobs(cmd.Context())
			if err != nil {
				return err
			}
			return app.ShowAsIs(jobs, func() string { return listText(jobs, time.Now()) })
		},
	}
}

func listText(jobs []apitypes.Job, now time.Time) string {
	if len(jobs) == 0 {
		return "there are no jobs: write a job block, or translate a crontab with 'crm import'\n"
	}
	rows := [][]string{{"JOB", "WHEN", "LAST", "NEXT", "NOW"}}
	for _, j := range jobs {
		last, next := "-", "-"
		if r := j.Last; r != nil {
			last = r.State + where(r) + ", " + console.Ago(now.Sub(r.Ended)) + " ago"
		}
		if !j.Next.IsZero() && (j.Paused == nil || !j.Paused.Until.IsZero() && j.Next.After(j.Paused.Until)) {
			next = j.Next.In(zoneOf(j)).Format("Mon 15:04 MST") + ", in " + console.Ago(j.Next.Sub(now))
		}
		rows = append(rows, []string{j.Name, j.When(), last, next, cmp.Or(j.Now(), "-")})
	}
	return staleness(jobs[0]) + console.Table(rows)
}

func staleness(j apitypes.Job) string {
	if j.Stale {
		return "this node has no quorum: it starts no jobs, and shows the last known state\n"
	}
	return ""
}

// zoneOf is the zone in which a job's times are shown.
func zoneOf(j apitypes.Job) *time.Location {
	zone, _ := schedule.Zone(j.Timezone)
	return cmp.Or(zone, time.UTC)
}

func where(r *apitypes.Run) string {
	if r.Parts > 1 && r.State == "ok" {
		return " in " + plain.Count(r.Parts, "part")
	} else if r.Node == "" {
		return ""
	}
	return " on " + r.Node
}

func took(d time.Duration) string {
	if d < time.Minute {
		return console.Seconds(d.Milliseconds())
	}
	return d.Round(time.Second).String()
}

// outcome says how a run stands, in a clause.
func outcome(r *apitypes.Run) string {
	text := r.State + where(r)
	if r.Over() && !r.Began.IsZero() {
		text += " after " + took(r.Took(r.Ended))
	}
	return because(text, r.Why)
}

func because(text, why string) string { return strings.TrimSuffix(text+": "+why, ": ") }

func show(app *console.App) *cobra.Command {
	var limit uint
	cmd := &cobra.Command{
		Use: "show JOB [RUN]", Short: "List the runs of a job, with their attempts", Example: "  crm job show backup\n  crm job show backup 17\n  crm job show thumbnail -n 500 -o json",
		Args: console.Takes(1, 2, "a job, and optionally a run"), ValidArgsFunction: completeJob(app),
		RunE: func(cmd *cobra.Command, args []string) error {
			id, err := runNumber(args)
			if err != nil {
				return err
			}
			j, err := app.API().Job(cmd.Context(), args[0], int(limit))
			if err != nil {
				return err
			} else if id == 0 {
				return app.ShowAsIs(j, func() string { return headline(j.Job) + runsText(j.Job, j.Runs, j.More) })
			}
			r, err := app.API().Run(cmd.Context(), args[0], id)
			if err != nil {
				return err
			}
			return app.ShowAsIs(r, func() string { return runText(j.Job, r) })
		},
	}
	cmd.Flags().UintVarP(&limit, "number", "n", 20, "number of runs to show")
	return cmd
}

func headline(j apitypes.Job) string {
	text := staleness(j) + because("job "+j.Name+", "+j.When(), j.Description) + "\n"
	if len(j.Lost) > 0 {
		text += j.Now() + "\n"
	}
	if p := j.Paused; p != nil && p.Until.IsZero() {
		text += because("paused by "+p.By, p.Reason) + "\n"
	} else if p != nil {
		text += because("paused by "+p.By+" until "+console.Stamp(p.Until), p.Reason) + "\n"
	}
	return text
}

func runText(j apitypes.Job, r *apitypes.Run) string {
	text := runLine(r) + "cause: " + strings.TrimSpace(r.Cause+" "+r.By) + "\n"
	if r.Key != "" {
		text += "key: " + r.Key + "\n"
	}
	if len(r.Arguments) > 0 {
		text += "arguments: " + program.Line(r.Arguments) + "\n"
	}
	return text + runsText(j, []apitypes.Run{*r}, 0)
}

// runsText has a row for each attempt, the latest first, and one for a run that says more than its attempts.
func runsText(j apitypes.Job, runs []apitypes.Run, more int) string {
	if len(runs) == 0 {
		return "the job has no runs yet\n"
	}
	zone := zoneOf(j)
	rows := [][]string{{"RUN", "DUE", "ATTEMPT", "ON", "BEGAN", "TOOK", "RESULT"}}
	for _, r := range runs {
		id, due, result := strconv.FormatUint(r.ID, 10), r.Due.In(zone).Format("2006-01-02 15:04:05 MST"), because(r.State, r.Why)
		if r.Firings > 1 {
			result += fmt.Sprintf(" (%s%d scheduled runs since %s)", map[bool]string{true: "at least "}[r.Firings >= jobstate.MaxCount], r.Firings, r.FirstDue.In(zone).Format("2006-01-02 15:04:05"))
		}
		if n := len(r.Attempts); n == 0 || r.Parts > 1 || r.Attempts[n-1].State != r.State {
			rows = append(rows, []string{id, due, "-", "-", "-", "-", result})
		}
		for _, a := range slices.Backward(r.Attempts) {
			number := strconv.Itoa(a.Number)
			if r.Parts > 1 {
				number += ", shard " + strconv.Itoa(a.Shard)
			}
			rows = append(rows, []string{id, due, number, a.Node, a.Began.In(zone).Format(time.TimeOnly), took(time.Duration(a.TookMS) * time.Millisecond), because(a.State, a.Why)})
		}
	}
	if more > 0 {
		return console.Table(rows) + fmt.Sprintf("and %d more; use -n to show them\n", more)
	}
	return console.Table(rows)
}

// Prefix marks a word as a job for "crm explain".
const Prefix = "job:"

// Explain is "crm explain job:NAME".
func Explain(ctx context.Context, app *console.App, name string) error {
	j, err := app.API().Job(ctx, name, 1)
	if err != nil {
		return err
	}
	return app.Show(j, func() string {
		text := headline(j.Job)
		if j.Last != nil {
			text += fmt.Sprintf("run %d: %s\n", j.Last.ID, outcome(j.Last))
		}
		for _, why := range j.Why {
			text += why + "\n"
		}
		if !j.Next.IsZero() {
			text += "next scheduled run: " + j.Next.In(zoneOf(j.Job)).Format("Mon 2006-01-02 15:04:05 MST") + "\n"
		}
		for _, p := range j.Nodes {
			text += "  " + p.Node + " " + cmp.Or(p.Closed, "may run the job, with score "+strings.Replace(strconv.Itoa(p.Score), strconv.Itoa(jobstate.Infinity), "INFINITY", 1)) + "\n"
		}
		return text
	})
}
