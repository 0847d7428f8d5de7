package configure

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/cib"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// Export is "crm export".
func Export(app *console.App) *cobra.Command {
	form := newOutputForm("xml", "hcl", "json")
	vars := map[string]string{}
	cmd := &cobra.Command{
		Use:   "export [FILE…]",
		Short: "Print the configuration as a Pacemaker CIB, as one document, or as JSON",
		Long: `Print the configuration in force, or that of files ("-": standard input; a folder:
its .hcl files): as the XML of a Pacemaker CIB, as one HCL document without
variables and loops, or as JSON. Secrets stay references. The CIB of the cluster
has its nodes and what runs on them, so that 'crm simulate --cib' can go on from
there.`,
		Example: "  crm export > cib.xml\n  crm export -o hcl cluster/\n  crm export -o json web.hcl",
		RunE: func(cmd *cobra.Command, args []string) error {
			d, err := toExport(cmd.Context(), app, args, vars)
			if err != nil {
				return err
			}
			switch form.chosen {
			case "json":
				return app.PrintJSON(d)
			case "hcl":
				return app.PrintAsIs("%s", config.Encode(d, "cluster.hcl").Text)
			}
			doc := cib.FromDecoded(d)
			doc.Status = nil // files say nothing of the present
			if len(args) == 0 {
				if err := addPresent(cmd.Context(), app, doc); err != nil {
					return err
				}
			}
			return exportXML(app, d, doc)
		},
	}
	cmd.Flags().VarP(form, "output", "o", "print the configuration as xml, hcl or json")
	cmd.Flags().StringToStringVar(&vars, "var", nil, "values of variable blocks: NAME=VALUE")
	return cmd
}

// addPresent adds the nodes that need no description, their states, and what runs where.
func addPresent(ctx context.Context, a *console.App, doc *cib.Document) error {
	client := a.NewClient()
	defer client.Close()
	st, err := client.State(ctx)
	if err != nil {
		return err
	}
	c, err := client.Cluster(ctx)
	if err != nil {
		return err
	}
	doc.Status, doc.ExecutionDate = st.Status(c.Leader, c.Quorum), time.Now()
	withAgentsProperties(doc.Config, st.Attributes)
	described := map[string]bool{}
	for _, n := range doc.Config.Nodes {
		described[n.Name] = true
	}
	for i := range doc.Status.Nodes {
		n := &doc.Status.Nodes[i]
		if !described[n.Name] {
			doc.Config.Nodes = append(doc.Config.Nodes, policy.Node{ID: n.ID, Name: n.Name})
		}
		asked := st.Settings.Nodes[n.Name]
		for name, on := range map[string]bool{"standby": asked.Standby || asked.StandbyReboot, "maintenance": asked.Maintenance} {
			if on {
				n.Attributes = append(n.Attributes, policy.NVSet{Pairs: []policy.Pair{{Name: name, Value: "true"}}})
			}
		}
	}
	if n := len(st.Settings.Resources) + len(st.Settings.Rules); n > 0 {
		a.Note("note: not part of the configuration, nor of this: %s that operators gave by hand, see 'crm status'", plain.Count(n, "order"))
	}
	return nil
}

// toExport reads the configuration of files, or the one of the cluster.
func toExport(ctx context.Context, a *console.App, files []string, vars map[string]string) (*config.Decoded, error) {
	var set config.Set
	var err error
	opt := config.Options{Variables: vars, NoLints: true, ACLsWork: true}
	if len(files) > 0 {
		var docs []config.Document
		docs, err = ReadDocuments(a, files)
		set = config.NewSet(docs...)
	} else {
		set, err = PresentSet(ctx, a)
		if names, err := a.API().Names(ctx); err == nil {
			opt.KnownNodes = names.Nodes
		}
	}
	if err != nil {
		return nil, err
	}
	d, found := config.Decode(set, opt)
	if found.HasErrors() {
		return nil, &exit.Invalid{found}
	}
	a.PrintDiagnostics(found)
	return d, nil
}
