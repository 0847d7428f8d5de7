package cli

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/policy"
)

func newResourceConstraints(app *App) *cobra.Command {
	return &cobra.Command{
		Use:   "constraints NAME",
		Short: "Show the constraints on a resource",
		Long: `Show the constraints that apply to a resource, or to any part of its group or clone:
by name, tag, template or pattern. 'crm explain' shows their effect, and also the
rules that 'ban' and 'prefer' have made.`,
		Example:           "  crm resource constraints web",
		Args:              takes(1, 1, "a resource"),
		ValidArgsFunction: completeOne(app.completeResources),
		RunE: func(cmd *cobra.Command, args []string) error {
			set, err := presentSet(cmd.Context(), app)
			if err != nil {
				return err
			}
			blocks, err := selectBlocks(cmd.Context(), app, set, "related:"+args[0], nil)
			if err != nil {
				return err
			}
			if blocks = slices.DeleteFunc(blocks, func(b shownBlock) bool { return b.key == args[0] }); len(blocks) == 0 {
				app.note("No constraint applies to %s.", args[0])
			}
			return showBlocks(app, blocks)
		},
	}
}

// idsIn lists the names of a resource, of its members, and of their templates.
func idsIn(r policy.Resource) []string {
	ids := []string{r.ID}
	if r.Template != "" {
		ids = append(ids, r.Template)
	}
	for _, child := range r.Children {
		ids = append(ids, idsIn(child)...)
	}
	return ids
}

// constraintsOn names the constraints on the top-level resource that contains name.
func constraintsOn(c *policy.Config, name string) ([]string, error) {
	i := slices.IndexFunc(c.Resources, func(r policy.Resource) bool { return slices.Contains(idsIn(r), name) })
	if i < 0 {
		return nil, exitf(ExitNoSuchObject, "there is no resource %s", name)
	}
	family := idsIn(c.Resources[i])
	related := func(id string) bool { return slices.Contains(family, id) }
	for _, t := range c.Tags {
		if slices.ContainsFunc(t.Members, related) {
			family = append(family, t.ID)
		}
	}
	var out []string
	for _, k := range c.Constraints {
		if slices.ContainsFunc(model.Named(k), related) || k.Location != nil && patternMatches(k.Location.Pattern, family[0]) {
			out = append(out, k.ID())
		}
	}
	return out, nil
}

func patternMatches(pattern, id string) bool {
	pattern, inverted := strings.CutPrefix(pattern, "!")
	compiled, err := regexp.CompilePOSIX(pattern)
	return pattern != "" && err == nil && compiled.MatchString(id) != inverted
}

// nodeScore is one line of "resource scores".
type nodeScore struct {
	Resource string `json:"resource"`
	policy.NodeVerdict
}

func newResourceScores(app *App) *cobra.Command {
	return &cobra.Command{
		Use:               "scores [NAME…]",
		Short:             "Show the placement score of resources on each node",
		Long:              "Show the placement score of resources (without a name: of all) on each node. 'crm explain' shows what a score is made of.",
		Example:           "  crm resource scores\n  crm resource scores web -o json",
		ValidArgsFunction: app.completeResources,
		RunE: func(cmd *cobra.Command, names []string) error {
			if len(names) == 0 {
				d, err := presentDecoded(cmd.Context(), app)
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
			return app.show(scores, func() string { return table(rows) })
		},
	}
}
