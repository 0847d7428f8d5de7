package operate

import (
	"cmp"
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/inspect"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/submit"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
)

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
		Short: "Show or reset how often a resource has failed",
		Long: `Show or reset how often a resource and its members have failed, on one node or on
each. A count cannot be raised by hand: 'crm resource ban' keeps a resource off a node.`,
		Example:           "  crm resource failcount web show n1\n  crm resource failcount web delete n1",
		Args:              console.Takes(1, 4, "a resource, show or delete, and a node"),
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
