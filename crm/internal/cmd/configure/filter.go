package configure

import (
	"bytes"
	"context"
	"os/exec"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
)

func newConfigureFilter(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:   "filter COMMAND [NAME…]",
		Short: "Change the configuration, or some objects, with a program",
		Long: `Pass the configuration, or the blocks of some objects, through a shell command, and take
what it prints. The text is the HCL that 'crm configure edit' shows. Nothing changes if
the command fails or prints nothing.`,
		Example: "  crm configure filter \"sed s/192.0.2./198.51.100./\"\n  crm configure filter \"sed s/10s/30s/\" web db",
		Args:    console.Takes(1, -1, "a command"),
		ValidArgsFunction: func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
			if len(args) == 0 {
				return nil, console.WordsOnly
			}
			return app.CompleteObjects(cmd, args, prefix)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			// The command stays out of the history: it may hold a password, in any form.
			return EditConfig(cmd.Context(), app, strings.Join(append([]string{"filter"}, args[1:]...), " "), func(set config.Set) (config.Set, []string, error) {
				out, err := filtered(cmd.Context(), app, set, args[0], args[1:])
				return out, nil, err
			})
		},
	}
}

func filtered(ctx context.Context, a *console.App, set config.Set, command string, names []string) (config.Set, error) {
	text, err := editable(set, names)
	if err != nil {
		return set, err
	}
	run := exec.CommandContext(ctx, "/bin/sh", "-c", command)
	run.Stdin, run.Stderr = strings.NewReader(text), a.Err
	pipe, err := run.StdoutPipe()
	if err == nil {
		err = run.Start()
	}
	if err != nil {
		return set, exit.Errorf(exit.Unavailable, "the filter: %w", err)
	}
	out, tooMuch := console.Bounded(pipe, "the output of the filter")
	_ = pipe.Close() // ends a filter that prints without end
	switch err := run.Wait(); {
	case tooMuch != nil:
		return set, tooMuch
	case err != nil:
		return set, exit.Errorf(exit.Failure, "the filter failed (%w), and nothing was changed", err)
	case string(out) == text:
		return set, nil
	case len(bytes.TrimSpace(out)) == 0:
		return set, exit.Errorf(exit.Data, "the filter printed nothing, and nothing was changed")
	case len(names) == 0 && len(set.Documents) > 0 && !slices.ContainsFunc(strings.Split(string(out), "\n"), headingLine.MatchString):
		return set, exit.Errorf(exit.Data, "the filter must keep the lines \"# ---- NAME.hcl\", which name the documents; nothing was changed")
	}
	return edited(set, names, string(out))
}
