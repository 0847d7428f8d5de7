package cli

import (
	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
)

// newAlert is "crm alert".
func newAlert(app *App) *cobra.Command {
	return noun("alert", "Test who is told of what happens", newAlertTest(app))
}

func newAlertTest(app *App) *cobra.Command {
	return &cobra.Command{
		Use:   "test [ALERT]",
		Short: "Send a test message to everyone who would be alerted",
		Long: `Send a test message to the recipients of one alert, or of all, from this node. In
earnest the node that leads sends, so test it from each node that may.`,
		Example: "  crm alert test\n  crm alert test pager",
		Args:    takes(0, 1, "an alert"),
		RunE: func(cmd *cobra.Command, args []string) error {
			name := ""
			if len(args) > 0 {
				name = args[0]
			}
			tests, err := app.API().TestAlerts(cmd.Context(), name)
			if err != nil {
				return err
			}
			if err := app.show(tests, func() string { return alertTestText(tests) }); err != nil {
				return err
			}
			for _, t := range tests {
				if t.Error != "" {
					return exitf(ExitFailure, "alert %s does not reach everyone", t.Alert)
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
		rows = append(rows, []string{t.Alert, t.Kind, t.Recipient, seconds(t.TookMS), answer})
	}
	return table(rows)
}
