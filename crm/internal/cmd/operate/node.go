package operate

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/clicodes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/inspect"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/submit"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// Node is "crm node".
func Node(app *console.App) *cobra.Command {
	online := nodeVerb(app, "online", "Let a node run resources again", `Let a node run resources again. A resource that moved away returns only if its stickiness
is lower than its preference for the node. The cluster puts a node that was fenced three
times within an hour into standby, where it stays until you run this command.`, false)
	online.Aliases = []string{"release"} // as other cluster managers call the end of a quarantine
	return console.Noun("node", "Inspect, drain and fence nodes, or bring them online",
		newNodeStatus(app), newNodeStandby(app), newNodeFence(app), newNodeConfirmOff(app),
		online,
		newNodeMaintenance(app), newNodeValue(app, "attribute"), newNodeValue(app, "utilization"), newNodeValue(app, "status-attr"),
		nodeVerb(app, "ready", "Take a node out of maintenance", `Take a node out of maintenance. All nodes are probed first, so that manually moved
resources stay where they are, and the resulting actions are shown.`, true),
	)
}

// nodeVerb is a change of one node that has no arguments of its own.
func nodeVerb(a *console.App, verb, short, long string, shows bool) *cobra.Command {
	return &cobra.Command{
		Use: verb + " [NODE…]", Short: short, Long: long,
		Example:           "  crm node " + verb + " n2",
		ValidArgsFunction: a.CompleteNodes,
		RunE: func(cmd *cobra.Command, args []string) error {
			return changeNodes(cmd.Context(), a, args, verb, api.NodeRequest{Force: a.Force && verb == "online"}, shows)
		},
	}
}

// changeNodes carries a verb out on all nodes in one change, so that nothing moves to a node that the
// same command empties. As in crmsh, no node means this one.
func changeNodes(ctx context.Context, a *console.App, nodes []string, verb string, req api.NodeRequest, shows bool) error {
	if len(nodes) == 0 && a.IsRemote() {
		return exit.Errorf(exit.Usage, "specify a node name: there is no default node when crm connects over the network")
	}
	if len(nodes) == 0 {
		c, err := a.API().Cluster(ctx)
		if err != nil {
			return err
		}
		nodes = []string{c.Self}
	}
	nodes, err := dropHoldingAttribute(ctx, a, nodes, verb)
	if err == nil && len(nodes) > 1 {
		nodes, err = inOneChange(ctx, a, nodes, verb, req)
	}
	if err != nil {
		return err
	}
	for _, node := range nodes {
		if err := submit.Node(ctx, a, node, verb, req, shows); err != nil {
			return err
		}
	}
	return nil
}

// inOneChange names several nodes as one. In the midst of an upgrade they stay several, and all of
// them are tried before anything is done.
func inOneChange(ctx context.Context, a *console.App, nodes []string, verb string, req api.NodeRequest) ([]string, error) {
	c, err := a.API().Cluster(ctx)
	if err != nil {
		return nil, err
	}
	if (&state.Command{SetNode: &state.SetNode{Also: nodes[1]}}).TooNew(c.Format) == nil {
		return []string{strings.Join(nodes, ",")}, nil
	}
	for _, node := range nodes {
		if _, err := a.API().Node(ctx, node, verb, req, true); err != nil {
			return nil, err
		}
	}
	return nodes, nil
}

func newNodeMaintenance(app *console.App) *cobra.Command {
	cmd := nodeVerb(app, "maintenance", "Put a node into maintenance: nothing is started or stopped there", `Put a node into maintenance: its resources keep running, and nothing is started, stopped,
monitored or recovered there until 'crm node ready' or 'crm node maintenance NODE off'. The node
is still fenced if it becomes unreachable. Before you work on its network, put the whole cluster
into maintenance with 'crm maintenance on'.`, false)
	cmd.Use = "maintenance [NODE…] [on|off]"
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		nodes, on := switched(args)
		if !on {
			return changeNodes(cmd.Context(), app, nodes, "ready", api.NodeRequest{}, true)
		}
		return changeNodes(cmd.Context(), app, nodes, "maintenance", api.NodeRequest{}, false)
	}
	return cmd
}

// switched takes "on" or "off" from behind the names of nodes; without either it is on.
func switched(args []string) (nodes []string, on bool) {
	last := len(args) - 1
	if last > 0 && (args[last] == "on" || args[last] == "off") {
		return args[:last], args[last] == "on"
	}
	return args, true
}

