package configure

import (
	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/hazard"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/hclindex"
	"github.com/holdfast-ha/holdfast/policy"
)

func newConfigureRename(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:   "rename OLD NEW",
		Short: "Give an object another name, also where others refer to it",
		Long: `Give a resource, fence device, constraint, template, tag or alert another name, also
where other objects refer to it. For the cluster a renamed resource is a new one, so
it must be stopped first. It stays stopped until 'crm resource start'; its failures,
bans and preferences are forgotten.`,
		Example:           "  crm configure rename ip web_ip",
		Args:              console.Takes(2, 2, "the old name and the new one"),
		ValidArgsFunction: console.CompleteOne(app.CompleteObjects),
		RunE: func(cmd *cobra.Command, args []string) error {
			old, name := args[0], args[1]
			st, err := app.API().Status(cmd.Context())
			if err != nil {
				return err
			}
			r := console.FindResource(st.Resources, old)
			if r != nil && (r.Role != policy.RoleStopped || r.Pending != "") {
				if r.Kind == policy.Group {
					return exit.Refuse(exit.Unsafe, hazard.RenameRunning, "%s is running: change its name in the file and apply that, which stops nothing, or stop it first", old)
				}
				return exit.Refuse(exit.Unsafe, hazard.RenameRunning, "%s is running, and could run twice under two names: crm resource stop %[1]s", old)
			}
			return EditConfig(cmd.Context(), app, "rename "+old+" "+name, func(set config.Set) (config.Set, []string, error) {
				if _, _, err := config.Source(set, name); err == nil {
					return set, nil, exit.Errorf(exit.Exists, "%q exists already", name)
				}
				set, err := hclindex.Rename(set, old, name)
				if err != nil || r == nil {
					return set, nil, err
				}
				set, err = config.SetMeta(set, name, "target-role", "Stopped")
				return set, []string{name + " stays stopped until: crm resource start " + name}, err
			})
		},
	}
}
