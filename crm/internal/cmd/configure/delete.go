package configure

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/clicodes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/hclindex"
)

func newConfigureDelete(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:   "delete NAME…",
		Short: "Delete objects and the references to them",
		Long: `Delete objects, together with their constraints and their entries in groups, lists and
tags. A group and its members can be specified together, in any order. Running resources
are stopped, dependents first, after you confirm the plan.
To keep the members of a group, use 'crm configure ungroup'. Deleting a clone that is defined
inside its resource keeps that resource. For a node that is still a member, only the node
block is deleted: its fencing and its constraints remain.`,
		Example:           "  crm configure delete web\n  crm configure delete c1 o1 -y",
		Args:              console.Takes(1, -1, "an object"),
		ValidArgsFunction: app.CompleteObjects,
		RunE: func(cmd *cobra.Command, args []string) error {
			return EditConfig(cmd.Context(), app, "delete "+strings.Join(args, " "), func(set config.Set) (config.Set, []string, error) {
				return deleteObjects(cmd.Context(), app, set, args)
			})
		},
	}
}

// deleteObjects deletes objects. A member of the cluster stays one without its block,
// so references to it stay too: taken out of a device's targets, it could not be fenced.
func deleteObjects(ctx context.Context, a *console.App, set config.Set, names []string) (config.Set, []string, error) {
	st, err := a.API().Status(ctx)
	if err != nil {
		return set, nil, err
	}
	var others, notes []string
	for _, name := range names {
		member := slices.ContainsFunc(st.Nodes, func(n api.Node) bool { return n.Name == name && n.Phase != "" })
		document, text, _ := config.Source(set, name)
		if entries, _ := hclindex.Of([]byte(text)); !member || len(entries) == 0 || entries[0].Key != hclindex.NodeKey(name) {
			others = append(others, name)
			continue
		}
		d, _ := set.Document(document)
		d.Text = bytes.Replace(append([]byte("\n"), d.Text...), []byte("\n"+text), []byte("\n"), 1)[1:]
		if set = set.With(d); document == config.CommandDocument && len(bytes.TrimSpace(d.Text)) == 0 {
			set = set.Without(document)
		}
		notes = append(notes, fmt.Sprintf("%s is still a member, and keeps its fence devices and constraints; to remove it permanently: crm cluster remove %[1]s", name))
	}
	set, more, err := config.DeleteObjects(set, others)
	return set, append(notes, more...), err
}

func newConfigureErase(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:   "erase",
		Short: "Remove everything but the cluster block and the nodes",
		Long: `Remove all resources, fence devices, constraints, options and alerts. The cluster block
and the nodes are kept. The command is refused while resources are running, unless -F is
given or a draft is in use. 'crm rollback' restores the configuration.`,
		Example: "  crm configure erase",
		Args:    console.NoArguments,
		RunE: func(cmd *cobra.Command, _ []string) error {
			st, err := app.API().Status(cmd.Context())
			if err != nil {
				return err
			}
			for _, n := range st.Nodes {
				if running := console.ServicesOn(st, n.Name); len(running) > 0 && !app.Force && app.DraftInUse() == "" {
					return exit.Refuse(exit.Unsafe, clicodes.ResourcesRunning, "%s runs on %s: stop all resources first, or use -F to erase the configuration and stop them", running[0], n.Name)
				}
			}
			return EditConfig(cmd.Context(), app, "erase", func(set config.Set) (config.Set, []string, error) { return erased(set), nil, nil })
		},
	}
}

// erased keeps the blocks that describe the machines, and the values that these may use.
func erased(set config.Set) config.Set {
	var docs []config.Document
	for _, d := range set.Documents {
		if text := hclindex.Only(d.Text, "cluster", "node", "variable", "locals"); len(text) > 0 {
			docs = append(docs, config.Document{Name: d.Name, Text: text})
		}
	}
	return config.NewSet(docs...)
}
