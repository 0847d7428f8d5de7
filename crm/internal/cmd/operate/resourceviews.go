package operate

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/configure"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/inspect"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/submit"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

func newResourceStatus(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:     "status [NAME…]",
		Aliases: []string{"show", "list", "locate"},
		Short:   "Show where resources are",
		Long: `Show where resources are. For resources that are named, crmsh's lines follow the
table: "resource web is running on: n1" or "resource web is NOT running".
'crm resource list NAME' prints the table alone.`,
		Example:           "  crm resource status\n  crm resource status web -o json",
		Args:              console.Takes(0, -1, "resources"),
		ValidArgsFunction: app.CompleteResources,
		RunE: func(cmd *cobra.Command, args []string) error {
			st, err := app.API().Status(cmd.Context())
			if err != nil {
				return err
			}
			if len(args) == 0 {
				return app.Show(st.Resources, func() string { return inspect.ResourcesText(st.Resources, st.Nodes...) })
			}
			return submit.WithTags(cmd.Context(), app, args, func(names []string) error {
				return showResources(app, st, names, cmd.CalledAs() != "list")
			})
		},
	}
}

// showResources prints the table of named resources, and with sentences the lines of crmsh below it.
func showResources(a *console.App, st *api.Status, names []string, sentences bool) error {
	var list []api.Resource
	for _, name := range names {
		r := console.FindResource(st.Resources, name)
		if r == nil {
			return exit.Errorf(exit.NoSuchObject, "there is no resource %s", name)
		}
		list = append(list, *r)
	}
	return a.Show(list, func() string {
		text := inspect.ResourcesText(list, st.Nodes...)
		for _, r := range list {
			if sentences {
				text += runningText(r)
			}
		}
		return text
	})
}

// runningText says where any part of a resource runs, in the words that scripts written for crmsh look for.
func runningText(r api.Resource) string {
	roles := map[string]string{} // by node
	var walk func(api.Resource)
	walk = func(r api.Resource) {
		for _, p := range r.Instances {
			if p.Node != "" && p.Role != policy.RoleStopped {
				roles[p.Node] = cmp.Or(roles[p.Node], map[policy.Role]string{policy.RolePromoted: " Promoted"}[p.Role])
			}
		}
		for _, child := range r.Children {
			walk(child)
		}
	}
	walk(r)
	text := ""
	for _, node := range mapkeys.Sorted(roles) {
		text += fmt.Sprintf("resource %s is running on: %s%s\n", r.ID, node, roles[node])
	}
	return cmp.Or(text, "resource "+r.ID+" is NOT running\n")
}

func newResourceConstraints(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:   "constraints NAME",
		Short: "Show the constraints on a resource",
		Long: `Show the constraints that apply to a resource, or to any part of its group or clone:
by name, tag, template or pattern. 'crm explain' shows their effect, and also the
rules that 'ban' and 'prefer' have made.`,
		Example:           "  crm resource constraints web",
		Args:              console.Takes(1, 1, "a resource"),
		ValidArgsFunction: console.CompleteOne(app.CompleteResources),
		RunE: func(cmd *cobra.Command, args []string) error {
			set, err := configure.PresentSet(cmd.Context(), app)
			if err != nil {
				return err
			}
			blocks, err := configure.SelectBlocks(cmd.Context(), app, set, "related:"+args[0], nil)
			if err != nil {
				return err
			}
			if blocks = slices.DeleteFunc(blocks, func(b configure.ShownBlock) bool { return b.Key == args[0] }); len(blocks) == 0 {
				app.Note("No constraint applies to %s.", args[0])
			}
			return configure.ShowBlocks(app, blocks)
		},
	}
}

// nodeScore is one line of "resource scores".
type nodeScore struct {
	Resource string `json:"resource"`
	policy.NodeVerdict
}

func newResourceScores(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:               "scores [NAME…]",
		Short:             "Show the placement score of resources on each node",
		Long:              "Show the placement score of resources (without a name: of all) on each node. 'crm explain' shows what a score is made of.",
		Example:           "  crm resource scores\n  crm resource scores web -o json",
		ValidArgsFunction: app.CompleteResources,
		RunE: func(cmd *cobra.Command, names []string) error {
			if len(names) == 0 {
				d, err := configure.PresentDecoded(cmd.Context(), app)
				if err != nil {
					return err
				}
				for _, r := range d.Policy.Resources {
					names = append(names, r.ID)
				}
			}
			scores, rows := []nodeScore{}, [][]string{{"RESOURCE", "NODE", "SCORE", "VERDICT"}}
			for _, name := range names {
				x, err := app.API().Explain(cmd.Context(), name, "")
				if err != nil {
					return err
				}
				for _, n := range x.Nodes {
					scores = append(scores, nodeScore{name, n})
					rows = append(rows, []string{name, n.Node, cmp.Or(n.Score, "-"), string(n.Word)})
				}
			}
			return app.Show(scores, func() string { return console.Table(rows) })
		},
	}
}
