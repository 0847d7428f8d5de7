package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// newNode is "crm node".
func newNode(app *App) *cobra.Command {
	return noun("node", "Drain, return, fence and look at nodes",
		newNodeStatus(app), newNodeStandby(app), newNodeFence(app), newNodeConfirmOff(app),
		release(nodeVerb(app, "online", "Let a node run resources again", `Let a node run resources again. What moved away comes back only if its stickiness
is lower than its preference. A node that was fenced three times within an hour is
put into standby by the cluster, and waits there for this command.`, false)),
		newNodeMaintenance(app), newNodeValue(app, "attribute"), newNodeValue(app, "utilization"), newNodeValue(app, "status-attr"),
		nodeVerb(app, "ready", "Take a node back into the cluster's care", `Take a node back into the cluster's care. All nodes are asked first what runs there, so
that what was moved by hand stays where it is, and what would happen then is shown.`, true),
	)
}

// release is the name under which other cluster managers take a node out of
// quarantine.
func release(online *cobra.Command) *cobra.Command {
	online.Aliases = []string{"release"}
	return online
}

// nodeVerb is a change of one node that has no arguments of its own.
func nodeVerb(a *App, verb, short, long string, shows bool) *cobra.Command {
	return &cobra.Command{
		Use: verb + " [NODE…]", Short: short, Long: long,
		Example:           "  crm node " + verb + " n2",
		ValidArgsFunction: a.completeNodes,
		RunE: func(cmd *cobra.Command, args []string) error {
			return changeNodes(cmd.Context(), a, args, verb, api.NodeRequest{Force: a.Force && verb == "online"}, shows)
		},
	}
}

// changeNodes carries a verb out on all nodes in one change, so that nothing moves to a node that the
// same command empties. As in crmsh, no node means this one.
func changeNodes(ctx context.Context, a *App, nodes []string, verb string, req api.NodeRequest, shows bool) error {
	if len(nodes) == 0 && a.isRemote() {
		return exitf(ExitUsage, "name the node: over the network there is no local one")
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
		if err := changeNode(ctx, a, node, verb, req, shows); err != nil {
			return err
		}
	}
	return nil
}

