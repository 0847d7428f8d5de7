package jobcmd

import (
	"cmp"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/jobstate"
	"github.com/holdfast-ha/holdfast/crm/internal/jobs/scheduler"
)

func next(app *console.App) *cobra.Command {
	var count uint16
	var zoneName, from string
	cmd := &cobra.Command{
		Use: "next JOB | SCHEDULE", Short: "List the next run times of a job, or of any schedule",
		Long:    "List the next run times of a job, in its time zone and in UTC. You can specify a quoted\nschedule instead of a job; that needs no daemon.",
		Example: "  crm job next backup -n 10\n  crm job next '30 2 * * *' --timezone Europe/Berlin --from 2027-03-27",
		Args:    console.Takes(1, 1, "a job, or a schedule in quotes"), ValidArgsFunction: completeJob(app),
		RunE: func(cmd *cobra.Command, args []string) error {
			text := args[0]
			if !strings.ContainsAny(text, "@ ") {
				j, err := app.API().Job(cmd.Context(), text, 0)
				if err != nil {
					return err
				} else if j.Schedule == "" {
					return exit.Errorf(exit.NotApplicable, "job %s has no schedule: it runs %s", j.Name, j.When())
				} else if j.Paused != nil {
					app.Note("job %s is paused, so its scheduled runs are skipped", j.Name)
				}
				text, zoneName = j.Schedule, cmp.Or(zoneName, j.Timezone)
			}
			after, err := future(from, time.Now())
			if err != nil {
				return err
			}
			times, err := firings(text, zoneName, cmp.Or(after, time.Now()), int(count))
			if err != nil {
				return exit.Errorf(exit.Usage, "%.40q: %w", text, err)
			}
			return app.ShowAsIs(times, func() string { return firingsText(times) })
		},
	}
	cmd.Flags().Uint16VarP(&count, "number", "n", 5, "number of run times to show")
	cmd.Flags().StringVar(&zoneName, "timezone", "", "the time zone of the schedule (default: the job's, or UTC)")
	cmd.Flags().StringVar(&from, "from", "", "list run times starting at this time in UTC (default: now)")
	return cmd
}

func firings(text, zoneName string, after time.Time, count int) ([]time.Time, error) {
	table, err := scheduler.ScheduleOf(&jobstate.Spec{Schedule: text, Timezone: zoneName})
	if err != nil {
		return nil, err
	}
	times := []time.Time{}
	for t := table.Next(after.In(table.Zone)); !t.IsZero() && len(times) < count; t = table.Next(t) {
		times = append(times, t)
	}
	return times, nil
}

func firingsText(times []time.Time) string {
	var rows [][]string
	for _, t := range times {
		row := []string{t.Format("Mon 2006-01-02 15:04:05 MST"), console.Stamp(t)}
		morning := time.Date(t.Year(), t.Month(), t.Day(), 0, 0, 0, 0, t.Location())
		if morning.AddDate(0, 0, 1).Sub(morning) != 24*time.Hour {
			row = append(row, "the time zone's UTC offset changes on this day")
		}
		rows = append(rows, row)
	}
	return console.Table(rows)
}
