package filecmd

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/submit"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/delivery"
	"github.com/holdfast-ha/holdfast/internal/lists"
)

// Secret is "crm secret".
func Secret(app *console.App) *cobra.Command {
	cmd := console.Noun("secret", "Distribute passwords and keys to all nodes", newSet(app), newList(app), newDelete(app))
	cmd.Example = "  crm secret set ipmi\n  crm secret list"
	return cmd
}

func newSet(app *console.App) *cobra.Command {
	var req apitypes.SecretRequest
	cmd := &cobra.Command{
		Use:   "set NAME",
		Short: "Set the value of secret(\"NAME\") on all nodes",
		Long: `Set the value of secret("NAME") on all nodes, including those that return or join later. The
value is read from a prompt or from standard input. It is not stored in the log, and only
'crm cluster backup --secrets' saves it.
Nothing restarts; files that use the secret are rewritten.`,
		Example:           "  crm secret set ipmi\n  crm secret set tls-key < key.pem\n  crm secret set cookie --generate",
		ValidArgsFunction: completeSecrets(app),
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) > 1 { // the usual error would repeat the word
				return exit.Errorf(exit.Usage, "do not pass the value as an argument, since all users could read it in the process list: type it at the prompt, or pipe it in")
			}
			return console.Takes(1, 1, "the name of a secret")(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if req.Force = app.Force; !req.Generate {
				if req.Value, err = readValue(app); err != nil {
					return exit.Errorf(exit.NoInput, "reading the value: %w", err)
				}
			}
			return change(cmd.Context(), app, args[0], req)
		},
	}
	cmd.Flags().BoolVar(&req.Generate, "generate", false, "generate a random value of 26 letters and digits")
	return cmd
}

func readValue(app *console.App) ([]byte, error) {
	if value, err := app.ReadPassword("Value: "); !errors.Is(err, console.ErrNoTerminal) {
		return value, err
	}
	return io.ReadAll(io.LimitReader(app.In, 2*delivery.MaxSecret))
}

func change(ctx context.Context, app *console.App, name string, req apitypes.SecretRequest) error {
	before := submit.LatestRollout(ctx, app)
	c, err := app.API().SetSecret(ctx, name, req)
	if err == nil {
		submit.TellNotes(app, c)
	}
	if err := app.ShowChange(c, err); err != nil {
		return err
	}
	return submit.FollowRollouts(ctx, app, before)
}

func completeSecrets(app *console.App) console.Completer {
	return console.CompleteOne(app.Offer(func(ctx context.Context, a *console.App, _ []string) []string {
		all, _ := a.API().Secrets(ctx) // completion offers what it can
		return lists.Map(all, func(s apitypes.Secret) string { return s.Name })
	}))
}

func newDelete(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:               "delete NAME",
		Short:             "Remove a secret from all nodes",
		Long:              "Remove a distributed secret from all nodes. A secret that the configuration uses requires -F.",
		Example:           "  crm secret delete ipmi",
		Args:              console.Takes(1, 1, "the name of a secret"),
		ValidArgsFunction: completeSecrets(app),
		RunE: func(cmd *cobra.Command, args []string) error {
			return change(cmd.Context(), app, args[0], apitypes.SecretRequest{Delete: true, Force: app.Force})
		},
	}
}

func newList(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:   "list",
		Short: "Show which nodes have which secret",
		Long: `Show which nodes have which secret. Values are never shown. A node is "ok", "behind" (outdated)
or "away" (offline). A node may also have a manually changed copy, have a local file for a secret
that the cluster does not distribute, or lack a secret that the configuration uses.`,
		Example: "  crm secret list",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			all, err := app.API().Secrets(cmd.Context())
			if err != nil {
				return err
			}
			return app.Show(all, func() string { return secretsText(all) })
		},
	}
}

func secretsText(all []apitypes.Secret) string {
	if len(all) == 0 {
		return "There are no secrets.\n"
	}
	rows := [][]string{{"SECRET", "USED", "SET", "NODES"}}
	for _, s := range all {
		set := "not distributed"
		if s.Carried {
			set = fmt.Sprintf("%s by %s", console.Stamp(s.At), s.By)
		}
		rows = append(rows, beside([]string{s.Name, map[bool]string{true: "yes", false: "no"}[s.Used], set}, apitypes.FoldCopies(s.Nodes))...)
	}
	return console.Table(rows)
}