// inOneChange names several nodes as one. In the midst of an upgrade they stay several, and all of
// them are tried before anything is done.
func inOneChange(ctx context.Context, a *App, nodes []string, verb string, req api.NodeRequest) ([]string, error) {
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

// changeNode carries a verb out. With shows, what it leads to is shown first,
// and asked about when services are moved or end.
func changeNode(ctx context.Context, a *App, node, verb string, req api.NodeRequest, shows bool) error {
	change := func(dry bool) (*api.Change, error) {
		return changeOf(a, verb, false, func() (*api.Change, error) { return a.API().Node(ctx, node, verb, req, dry) })
	}
	if !a.Yes && (shows || verb == "online" && a.Interactive) {
		dry, err := change(true)
		if err != nil {
			return err
		}
		plan, about := cmp.Or(dry.Plan, &api.Plan{}), eviction
		switch {
		case !shows:
			about = homecoming
		case verb == "ready" && a.Interactive && len(plan.Moves) == 0:
			about = resumption
		}
		if err := confirmEach(a, about, plan); err != nil {
			return err
		}
	} else if verb == "online" {
		noteResets(ctx, a, func() (*api.Change, error) { return a.API().Node(ctx, node, verb, req, true) })
	}
	c, err := change(false)
	if err != nil {
		return err
	}
	return followChange(ctx, a, c)
}

// consequences lists what a plan moves and ends.
func consequences(p *api.Plan) string {
	var b strings.Builder
	for _, m := range p.Moves {
		fmt.Fprintf(&b, "  %s\n", m)
	}
	if again := restarting(p); len(again) > 0 {
		fmt.Fprintf(&b, "  stops and starts again: %s\n", strings.Join(again, ", "))
	}
	if text := blockedText(p.Blocked); text != "" {
		fmt.Fprintf(&b, "  can not happen: %s\n", text)
	}
	if text := p.LaterText(); text != "" {
		b.WriteString(text + "\n")
	}
	for _, text := range slices.Concat(p.Unserved, p.Resets) {
		b.WriteString(text + "\n")
	}
	if text := exposedText("Then", p); text != "" {
		b.WriteString(text + "\n")
	}
	return strings.TrimRight(b.String(), "\n")
}

func newNodeMaintenance(app *App) *cobra.Command {
	cmd := nodeVerb(app, "maintenance", "Leave a node alone: nothing is started, stopped or recovered there", `Leave a node alone: its resources keep running, and nothing is started, stopped, watched
or recovered there until 'crm node ready', or 'crm node maintenance NODE off'. A node that the
others do not hear any more is fenced all the same: before work on its network, 'crm maintenance
on' leaves the whole cluster alone.`, false)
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

func newNodeStandby(app *App) *cobra.Command {
	req := api.NodeRequest{}
	cmd := &cobra.Command{
		Use:   "standby [NODE…] [on|off|reboot|forever]",
		Short: "Move everything away from a node and keep it empty",
		Long: `Move everything away from a node and keep it empty, until 'crm node online' or,
with --until-reboot, its next boot. What moves and what ends is shown first. Without a
name it is this node, as for online, maintenance and ready.`,
		Example:           "  crm node standby n2\n  crm node standby n2 --until-reboot -y",
		ValidArgsFunction: app.completeNodes,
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
	cmd.Flags().BoolVar(&req.UntilReboot, "until-reboot", false, "only until the node boots")
	return cmd
}

func newNodeFence(app *App) *cobra.Command {
	req := api.NodeRequest{}
	cmd := &cobra.Command{
		Use:   "fence NODE",
		Short: "Power a node off and on by its fence device",
		Long: `Power a node off and on by its fence device, without stopping what it runs. A node
that left can be fenced, too, while services wait because they may still run there.
Refused where there would be no majority without it, because all services would stop
until it is back; --force does it all the same.`,
		Example:           "  crm node fence n3\n  crm node fence n3 --off --reason \"smoke\"",
		Args:              takes(1, 1, "a node"),
		ValidArgsFunction: completeOne(app.completeNodes),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := confirmFence(cmd.Context(), app, args[0], req.Off); err != nil {
				return err
			}
			req.AcceptHalt = app.Force
			defer tellFencing(cmd.Context(), app, args[0])()
			return changeNode(cmd.Context(), app, args[0], "fence", req, false)
		},
	}
	cmd.Flags().BoolVar(&req.Off, "off", false, "leave it off")
	cmd.Flags().StringVar(&req.Reason, "reason", "", "why, for the history")
	return cmd
}

// confirmFence says what a fencing would end, and asks.
func confirmFence(ctx context.Context, a *App, node string, off bool) error {
	if err := knownNode(ctx, a, node); err != nil {
		return err
	}
	st, err := a.API().Status(ctx)
	if err != nil {
		return err
	}
	if ends := servicesOn(st, node); len(ends) > 0 {
		a.note("Runs on %s, and is cut off there: %s", node, strings.Join(ends, ", "))
	} else {
		a.note("No service is known to run on %s.", node)
	}
	what := "rebooted"
	if off {
		what = "switched off"
	}
	return a.confirm(fmt.Sprintf("Node %s will be %s at once, without stopping what it runs. Continue?", node, what))
}

// servicesOn are the resources that are active on a node. Fence devices are left out: their
// location only says which node monitors them.
func servicesOn(st *api.Status, node string) []string {
	var out []string
	for _, n := range st.Nodes {
		if n.Name == node {
			out = slices.DeleteFunc(slices.Clone(n.Resources), func(name string) bool {
				return slices.ContainsFunc(st.Resources, func(r api.Resource) bool { return r.ID == name && strings.HasPrefix(r.Agent, "stonith:") })
			})
		}
	}
	return out
}

func newNodeConfirmOff(app *App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "confirm-off NODE",
		Short: "Confirm by your own word that a lost node is off",
		Long: `Confirm by your own word that a lost node is off, when no fence device can.
What it ran starts elsewhere at once. If it is not off, two nodes write the same
data, and both copies are worth nothing. Look at the machine first: its power
switch, its console. The name must be typed again, or given with --typed.

Of two nodes, the one that is left may wait for the other one, because that one may
have gone on alone. If it never comes back, --accept-loss lets this node go on with
what it has.`,
		Example:           "  crm node confirm-off n3\n  crm node confirm-off n3 --typed n3 -y",
		Args:              takes(1, 1, "a node"),
		ValidArgsFunction: completeOne(app.completeNodes),
	}
	var typed string
	loss := cmd.Flags().Bool("accept-loss", false, "of two nodes: go on though the other one may have known more")
	forced := cmd.Flags().CountP("insist", "i", "confirm though it was heard a moment ago; needed twice")
	cmd.Flags().StringVar(&typed, "typed", "", "the node's name once more, instead of the question")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if typed == "" {
			if !app.Interactive {
				return exitf(ExitUsage, "this needs the node's name typed again: --typed %s", args[0])
			}
			answer, err := app.Ask("Is " + args[0] + " really without power, seen with your own eyes? Type its name to confirm: ")
			if err != nil {
				return exitf(ExitNoInput, "reading the answer: %w", err)
			}
			typed = strings.TrimSpace(answer)
		}
		return changeNode(cmd.Context(), app, args[0], "confirm-off", api.NodeRequest{Typed: typed, Forced: *forced, AcceptLoss: *loss}, false)
	}
	return cmd
}

