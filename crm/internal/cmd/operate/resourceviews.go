package operate

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/configure"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/inspect"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/submit"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/policy"
)

func newResourceStatus(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:     "status [NAME…]",
		Aliases: []string{"show", "list", "locate"},
		Short:   "Show where resources are running",
		Long: `Show where resources are running. If you specify resources, crmsh-style lines follow the
table: "resource web is running on: n1" or "resource web is NOT running".
'crm resource list NAME' prints only the table.`,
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
		Long: `Show the constraints that apply to a resource, or to any part of its group or clone, whether
they refer to it by name, tag, template or pattern. 'crm explain' shows the effect of these
constraints, and of the rules created by 'ban' and 'prefer'.`,
		Example:           "  crm resource constraints web",
		Args:              console.Takes(1, 1, "a resource"),
		ValidArgsFunction: console.CompleteOne(app.CompleteResources),
		RunE: func(cmd *cobra.Command, args []string) error {
			blocks, err := configure.ConstraintsOn(cmd.Context(), app, args[0])
			if err != nil {
				return err
			}
			if len(blocks) == 0 {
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
		Long:              "Show the placement score of resources (default: all) on each node. 'crm explain' shows how a score is calculated.",
		Example:           "  crm resource scores\n  crm resource scores web -o json",
		ValidArgsFunction: app.CompleteResources,
		RunE: func(cmd *cobra.Command, names []string) error {
			if len(names) == 0 {
				c, err := configure.Outline(cmd.Context(), app)
				if err != nil {
					return err
				}
				for _, r := range c.Resources {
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

// failCount is the sum of a resource's failures on one node.
type failCount struct {
	Resource   string          `json:"resource"`
	Node       string          `json:"node"`
	Count      int64           `json:"count"`
	Operations []api.FailCount `json:"operations,omitempty"`
}

func newResourceFailcount(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:   "failcount NAME [show [NODE] | delete [NODE] | set NODE 0]",
		Short: "Show or reset the fail count of a resource",
		Long: `Show or reset how often a resource and its members have failed, on one node or on all.
A count cannot be raised manually: use 'crm resource ban' to keep a resource off a node.`,
		Example:           "  crm resource failcount web show n1\n  crm resource failcount web delete n1",
		Args:              console.Takes(1, 4, "a resource, an action (show or delete) and a node"),
		ValidArgsFunction: completeVerb(app.CompleteResources, func(cmd *cobra.Command, _ string) []string { return app.Names(cmd).Nodes }),
		RunE: func(cmd *cobra.Command, args []string) error {
			w := model.Words(args)
			switch name, verb, node, value := w.Next(), cmp.Or(w.Next(), "show"), w.Next(), w.Next(); {
			case verb == "show" && value == "":
				return showFailCounts(cmd.Context(), app, name, strings.Fields(node))
			case verb == "delete" && value == "", verb == "set" && value == "0":
				return submit.Resources(cmd.Context(), app, args[:1], "cleanup", api.ResourceRequest{Node: node}, false)
			case verb == "set" && value != "":
				return exit.Errorf(exit.Usage, "a fail count can only be set to 0; to keep the resource off the node: crm resource ban %s %s", name, node)
			}
			return console.WrongWords(cmd)
		},
	}
}

func showFailCounts(ctx context.Context, a *console.App, name string, only []string) error {
	st, err := a.API().Status(ctx)
	if err != nil {
		return err
	}
	own := console.Parts(st.Resources, []string{name})
	if len(own) == 0 {
		return exit.Errorf(exit.NoSuchObject, "there is no resource %s", name)
	}
	nodes, err := console.PickNodes(st, only)
	if err != nil {
		return err
	}
	var counts []failCount
	var rows [][]string
	for _, n := range nodes {
		sum := failCount{Resource: name, Node: n.Name}
		for _, f := range n.FailCounts {
			if primitive, _, _ := strings.Cut(f.Resource, ":"); own[primitive] {
				sum.Count, sum.Operations = min(sum.Count+f.Count, inspect.BannedCount), append(sum.Operations, f)
			}
		}
		// Scripts written for crmsh look for "value=" in the third field.
		counts, rows = append(counts, sum), append(rows, []string{"node=" + n.Name, "name=fail-count-" + name, "value=" + inspect.FailCountText(sum.Count)})
	}
	return a.Show(counts, func() string { return console.Table(rows) })
}
