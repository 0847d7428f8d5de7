package rollcmd

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/fleet/roll"
	"github.com/holdfast-ha/holdfast/internal/bytesize"
)

// latest returns the roll that a command refers to: a running one, else one that needs an operator, else the newest.
func latest(ctx context.Context, app *console.App) (*apitypes.RollStatus, error) {
	r, err := app.API().Roll(ctx)
	switch services, absent := app.API().Rollout(ctx); {
	case absent != nil || services.Latest == nil: // an older daemon has no rollouts
	case err != nil, services.Latest.State == apitypes.RollRunning,
		r.State == apitypes.RollScheduled && len(services.Failures) > 0,
		!r.Ended.IsZero() && (len(services.Failures) > 0 || services.Latest.Ended.After(r.Ended)):
		return services.Latest, nil
	}
	return r, err
}

func status(app *console.App) *cobra.Command {
	var follows bool
	cmd := &cobra.Command{
		Use: "status", Short: "Show the progress of the latest roll", Example: "  crm roll status\n  crm roll status -f", Args: console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			r, err := latest(cmd.Context(), app)
			if err != nil {
				return err
			} else if follows && r.Service {
				return followServices(cmd.Context(), app, r.ID-1)
			} else if follows {
				return follow(cmd.Context(), app, r)
			}
			return app.Show(r, func() string { return statusText(r) })
		},
	}
	cmd.Flags().BoolVarP(&follows, "follow", "f", false, "follow the roll until it finishes or stops; the exit code is 0 only if it completes")
	return cmd
}

func goOn(ctx context.Context, app *console.App, verb string, req apitypes.SteerRequest) error {
	r, err := latest(ctx, app)
	if err != nil {
		return err
	}
	req.Roll = r.ID
	if r, err = app.API().SteerRoll(ctx, verb, req); err != nil {
		return err
	} else if r.Service {
		return followServices(ctx, app, req.Roll)
	}
	return follow(ctx, app, r)
}

func resume(app *console.App) *cobra.Command {
	var req apitypes.SteerRequest
	cmd := &cobra.Command{
		Use: "resume", Short: "Resume a stopped roll",
		Long: `Resume a stopped roll from the current state of the cluster. A node on which the command
failed is assumed to have been fixed manually: it is brought online, and must be healthy.
Without --again, a command is retried only if it is certain that it never started.`,
		Example: "  crm roll resume\n  crm roll resume --again", Args: console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error { return goOn(cmd.Context(), app, "resume", req) },
	}
	cmd.Flags().BoolVar(&req.Again, "again", false, "retry the command or reboot on the nodes where it failed")
	return cmd
}

func skip(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use: "skip NODE", Short: "Skip a node and continue the roll",
		Long:    "Skip a node and continue the roll. If its update has already started, a drained node stays in\nstandby until 'crm node online'.",
		Example: "  crm roll skip n2", Args: console.Takes(1, 1, "a node"), ValidArgsFunction: console.CompleteOne(app.CompleteNodes),
		RunE: func(cmd *cobra.Command, args []string) error {
			return goOn(cmd.Context(), app, "skip", apitypes.SteerRequest{Node: args[0]})
		},
	}
}

func abort(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use: "abort", Short: "Abort a roll",
		Long:    "Abort a roll. A running command is killed, after confirmation. A drained node whose update\nhas already started stays in standby until 'crm node online'.",
		Example: "  crm roll abort", Args: console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			r, err := latest(cmd.Context(), app)
			if err != nil {
				return err
			}
			if other, err := app.API().Roll(cmd.Context()); err == nil && !r.Ended.IsZero() { // a failed rollout must not hide a scheduled roll
				r = other
			}
			running := func(n apitypes.RollNode) bool { return n.Step == string(roll.Running) && n.Failed == "" }
			if i := slices.IndexFunc(r.Nodes, running); i >= 0 && !r.Reboot && !r.Service && r.Ended.IsZero() {
				if err := app.Confirm("", "The command is running on "+r.Nodes[i].Node+". Kill it?"); err != nil {
					return err
				}
			}
			if r, err = app.API().SteerRoll(cmd.Context(), "abort", apitypes.SteerRequest{Roll: r.ID}); err != nil {
				return err
			}
			return app.Show(r, func() string { return statusText(r) })
		},
	}
}

// piece is a line of 'crm roll log -o json'.
type piece struct {
	Node   string `json:"node"`
	Offset int64  `json:"offset"`
	Text   string `json:"text"`
}

func log(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use: "log [NODE...]", Short: "Print the command output of the latest rolling update",
		Example: "  crm roll log\n  crm roll log n2", Args: cobra.ArbitraryArgs, ValidArgsFunction: app.CompleteNodes,
		RunE: func(cmd *cobra.Command, nodes []string) error {
			r, err := app.API().Roll(cmd.Context())
			if err != nil {
				return err
			}
			headed := len(nodes) != 1
			if len(nodes) == 0 {
				for _, n := range r.Nodes {
					nodes = append(nodes, n.Node)
				}
			}
			for _, node := range nodes {
				if err := printOutput(cmd.Context(), app, node, headed); err != nil {
					return err
				}
			}
			return nil
		},
	}
}

func printOutput(ctx context.Context, app *console.App, node string, headed bool) error {
	for offset := int64(0); ; {
		out, err := app.API().RollOutput(ctx, node, offset)
		if err != nil || len(out.Data) == 0 {
			return err
		}
		head := ""
		if headed && offset == 0 {
			head = "==> " + node + " <==\n"
		}
		if out.Tail != "" {
			app.Note("%s, so only the end of the output is shown", out.Tail)
		} else if out.Offset > offset {
			head += fmt.Sprintf("\n==> %s of the output were not kept <==\n", bytesize.About(out.Offset-offset))
		}
		if app.Output == console.JSON {
			err = app.PrintLine(piece{node, out.Offset, string(out.Data)})
		} else {
			_, err = fmt.Fprint(app.Out, head, app.Source(string(out.Data)))
		}
		if offset = out.Offset + int64(len(out.Data)); err != nil || out.Tail != "" || !out.Ended && len(out.Data) < 64<<10 {
			return err
		}
	}
}
