package configure

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/cib"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/hclindex"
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
		Long: `Print the active configuration, or the one in the given files ("-": standard input;
a directory: its .hcl files), as Pacemaker CIB XML, as one HCL document without
variables and loops, or as JSON. Secrets remain references. A CIB exported from the
cluster includes the state of nodes and resources, so that it can be used as input
for 'crm simulate --cib'.`,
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
	cmd.Flags().StringToStringVar(&vars, "var", nil, "set a configuration variable: NAME=VALUE")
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
		a.Note("note: the export omits %s that operators made outside the configuration, such as stops and bans; see 'crm status'", plain.Count(n, "setting"))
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
		return nil, &exit.Invalid{Found: found}
	}
	a.PrintDiagnostics(found)
	return d, nil
}

// showXML prints a CIB with everything, or with the objects in the given blocks. A
// member of a group or clone comes with that group or clone.
func showXML(ctx context.Context, a *console.App, set config.Set, blocks []ShownBlock, everything bool) error {
	d, err := decode(ctx, a, set)
	if err != nil {
		return err
	}
	if !everything {
		keepOnly(d, blocks)
	}
	doc := cib.FromDecoded(d)
	doc.Status = nil
	if a.Output != console.JSON {
		return exportXML(a, d, doc)
	}
	var text strings.Builder
	if err := doc.ExportWithStatus(&text); err != nil {
		return exit.Errorf(exit.Data, "%w", err)
	}
	return a.PrintJSON(map[string]string{"xml": text.String()})
}

func keepOnly(d *config.Decoded, blocks []ShownBlock) {
	keys := keysIn(blocks)
	c := d.Policy
	other := func(r policy.Resource) bool {
		return !slices.ContainsFunc(idsIn(r), func(id string) bool { return keys[id] })
	}
	c.Resources, c.Templates = slices.DeleteFunc(c.Resources, other), slices.DeleteFunc(c.Templates, other)
	c.Nodes = slices.DeleteFunc(c.Nodes, func(n policy.Node) bool { return !keys[hclindex.NodeKey(n.Name)] })
	c.Constraints = slices.DeleteFunc(c.Constraints, func(k policy.Constraint) bool { return !keys[k.ID()] })
	c.Tags = slices.DeleteFunc(c.Tags, func(t policy.Tag) bool { return !keys[t.ID] })
	c.FencingLevels = slices.DeleteFunc(c.FencingLevels, func(policy.FenceLevel) bool { return !keys[hclindex.Topology] })
	d.Alerts = slices.DeleteFunc(d.Alerts, func(x config.Alert) bool { return !keys[x.Name] })
	d.Jobs = slices.DeleteFunc(d.Jobs, func(x config.Job) bool { return !keys[x.Name] })
	d.Roles = slices.DeleteFunc(d.Roles, func(x config.ACLRole) bool { return !keys[x.Name] })
	d.Users = slices.DeleteFunc(d.Users, func(x config.ACLSubject) bool { return !keys[x.Name] })
	for key, sets := range map[string]*[]policy.NVSet{hclindex.Options: &c.Options, hclindex.ResourceDefaults: &c.ResourceDefaults, hclindex.OpDefaults: &c.OpDefaults} {
		if !keys[key] {
			*sets = nil
		}
	}
}