func newNodeStatus(app *App) *cobra.Command {
	return &cobra.Command{
		Use:               "status [NODE…]",
		Aliases:           []string{"show", "list"},
		Short:             "Show the nodes and what each of them runs",
		Example:           "  crm node status\n  crm node status n1 -o json",
		Args:              takes(0, -1, "nodes"),
		ValidArgsFunction: app.completeNodes,
		RunE: func(cmd *cobra.Command, args []string) error {
			st, err := app.API().Status(cmd.Context())
			if err != nil {
				return err
			}
			nodes, err := pickNodes(st, args)
			if err != nil {
				return err
			}
			return app.show(nodes, func() string { return nodesText(nodes) })
		},
	}
}

func pickNodes(st *api.Status, names []string) ([]api.Node, error) {
	if len(names) == 0 {
		return st.Nodes, nil
	}
	var out []api.Node
	for _, name := range names {
		found := false
		for _, n := range st.Nodes {
			if n.Name == name {
				out, found = append(out, n), true
			}
		}
		if !found {
			return nil, exitf(ExitNoSuchObject, "there is no node %s", name)
		}
	}
	return out, nil
}

func nodesText(nodes []api.Node) string {
	rows := [][]string{{"NODE", "STATE", "ROLE", "RUNS", "NOTE"}}
	for _, n := range nodes {
		role := ""
		if n.DC {
			role = "DC"
		} else if n.Voter {
			role = "voter"
		}
		rows = append(rows, []string{n.Name, nodeState(n), role, strings.Join(n.Resources, " "), nodeNote(n)})
	}
	return table(rows)
}

func nodeState(n api.Node) string {
	switch {
	case n.Unclean:
		return "UNCLEAN"
	case n.Pending:
		return "pending"
	case !n.Online:
		return "offline"
	case n.KeptEmpty():
		return "standby"
	case n.Maintenance:
		return "maintenance"
	}
	return "online"
}

func nodeNote(n api.Node) string {
	switch {
	case n.Reason != "":
		return n.Reason
	case n.Leaving != "":
		return "leaving: " + n.Leaving
	case n.Phase == "":
		return "no member"
	case n.Unprotected != "":
		return n.Unprotected
	}
	return ""
}
