package operate

import (
	"cmp"
	"slices"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/configure"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/policy"
)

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
