package operate

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/configure"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/submit"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// Maintenance is "crm maintenance".
func Maintenance(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:   "maintenance on|off [RESOURCE]",
		Short: "Turn maintenance mode on or off for the whole cluster",
		Long: `Put the whole cluster into maintenance: resources keep running, and nothing is started, stopped,
monitored, recovered or fenced. Maintenance lasts until 'crm maintenance off', or a command that
explicitly changes the option maintenance-mode. Before the cluster resumes, it probes all nodes,
so that manually moved resources stay where they are, and shows the resulting actions.
With a resource, this is the same as 'crm resource maintenance'.`,
		Example:   "  crm maintenance on\n  crm maintenance off",
		Args:      console.Takes(1, 2, "on or off"),
		ValidArgs: []string{"on", "off"},
		RunE: func(cmd *cobra.Command, args []string) error {
			on, err := onOff(args)
			if err != nil {
				return err
			}
			if len(args) > 1 {
				return resourceMaintenance(cmd.Context(), app, args[1], on)
			}
			if on {
				return maintenanceOn(cmd.Context(), app)
			}
			return maintenanceOff(cmd.Context(), app)
		},
	}
}

func maintenanceOn(ctx context.Context, a *console.App) error {
	c, err := a.API().Cluster(ctx)
	if err != nil {
		return err
	}
	if (&state.Command{SetCluster: &state.SetCluster{}}).TooNew(c.Format) != nil { // in the midst of an upgrade
		return configure.EditConfig(ctx, a, "maintenance on", func(set config.Set) (config.Set, []string, error) {
			out, err := config.SetOption(set, configure.MaintenanceOption, "true")
			return out, nil, err
		})
	}
	change, err := a.API().Maintenance(ctx, api.MaintenanceRequest{}, false)
	if err != nil {
		return err
	}
	return submit.Follow(ctx, a, change)
}

// maintenanceOff ends the setting, and takes the option out of the text where an earlier
// version, or somebody, has written it.
func maintenanceOff(ctx context.Context, a *console.App) error {
	st, err := a.API().Status(ctx)
	if err != nil {
		return err
	}
	isSet := slices.ContainsFunc(st.Manual, func(m api.ManualRule) bool { return m.Kind == "cluster" })
	defer tellStillLeftAlone(a, st)
	if st.Options.Maintenance {
		inText, err := forgetMaintenanceOption(ctx, a)
		if err != nil || inText && !isSet {
			return err
		}
	}
	return submit.EndMaintenance(ctx, a, isSet)
}

// tellStillLeftAlone names the maintenances of nodes and resources, which that of the cluster does not end.
func tellStillLeftAlone(a *console.App, st *api.Status) {
	for _, m := range st.Manual {
		if m.Kind != "cluster" && m.ID == "maintenance-"+m.Object {
			a.Note("note: still in effect: %s%s: %s", m.Text, console.ByWhom(m), m.Undo)
		}
	}
}

// forgetMaintenanceOption deletes the option from the text, and says whether it was there.
func forgetMaintenanceOption(ctx context.Context, a *console.App) (bool, error) {
	forget := func(set config.Set) (config.Set, []string, error) {
		out, err := config.DeleteOption(set, configure.MaintenanceOption)
		return out, nil, err
	}
	st, err := a.API().StateAsAllowed(ctx) // who may only operate cannot read the text
	if err != nil {
		return false, err
	}
	written := len(static.Written(st.Config.Policy.Options, configure.MaintenanceOption)) > 0
	if !written && a.Draft == nil {
		return false, nil
	}
	docs, err := configure.PresentSet(ctx, a)
	if err != nil {
		return false, err
	}
	without, _, err := forget(docs)
	if err != nil {
		return false, configure.EditError(err)
	}
	if configure.DocumentsText(without) == configure.DocumentsText(docs) {
		return false, nil
	}
	return true, configure.EditConfig(ctx, a, "maintenance off", forget)
}

// resourceMaintenance begins or ends the maintenance of a resource. Where the text has begun it,
// the meta-attribute is taken out, and a setting ends with it.
func resourceMaintenance(ctx context.Context, a *console.App, name string, on bool) error {
	st, err := a.API().StateAsAllowed(ctx)
	if err != nil {
		return err
	}
	names := state.ExpandTags(st.Config.Policy, []string{name})
	var written []string // those of them that the text keeps in maintenance
	var named []console.Attribute
	for _, name := range names {
		named = append(named, configure.AttributesAt(name+".meta.maintenance")...)
		if r := state.FindResource(st.Config.Policy, name); r != nil {
			if text, _ := model.Value(r.Meta, "maintenance"); policy.IsTrue(text) {
				written = append(written, name)
			}
		}
	}
	if on || len(written) == 0 {
		return submit.Resources(ctx, a, names, "maintenance", api.ResourceRequest{Off: !on}, !on)
	}
	return configure.EditConfig(ctx, a, "unset "+strings.Join(written, ".meta.maintenance ")+".meta.maintenance", func(set config.Set) (config.Set, []string, error) {
		for _, name := range written {
			out, err := configure.UnsetValue(set, name+".meta.maintenance")
			if err == nil && configure.DocumentsText(out) == configure.DocumentsText(set) {
				err = exit.Errorf(exit.Failure, "the configuration keeps %s in maintenance: change that with 'crm configure edit'", name)
			}
			if set = out; err != nil {
				return set, nil, err
			}
		}
		return set, []string{"The meta-attribute maintenance of " + strings.Join(written, ", ") + " is removed from the configuration."}, nil
	}, named...)
}
