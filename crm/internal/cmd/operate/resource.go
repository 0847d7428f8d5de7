package operate

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/submit"
)

// Resource is "crm resource".
func Resource(app *console.App) *cobra.Command {
	return console.Noun("resource", "Start, stop, move and inspect resources",
		newResourceStatus(app), newResourceStop(app), newResourceMove(app), newResourceRule(app, "ban"), newResourceRule(app, "prefer"),
		newResourceCleanup(app), newResourceMaintenance(app),
		resourceVerb(app, "start", "Start a resource", "Allow a resource to run, undoing an earlier stop.", false),
		newResourceRestart(app),
		resourceVerb(app, "promote", "Promote a promotable clone", "Promote the configured number of instances of a promotable clone.", false),
		resourceVerb(app, "demote", "Keep a promotable clone unpromoted", "Demote all instances of a promotable clone and keep them unpromoted until 'crm resource promote'.", true),
		newResourceClear(app), newResourceTrace(app), newResourceUntrace(app), newResourceDebug(app), newResourceFailcount(app), newResourceConstraints(app), newResourceScores(app),
		newResourceValue(app, "param"), newResourceValue(app, "meta"), newResourceValue(app, "utilization"),
		resourceVerb(app, "manage", "Let the cluster manage a resource again", "Let the cluster manage a resource again, after 'unmanage'. The resource is first probed on all nodes.", false),
		resourceVerb(app, "unmanage", "Monitor a resource, but do not manage it", "Monitor a resource, but do not start, stop or recover it.", false),
	)
}

// resourceVerb is a change of resources that has no arguments of its own.
func resourceVerb(a *console.App, verb, short, long string, shows bool) *cobra.Command {
	return &cobra.Command{
		Use: verb + " NAME…", Short: short, Long: long,
		Example:           "  crm resource " + verb + " web",
		Args:              console.Takes(1, -1, "a resource"),
		ValidArgsFunction: a.CompleteResources,
		RunE: func(cmd *cobra.Command, args []string) error {
			return submit.Resources(cmd.Context(), a, args, verb, api.ResourceRequest{}, shows)
		},
	}
}

func newResourceStop(app *console.App) *cobra.Command {
	var safe bool
	cmd := &cobra.Command{
		Use:   "stop NAME…",
		Short: "Stop a resource and keep it stopped",
		Long: `Stop a resource and keep it stopped until 'crm resource start'. If dependent resources
would stop too, the command lists them and asks for confirmation; with --safe it
refuses instead.`,
		Example:           "  crm resource stop web\n  crm resource stop db --safe",
		Args:              console.Takes(1, -1, "a resource"),
		ValidArgsFunction: app.CompleteResources,
		RunE: func(cmd *cobra.Command, args []string) error {
			if safe {
				refuse := func(names []string) error { return submit.RefuseOthers(cmd.Context(), app, names) }
				if err := submit.WithTags(cmd.Context(), app, args, refuse); err != nil {
					return err
				}
			}
			return submit.Resources(cmd.Context(), app, args, "stop", api.ResourceRequest{}, true)
		},
	}
	cmd.Flags().BoolVar(&safe, "safe", false, "refuse the command if other resources would stop or move")
	return cmd
}

func newResourceCleanup(app *console.App) *cobra.Command {
	req := api.ResourceRequest{}
	cmd := &cobra.Command{
		Use:     "cleanup [NAME…] [NODE]",
		Aliases: []string{"refresh"},
		Short:   "Clear the failures of resources",
		Long: `Clear the failures of resources (default: all), so that banned nodes may be used again.
A running resource moves back to such a node if its preference exceeds its stickiness;
on a terminal you are asked first. With --probe the whole operation history is cleared
and each resource is probed again.

'refresh' is the same as --probe. In maintenance it also accepts manual changes: a
changed resource that is found running with its new parameters is not restarted,
and a deleted one is left running.`,
		Example:           "  crm resource cleanup\n  crm resource cleanup web --node n2",
		Args:              console.Takes(0, -1, "resources"),
		ValidArgsFunction: app.CompleteResources,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				args = []string{"-"}
			}
			req.Forget = req.Forget || cmd.CalledAs() == "refresh"
			req.Force = req.Forget && app.Force
			return changeOnNode(cmd.Context(), app, args, "cleanup", req)
		},
	}
	cmd.Flags().StringVar(&req.Node, "node", "", "on this node only")
	_ = cmd.RegisterFlagCompletionFunc("node", app.CompleteNodes) // the flag exists
	cmd.Flags().StringVar(&req.Operation, "operation", "", "only failures of this operation, such as monitor_10000")
	cmd.Flags().BoolVar(&req.Forget, "probe", false, "clear the whole operation history and probe again")
	return cmd
}

func newResourceMaintenance(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:               "maintenance NAME [on|off]",
		Short:             "Turn maintenance mode on or off for a resource",
		Long:              "Put a resource into maintenance: it keeps running, and is not started, stopped, monitored or recovered until maintenance is turned off.",
		Example:           "  crm resource maintenance web on\n  crm resource maintenance web off",
		Args:              console.Takes(1, 2, "a resource name, followed by on or off"),
		ValidArgsFunction: app.CompleteResources,
		RunE: func(cmd *cobra.Command, args []string) error {
			on, err := onOff(args[1:])
			if err != nil {
				return err
			}
			return resourceMaintenance(cmd.Context(), app, args[0], on)
		},
	}
}

func onOff(args []string) (bool, error) {
	if len(args) == 0 {
		return true, nil
	}
	switch strings.ToLower(args[0]) {
	case "on", "true", "yes":
		return true, nil
	case "off", "false", "no":
		return false, nil
	}
	return false, exit.Errorf(exit.Usage, "specify on or off, not %q", args[0])
}

// takeNode reads "RESOURCE… [NODE]", as crmsh has it, and returns the resources. A last
// word that names both a resource and a node means the resource.
func takeNode(ctx context.Context, a *console.App, args []string, req *api.ResourceRequest) ([]string, error) {
	if last := len(args) - 1; last > 0 && req.Node == "" {
		st, err := a.API().Status(ctx)
		if err != nil {
			return nil, err
		}
		if _, unknown := console.PickNodes(st, args[last:]); unknown == nil && console.FindResource(st.Resources, args[last]) == nil {
			args, req.Node = args[:last], args[last]
		}
	}
	return args, nil
}

// changeOnNode is changeResources for "RESOURCE… [NODE]".
func changeOnNode(ctx context.Context, a *console.App, args []string, verb string, req api.ResourceRequest) error {
	names, err := takeNode(ctx, a, args, &req)
	if err != nil {
		return err
	}
	return submit.Resources(ctx, a, names, verb, req, false)
}
