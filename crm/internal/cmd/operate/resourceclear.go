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
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/submit"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func newResourceClear(app *console.App) *cobra.Command {
	req := api.ResourceRequest{}
	cmd := resourceVerb(app, "clear", "Remove the bans, preferences and moves of a resource",
		`Remove what 'move', 'ban' and 'prefer' left for a resource; with --node, what is
about that node. The constraints cli-ban-… and cli-prefer-… that came from
Pacemaker are deleted from the configuration.`, false)
	cmd.Aliases = []string{"unmove", "unmigrate", "unban"} // as crmsh calls it
	cmd.Flags().StringVar(&req.Node, "node", "", "only what is about this node")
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
