package operate

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/configure"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/submit"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func newResourceMove(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:     "move NAME [NODE] [LIFETIME]",
		Aliases: []string{"migrate"},
		Short:   "Move a resource to another node without adding a permanent rule",
		Long: `Move a resource to the specified node, or to the best other node. For a promotable clone,
the promoted role moves. No rule is left behind, but the resource stays on the new node,
even if it has no stickiness. The move is refused, with the reason, if the resource cannot
run on the target node. It is also refused if that node reports a problem, unless you use -F.

If you specify a lifetime, the command adds a rule that lasts for that long or until
'crm resource clear'. The rule prefers the target node with the score INFINITY. If no node
is specified, the rule bans the resource from its current node.`,
		Example:           "  crm resource move web n2\n  crm resource move web\n  crm resource move web n2 PT30M",
		Args:              console.Takes(1, 3, "a resource and, optionally, a node and a lifetime"),
		ValidArgsFunction: app.CompleteResourceThenNode,
		RunE: func(cmd *cobra.Command, args []string) error {
			args, seconds, err := takeLifetime(cmd.Context(), app, args)
			if err != nil {
				return err
			}
			req := api.ResourceRequest{Force: app.Force, For: seconds}
			if len(args) > 1 {
				req.Node = args[1]
			}
			if seconds > 0 {
				return moveFor(cmd.Context(), app, args[0], req)
			}
			return submit.Resources(cmd.Context(), app, args[:1], "move", req, true)
		},
	}
}

func newResourceRule(app *console.App, verb string) *cobra.Command {
	req := api.ResourceRequest{}
	var lasts string
	cmd := &cobra.Command{
		Use:               verb + " NAME [NODE] [DURATION]",
		ValidArgsFunction: app.CompleteResourceThenNode,
		Args:              console.Takes(1, 3, "a resource, a node and, optionally, a duration"),
		RunE: func(cmd *cobra.Command, args []string) error {
			req := req
			req.Force = app.Force
			if len(args) > 1 {
				req.Node = args[1]
			}
			if len(args) > 2 {
				lasts = args[2]
			}
			if lasts != "" {
				d, err := console.ParseDuration(lasts)
				if err != nil {
					return exit.Errorf(exit.Usage, "%w", err)
				}
				req.For = max(int64(d.Seconds()), 1)
			}
			return submit.Resources(cmd.Context(), app, args[:1], verb, req, true)
		},
	}
	cmd.Flags().StringVar(&lasts, "for", "", "lifetime of the rule, for example 2h (default: until 'crm resource clear')")
	if verb == "ban" {
		cmd.Short = "Keep a resource off a node"
		cmd.Long = "Keep a resource off a node (default: its current node) until the rule expires or you run 'crm resource clear'. 'crm status' lists the rule."
		cmd.Example = "  crm resource ban web n3\n  crm resource ban web n3 --for 2h"
		return cmd
	}
	cmd.Short = "Prefer a node for a resource"
	cmd.Long = "Prefer a node for a resource, with a score, until the rule expires or you run 'crm resource clear'. 'crm status' lists the rule."
	cmd.Example = "  crm resource prefer web n1\n  crm resource prefer web n1 --score INFINITY --for 1h"
	cmd.Flags().StringVar(&req.Score, "score", "", "the preference score (default 100, reduced if needed so that tracked health scripts still decide placement)")
	return cmd
}

// takeLifetime takes crmsh's lifetime, such as PT30S, from the end of "NAME [NODE] [LIFETIME]".
// Where a node could stand, only this form counts as one, unless a node has that name.
func takeLifetime(ctx context.Context, a *console.App, args []string) (rest []string, seconds int64, err error) {
	last := len(args) - 1
	d, err := console.ParseDuration(args[last])
	switch {
	case last == 2 && err != nil:
		return nil, 0, exit.Errorf(exit.Usage, "%w", err)
	case last == 0, err != nil, last == 1 && !strings.HasPrefix(args[1], "P"):
		return args, 0, nil
	case last == 1:
		st, err := a.API().Status(ctx)
		if err != nil {
			return nil, 0, err
		}
		if _, unknown := console.PickNodes(st, args[1:]); unknown == nil {
			return args, 0, nil
		}
	}
	return args[:last], max(int64(d.Seconds()), 1), nil
}

