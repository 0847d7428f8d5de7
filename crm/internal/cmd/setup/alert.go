package setup

import (
	"cmp"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
)

// Alert is "crm alert".
func Alert(app *console.App) *cobra.Command {
	return console.Noun("alert", "Test the delivery of alerts", newAlertTest(app))
}

func newAlertTest(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:   "test [ALERT]",
		Short: "Send a test message to everyone who would be alerted",
		Long: `Send a test message from this node to the recipients of one alert, or of all alerts. Real
alerts are sent by the leader, so run this test on each node that can become the leader.`,
		Example: "  crm alert test\n  crm alert test pager",
		Args:    console.Takes(0, 1, "an alert"),
		ValidArgsFunction: console.CompleteOne(func(cmd *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
			return console.Matching(app.Names(cmd).Alerts, nil, prefix), console.WordsOnly
		}),
		RunE: func(cmd *cobra.Command, args []string) error {
			tests, err := app.API().TestAlerts(cmd.Context(), cmp.Or(args...))
			if err != nil {
				return err
			}
			if err := app.Show(tests, func() string { return alertTestText(tests) }); err != nil {
				return err
			}
			for _, t := range tests {
				if t.Error != "" {
					return exit.Errorf(exit.Failure, "alert %s did not reach all recipients", t.Alert)
				}
			}
			return nil
		},
	}
}

func alertTestText(tests []api.AlertTest) string {
	rows := [][]string{{"ALERT", "KIND", "RECIPIENT", "TOOK", "ANSWER"}}
	for _, t := range tests {
		answer := "ok"
		if t.Error != "" {
			answer = "FAILED: " + t.Error
		}
		rows = append(rows, []string{t.Alert, t.Kind, t.Recipient, console.Seconds(t.TookMS), answer})
	}
	return console.Table(rows)
}