func newNodeStandby(app *console.App) *cobra.Command {
	req := api.NodeRequest{}
	cmd := &cobra.Command{
		Use:   "standby [NODE…] [on|off|reboot|forever]",
		Short: "Move all resources off a node and keep it empty",
		Long: `Move all resources off a node and keep it empty, until 'crm node online' or, with
--until-reboot, its next boot. The resources that will move or stop are shown first. The
default is the local node, as for online, maintenance and ready.`,
		Example:           "  crm node standby n2\n  crm node standby n2 --until-reboot -y",
		ValidArgsFunction: app.CompleteNodes,
		RunE: func(cmd *cobra.Command, args []string) error {
			if last := len(args) - 1; last >= 0 && (args[last] == "reboot" || args[last] == "forever") { // crmsh's lifetimes
				args, req.UntilReboot = args[:last], args[last] == "reboot"
			}
			nodes, on := switched(args)
			if !on {
				return changeNodes(cmd.Context(), app, nodes, "online", api.NodeRequest{Force: app.Force}, false)
			}
			req.Force = app.Force
			return changeNodes(cmd.Context(), app, nodes, "standby", req, true)
		},
	}
	cmd.Flags().BoolVar(&req.UntilReboot, "until-reboot", false, "stay in standby only until the node reboots")
	return cmd
}

func newNodeFence(app *console.App) *cobra.Command {
	req := api.NodeRequest{}
	cmd := &cobra.Command{
		Use:   "fence NODE",
		Short: "Power-cycle a node with its fence device",
		Long: `Power-cycle a node with its fence device, without stopping its resources first. A node that
has left can also be fenced, if services are blocked because they may still be running there.
The command is refused if the cluster would lose quorum, because all services would stop
until the node returns; --force overrides this check.`,
		Example:           "  crm node fence n3\n  crm node fence n3 --off --reason \"smoke\"",
		Args:              console.Takes(1, 1, "a node"),
		ValidArgsFunction: console.CompleteOne(app.CompleteNodes),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := confirmFence(cmd.Context(), app, args[0], req.Off); err != nil {
				return err
			}
			req.AcceptHalt = app.Force
			defer tellFencing(cmd.Context(), app, args[0])()
			return submit.Node(cmd.Context(), app, args[0], "fence", req, false)
		},
	}
	cmd.Flags().BoolVar(&req.Off, "off", false, "leave the node powered off")
	cmd.Flags().StringVar(&req.Reason, "reason", "", "the reason to record in the history")
	return cmd
}

// confirmFence says what a fencing would end, and asks.
func confirmFence(ctx context.Context, a *console.App, node string, off bool) error {
	if err := console.KnownNode(ctx, a, node); err != nil {
		return err
	}
	st, err := a.API().Status(ctx)
	if err != nil {
		return err
	}
	if ends := console.ServicesOn(st, node); len(ends) > 0 {
		a.Note("These resources are running on %s and will be killed: %s", node, strings.Join(ends, ", "))
	} else {
		a.Note("No service is known to run on %s.", node)
	}
	what := "rebooted"
	if off {
		what = "switched off"
	}
	return a.Confirm(clicodes.FencesNode, fmt.Sprintf("Node %s will be %s immediately, without stopping its resources first. Continue?", node, what))
}

func newNodeConfirmOff(app *console.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "confirm-off NODE",
		Short: "Manually confirm that a lost node is powered off",
		Long: `Manually confirm that a lost node is powered off, when no fence device can. Its resources
start elsewhere immediately. If the node is not off, two nodes write the same data and
corrupt it. Check the machine's power switch and console first. You must type the
node's name again, or pass it with --typed.

In a two-node cluster, the remaining node may wait for its peer, because the peer may
have continued alone. If the peer will never return, --accept-loss lets this node
continue with the state that it has.`,
		Example:           "  crm node confirm-off n3\n  crm node confirm-off n3 --typed n3 -y",
		Args:              console.Takes(1, 1, "a node"),
		ValidArgsFunction: console.CompleteOne(app.CompleteNodes),
	}
	var typed string
	loss := cmd.Flags().Bool("accept-loss", false, "in a two-node cluster: continue although the other node may have newer state")
	forced := cmd.Flags().CountP("insist", "i", "confirm that the node is off even though it responded recently; specify this flag twice")
	cmd.Flags().StringVar(&typed, "typed", "", "repeat the node's name to confirm without a prompt")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if typed == "" {
			if !app.Interactive {
				return exit.Refuse(exit.Usage, clicodes.UnprovenOff, "repeat the node's name to confirm: --typed %s", args[0])
			}
			answer, err := app.Question(clicodes.UnprovenOff, "Have you personally verified that "+args[0]+" is powered off? Type its name to confirm: ")
			if err != nil {
				return err
			}
			typed = answer
		}
		return submit.Node(cmd.Context(), app, args[0], "confirm-off", api.NodeRequest{Typed: typed, Forced: *forced, AcceptLoss: *loss}, false)
	}
	return cmd
}

func newNodeStatus(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:               "status [NODE…]",
		Aliases:           []string{"show", "list"},
		Short:             "Show the nodes and the resources that run on each node",
		Example:           "  crm node status\n  crm node status n1 -o json",
		Args:              console.Takes(0, -1, "nodes"),
		ValidArgsFunction: app.CompleteNodes,
		RunE: func(cmd *cobra.Command, args []string) error {
			st, err := app.API().Status(cmd.Context())
			if err != nil {
				return err
			}
			nodes, err := console.PickNodes(st, args)
			if err != nil {
				return err
			}
			return app.Show(nodes, func() string { return inspect.NodesText(nodes) })
		},
	}
}
