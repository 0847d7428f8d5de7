package inspect

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
)

// Check is "crm check".
func Check(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:   "check RESOURCE",
		Short: "Run a resource's health checks once, and show the results",
		Long: `Run each health check of a resource, a group or a clone once, on the nodes where it runs,
or on this node if it is not running. A virtual server checks each of its servers. The
results do not affect the cluster. The exit code is 1 unless all checks pass.`,
		Example:           "  crm check web\n  crm check web_lb -o json",
		Args:              console.Takes(1, 1, "a resource"),
		ValidArgsFunction: console.CompleteOne(app.CompleteResources),
		RunE: func(cmd *cobra.Command, args []string) error {
			results, err := app.API().RunChecks(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			if err := app.ShowAsIs(results, func() string { return checkText(results) }); err != nil {
				return err
			}
			if slices.ContainsFunc(results, func(r api.CheckResult) bool { return r.Result != api.CheckPassed }) {
				return &exit.Error{Code: exit.Failure}
			}
			return nil
		},
	}
}

func checkText(results []api.CheckResult) string {
	rows := [][]string{{"RESOURCE", "FROM", "RESULT", "TOOK", "ASKED", "ANSWER"}}
	for _, r := range results {
		name := r.Resource
		if r.Server != "" {
			name += " " + r.Server
		}
		rows = append(rows, []string{name, r.Node, r.Result, fmt.Sprintf("%d ms", r.TookMS), r.Asked, r.Answer})
	}
	return console.Table(rows)
}
