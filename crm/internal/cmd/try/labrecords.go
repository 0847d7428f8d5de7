package try

import (
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/lab"
	"github.com/holdfast-ha/holdfast/crm/internal/lab/records"
	"github.com/holdfast-ha/holdfast/internal/plain"
)

func newLabWriter() *cobra.Command {
	interval := console.Duration(200 * time.Millisecond)
	cmd := &cobra.Command{
		Use:   "writer FILE",
		Short: "Write test records on a lab host, to detect data loss",
		Long: `Append numbered records to a file until stopped, and report each one to the lab after
fsync. Run this on the hosts as a cluster resource, with the file on shared storage.
Every host has the unit lab-writer@NAME.service, which writes /srv/NAME/records.
'crm lab records' shows the result.`,
		Example: "  crm lab exec n1 -- crm lab writer /srv/data/records",
		Args:    console.Takes(1, 1, "a file"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if interval <= 0 {
				return exit.Errorf(exit.Usage, "--interval must be greater than 0")
			}
			observer, err := net.Dial("unix", records.Socket)
			if err != nil {
				return exit.Errorf(exit.Unavailable, "the writer must run as root on a host of a lab: %w", err)
			}
			defer observer.Close()
			if err := records.Write(cmd.Context(), observer, args[0], time.Duration(interval)); err != nil {
				return exit.Errorf(exit.CannotCreate, "%w", err)
			}
			return nil
		},
	}
	cmd.Flags().Var(&interval, "interval", "the time between two records")
	return cmd
}

func newLabRecords(app *console.App, name *string) *cobra.Command {
	return &cobra.Command{
		Use:   "records",
		Short: "Check the test records for data loss and concurrent writers",
		Long: `Show what each 'crm lab writer' has reported. The exit code is 1 if a synced record
was lost, or if a file had two writers at the same time. A loss is detected when the
next writer starts and reads the file.`,
		Example: "  crm lab records\n  crm -o json lab records",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			report, err := askLab(cmd.Context(), *name, (*lab.Client).Records)
			if err != nil {
				return err
			}
			if err := app.Show(report, func() string { return recordsText(report) }); err != nil || report.OK {
				return err
			}
			return &exit.Error{Code: exit.Failure}
		},
	}
}

func recordsText(r *records.Report) string {
	if len(r.Files) == 0 {
		return "no writer has reported yet: see 'crm lab writer --help'\n"
	}
	var files []string
	for _, f := range r.Files {
		rows := [][]string{{"WRITER", "STARTED", "LAST RECORD", "SYNCED", "ERRORS"}}
		for _, w := range f.Writers {
			rows = append(rows, []string{w.Host, timeOfDay(w.Started), timeOfDay(w.Last), fmt.Sprint(w.Synced), fmt.Sprint(w.Errors)})
		}
		summary := fmt.Sprintf("%s: %s synced, longest gap %.1f s\n", f.Path, plain.Count(f.Synced, "record"), float64(f.LongestGapMS)/1000)
		files = append(files, summary+console.Table(rows)+linesOr(violations(f), "OK: no records were lost, and no file had concurrent writers"))
	}
	return strings.Join(files, "\n")
}

func violations(f records.File) (lines []string) {
	if f.Lost > 0 {
		lines = append(lines, "LOST: "+plain.Count(f.Lost, "synced record"))
	}
	for _, o := range f.Overlaps {
		lines = append(lines, fmt.Sprintf("TWO WRITERS: %s was still writing at %s, after %s had started", o.Earlier, timeOfDay(o.At), o.Later))
	}
	return lines
}

func timeOfDay(t time.Time) string {
	if t.IsZero() {
		return "-"
	}
	return t.Local().Format(time.TimeOnly)
}
