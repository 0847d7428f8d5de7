package operate

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/configure"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// newResourceValue is "resource param", "resource meta" or "resource utilization".
func newResourceValue(app *console.App, word string) *cobra.Command {
	about := map[string]struct{ kind, what, example string }{
		"param":       {"params", "a parameter", "port 8080"},
		"meta":        {"meta", "a meta-attribute", "priority 10"},
		"utilization": {"utilization", "a capacity requirement", "memory 2048"},
	}[word]
	measured := func(v configure.NamedValue) api.Attribute {
		return api.Attribute{Resource: v.Object, Name: v.Name, Utilization: true}
	}
	get := func(ctx context.Context, v configure.NamedValue) (*string, error) {
		if word == "utilization" {
			return attributeValue(ctx, app, measured(v))
		}
		if word == "meta" {
			if value := settingOf(ctx, app, v); value != "" {
				return &value, nil
			}
		}
		sets, err := resourceSets(ctx, app, v.Object, about.kind)
		if value, ok := model.Value(sets, v.Name); ok {
			return &value, nil
		}
		return nil, err
	}
	change := func(ctx context.Context, v configure.NamedValue) error {
		if _, err := resourceSets(ctx, app, v.Object, about.kind); err != nil {
			return err
		}
		if err := editValue(ctx, app, about.kind, v, ""); err != nil || word != "utilization" {
			return err
		}
		return dropOverride(ctx, app, measured(v), v.Value)
	}
	return valueCommand(app, &cobra.Command{
		Use:   word + " RESOURCE",
		Short: "Show, set or delete " + about.what + " of a resource",
		Long: "Show, set or delete " + about.what + ` of a resource. A change edits the configuration,
as 'crm configure set' does. "show" exits with 105 if the resource itself has no such value.
It also finds what 'stop', 'unmanage' and 'maintenance' have set.`,
		Example: fmt.Sprintf("  crm resource %s web set %s\n  crm resource %[1]s web show %[3]s", word, about.example, strings.Fields(about.example)[0]),
		ValidArgsFunction: completeVerb(app.CompleteResources, func(cmd *cobra.Command, name string) []string {
			sets, _ := resourceSets(cmd.Context(), app, name, about.kind)
			return pairNames(sets)
		}),
	}, get, change)
}

func resourceSets(ctx context.Context, a *console.App, name, kind string) ([]policy.NVSet, error) {
	d, err := configure.PresentDecoded(ctx, a)
	if err != nil {
		return nil, err
	}
	r := state.FindResource(d.Policy, name)
	if r == nil {
		return nil, exit.Errorf(exit.NoSuchObject, "there is no resource %s", name)
	}
	params := r.Params
	if r.Class == "systemd" { // 'crm ra info' lists the unit as a parameter
		params = append(slices.Clip(params), policy.NVSet{Pairs: []policy.Pair{{Name: "unit", Value: r.Type}}})
	}
	return map[string][]policy.NVSet{"params": params, "meta": r.Meta, "utilization": r.Utilization}[kind], nil
}

// settingOf is the value that a command such as "resource stop" has given a meta-attribute, or "".
func settingOf(ctx context.Context, a *console.App, v configure.NamedValue) string {
	if a.Draft != nil || !slices.Contains([]string{"target-role", "is-managed", "maintenance"}, v.Name) {
		return ""
	}
	st, err := a.API().StateAsAllowed(ctx)
	if err != nil {
		return "" // the command's own request reports it
	}
	set := st.ResourceSettings()[v.Object]
	value := map[string]string{"target-role": set.TargetRole, "is-managed": set.Managed, "maintenance": set.Maintenance}[v.Name]
	if value != "" && a.Interactive {
		a.Note("This is a setting, which takes precedence over the configuration: see 'crm status'.")
	}
	return value
}