// moveFor is a move with a lifetime: a preference for the node with the score INFINITY, or without
// a node a ban from where the resource is. It ends the preferences of earlier such moves, which
// would hold the resource as strongly.
func moveFor(ctx context.Context, a *console.App, name string, req api.ResourceRequest) error {
	if req.Node == "" {
		return submit.Resources(ctx, a, []string{name}, "ban", req, true)
	}
	st, err := a.API().StateAsAllowed(ctx)
	if err != nil {
		return err
	}
	var earlier []string
	held := false
	for _, r := range st.Settings.Rules {
		if r.Resource == name && r.Score == "INFINITY" && r.Expires != 0 {
			if held = true; r.Node != req.Node {
				earlier = append(earlier, r.Node)
			}
		}
	}
	if !held { // a preference is accepted for a node that the resource cannot go to, and a move is not
		if _, err := submit.TryResources(ctx, a, []string{name}, "move", api.ResourceRequest{Node: req.Node, Force: true}); err != nil {
			return err
		}
	}
	req.Score = "INFINITY"
	if err := submit.Resources(ctx, a, []string{name}, "prefer", req, true); err != nil {
		return err
	}
	for _, node := range earlier {
		if err := submit.Resources(ctx, a, []string{name}, "clear", api.ResourceRequest{Node: node}, true); err != nil {
			return err
		}
	}
	return nil
}

func newResourceClear(app *console.App) *cobra.Command {
	req := api.ResourceRequest{}
	cmd := resourceVerb(app, "clear", "Remove the bans, preferences and moves of a resource",
		`Remove the rules that 'move', 'ban' and 'prefer' created for a resource; with --node, only
those for that node. The constraints cli-ban-… and cli-prefer-… that came from
Pacemaker are deleted from the configuration.`, false)
	cmd.Aliases = []string{"unmove", "unmigrate", "unban"} // as crmsh calls it
	cmd.Flags().StringVar(&req.Node, "node", "", "only the rules for this node")
	_ = cmd.RegisterFlagCompletionFunc("node", app.CompleteNodes) // the flag exists
	cmd.RunE = func(cmd *cobra.Command, args []string) error { return clearResources(cmd.Context(), app, args, req) }
	return cmd
}

func clearResources(ctx context.Context, a *console.App, args []string, req api.ResourceRequest) error {
	req.Force = a.Force
	names, err := takeNode(ctx, a, args, &req)
	if err != nil {
		return err
	}
	st, err := a.API().StateAsAllowed(ctx)
	if err != nil {
		return submit.Resources(ctx, a, names, "clear", req, false) // it may need fewer rights
	}
	names = state.ExpandTags(st.Config.Policy, names)
	left := leftByPacemaker(st.Config.Policy, names, req.Node)
	if len(left) == 0 {
		return submit.Resources(ctx, a, names, "clear", req, false)
	}
	// Without a setting there is nothing to say but what happens to the text.
	names = slices.DeleteFunc(names, func(name string) bool {
		_, moving := st.Settings.Moves[name]
		ruled := slices.ContainsFunc(st.Settings.Rules, func(r state.ManualRule) bool { return r.Resource == name })
		return !moving && !ruled && state.FindResource(st.Config.Policy, name) != nil
	})
	if err := submit.Resources(ctx, a, names, "clear", req, false); err != nil {
		return err
	}
	defer func(yes bool) { a.Yes = yes }(a.Yes)
	a.Yes = true // 'clear' asks nothing
	return configure.EditConfig(ctx, a, "delete "+strings.Join(left, " "), func(set config.Set) (config.Set, []string, error) {
		out, notes, err := config.DeleteObjects(set, left)
		return out, append(notes, "Deleted from the configuration: "+strings.Join(left, ", ")+"."), err
	})
}

// leftByPacemaker are the ids of the constraints that Pacemaker's move and ban have left for
// resources; with a node, those about it.
func leftByPacemaker(c *policy.Config, names []string, node string) []string {
	var ids []string
	for _, k := range c.Constraints {
		l := k.Location
		if l == nil || !slices.Contains(names, l.Resource) || !strings.HasPrefix(l.ID, "cli-ban-") && !strings.HasPrefix(l.ID, "cli-prefer-") {
			continue
		}
		if node == "" || l.Node == node || namesNode(l.Rules, node) {
			ids = append(ids, l.ID)
		}
	}
	return ids
}

// namesNode reports whether a rule tests for a node's name, as that of a ban with a lifetime does.
func namesNode(rules []policy.Rule, node string) bool {
	return slices.ContainsFunc(rules, func(r policy.Rule) bool {
		return slices.ContainsFunc(r.Conditions, func(c policy.Condition) bool {
			return c.Attribute != nil && c.Attribute.Attribute == "#uname" && c.Attribute.Value == node
		})
	})
}
