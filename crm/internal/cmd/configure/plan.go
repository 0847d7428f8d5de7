package configure

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/submit"
)

// Plan is "crm plan".
func Plan(app *console.App) *cobra.Command {
	var suppose []string
	var detailed, prune bool
	vars := map[string]string{}
	cmd := &cobra.Command{
		Use:   "plan [FILE…]",
		Short: "Preview the effects of configuration files or a simulated event",
		Long: `Show what configuration files would change, and every resulting action, in order
and with its reason. With --if, show how the cluster would react to an event:
node-fail=NODE, node-standby=NODE, node-online=NODE, node-maintenance=NODE,
link-fail=LINK, link-fail=NODE:LINK, resource-fail=NAME, resource-stop=NAME,
resource-start=NAME, ticket-grant=NAME, ticket-revoke=NAME, ticket-standby=NAME,
ticket-activate=NAME, quorum-lost. Multiple events are treated as simultaneous.
Nothing is executed.

Exit codes with --detailed-exitcode: 0 nothing to do, 1 error, 2 something to do.`,
		Example: "  crm plan web.hcl\n  crm plan --if node-fail=n2\n  crm plan web.hcl --if node-standby=n1 --detailed-exitcode",
		RunE: func(cmd *cobra.Command, args []string) error {
			err := showPlan(cmd.Context(), app, args, suppose, vars, prune, detailed)
			if code, _ := exit.Outcome(err); detailed && code != exit.OK && code != exit.Changes {
				return &exit.Error{Code: exit.Failure, Err: err}
			}
			return err
		},
	}
	cmd.Flags().StringArrayVar(&suppose, "if", nil, "simulate an event: node-fail=n2")
	cmd.Flags().BoolVar(&detailed, "detailed-exitcode", false, "exit with code 2 if the plan contains changes or actions")
	cmd.Flags().BoolVar(&prune, "prune", false, "also plan the removal of configuration documents that match none of the specified files")
	cmd.Flags().StringToStringVar(&vars, "var", nil, "set a configuration variable: NAME=VALUE")
	takesName(app, cmd)
	takesSecrets(app, cmd)
	return cmd
}

func showPlan(ctx context.Context, a *console.App, files, suppose []string, vars map[string]string, prune, detailed bool) error {
	c := api.Candidate{Unchanged: true}
	if len(files) > 0 || a.Draft != nil || len(suppose) == 0 {
		var err error
		if c, err = candidateOf(ctx, a, files, prune); err != nil {
			return err
		}
	}
	c.If, c.Variables, c.Force, c.Secrets = suppose, vars, a.Force, a.Secrets
	p, err := a.API().Plan(ctx, c)
	if err != nil {
		return hintAtCopies(ctx, a, (&api.Configuration{Documents: c.Documents}).Set().Documents, err)
	}
	if a.Output == console.JSON {
		err = a.PrintPlan(p)
	} else {
		printNews(a, p)
		err = a.Print("%s", submit.PlanText(p))
	}
	if err != nil {
		return err
	}
	if detailed && (len(p.Actions) > 0 || len(p.Changes) > 0) {
		return &exit.Error{Code: exit.Changes}
	}
	return nil
}

// Apply is "crm apply".
func Apply(app *console.App) *cobra.Command {
	var prune bool
	var comment string
	vars := map[string]string{}
	cmd := &cobra.Command{
		Use:   "apply FILE…",
		Short: "Apply configuration files",
		Long: `Apply configuration files. Each file replaces the document of the same name, or the one
given with --as. "-" is standard input, which by default replaces cluster.hcl, unless that
would remove most of its objects. --prune removes documents that are not among the files.

The plan is shown, and needs confirmation if it has actions or grants permissions. With -y,
the output lists only what is removed, granted, stopped, moved and restarted.`,
		Example: "  crm apply web.hcl\n  crm apply cluster/ --prune -y\n  crm apply --as web.hcl - <new.hcl",
		Args:    console.Takes(1, -1, "files"),
		RunE: func(cmd *cobra.Command, args []string) error {
			docs, err := ReadDocuments(app, args)
			if err != nil {
				return err
			}
			how := "update"
			if prune {
				how = "replace"
			}
			app.Loads = true
			return hintAtCopies(cmd.Context(), app, docs, EditConfig(cmd.Context(), app, comment, func(set config.Set) (config.Set, []string, error) {
				return load(app, set, how, docs, vars)
			}))
		},
	}
	cmd.Flags().BoolVar(&prune, "prune", false, "remove configuration documents that match none of the specified files")
	cmd.Flags().StringVar(&comment, "comment", "", "a comment to record in the history")
	cmd.Flags().StringToStringVar(&vars, "var", nil, "set a configuration variable: NAME=VALUE")
	takesName(app, cmd)
	takesSecrets(app, cmd)
	return cmd
}
