package configure

import (
	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
)

// Configure is "crm configure".
func Configure(app *console.App) *cobra.Command {
	cmd := console.Noun("configure", "View and change the configuration",
		newConfigureShow(app), newConfigureLoad(app), newConfigureSave(app), newConfigureEdit(app), newConfigureDiff(app),
		newConfigureSet(app), newConfigureUnset(app), newConfigureDelete(app), newConfigureVerify(app), newConfigurePlan(app),
		newConfigureCommit(app), newConfigureRefresh(app), newConfigureRename(app), newConfigureGetProperty(app),
		newConfigureFilter(app), newConfigureErase(app))
	cmd.Long = "View and change the configuration. On the command line, a change shows its plan and is applied after confirmation.\nIn the crm shell, changes are collected in a working copy until 'commit'."
	cmd.AddCommand(crmshCommands(app)...)
	return cmd
}

func newConfigureShow(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:   "show [xml | NAME | type:TYPE | tag:TAG | related:NAME | obscure:PATTERN | changed]…",
		Short: "Print the whole configuration, or selected documents or blocks",
		Long: `Print the whole configuration, or selected documents or blocks. type:TYPE selects the
blocks of one type, by its HCL or crmsh name. tag:TAG selects the members of a tag.
related:NAME selects a resource and its constraints. "changed" selects the objects that
were changed in the working copy. "xml" as the first word prints the selection as a
Pacemaker CIB. obscure:PATTERN masks passwords, and values whose names match the shell pattern.`,
		Example:           "  crm configure show\n  crm configure show web db\n  crm configure show type:order\n  crm configure show xml web",
		ValidArgsFunction: completeSelectors(app),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := app.API().Config(cmd.Context())
			if err != nil {
				return err
			}
			set := c.Set()
			if app.Draft != nil {
				set = app.Draft.Set
			}
			if args, set, err = obscured(args, set); err != nil {
				return err
			}
			c.Documents = api.Documents(set)
			if len(args) > 0 {
				return showSelected(cmd.Context(), app, set, args)
			}
			return app.ShowAsIs(c, func() string { return app.Source(DocumentsText(set)) })
		},
	}
}

// DocumentsText is all documents, each with its name where there are several.
func DocumentsText(set config.Set) string {
	switch len(set.Documents) {
	case 0:
		return "# nothing is configured yet\n"
	case 1:
		return console.WithEnd(string(set.Documents[0].Text))
	}
	return JoinDocuments(set.Documents)
}
