package configure

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/service/drbd"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/mapkeys"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/policy"
)

// optionDefaults lists the cluster options that have a default: their names, the one
// that takes precedence first, and the value. A test compares it with the reference.
var optionDefaults = [][2]string{
	{"fencing-enabled stonith-enabled", "true"},
	{"fencing-action stonith-action", "reboot"},
	{"fencing-timeout stonith-timeout", "60s"},
	{"concurrent-fencing", "true"},
	{"priority-fencing-delay", "0s"},
	{"no-quorum-policy", "stop"},
	{"maintenance-mode", "false"},
	{"stop-all-resources", "false"},
	{"symmetric-cluster", "true"},
	{"start-failure-is-fatal", "true"},
	{"enable-startup-probes", "true"},
	{"stop-removed-resources stop-orphan-resources", "true"},
	{"cancel-removed-actions stop-orphan-actions", "true"},
	{"placement-strategy", "default"},
	{"node-health-strategy", "none"},
	{"node-health-base", "0"},
	{"node-health-green", "0"},
	{"node-health-yellow", "0"},
	{"node-health-red", "-INFINITY"},
	{"enable-acl", "false"},
}

func newConfigureGetProperty(app *console.App) *cobra.Command {
	var asBoolean bool
	cmd := &cobra.Command{
		Use:     "get_property NAME…",
		Aliases: []string{"get-property"},
		Short:   "Print the value of cluster options, or their default",
		Long: `Print the values of cluster options, one per line, or their defaults if they are not
set. Values that depend on a rule are ignored. maintenance-mode is also true after
'crm maintenance on', and a value set by an agent takes precedence over the configuration.
The exit code is 105 for an option without a value or default.`,
		Example: "  crm configure get_property no-quorum-policy\n  crm configure get_property --true stonith-enabled",
		Args:    console.Takes(1, -1, "a cluster option"),
		ValidArgsFunction: func(_ *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
			names := lists.FlatMap(optionDefaults, func(o [2]string) []string { return strings.Fields(o[0]) })
			return console.Matching(names, args, prefix), console.WordsOnly
		},
		RunE: func(cmd *cobra.Command, args []string) error { return showOptions(cmd.Context(), app, args, asBoolean) },
	}
	cmd.Flags().BoolVarP(&asBoolean, "true", "t", false, "normalize a boolean value to true or false")
	return cmd
}

func showOptions(ctx context.Context, a *console.App, names []string, asBoolean bool) error {
	c, err := Outline(ctx, a)
	if err != nil {
		return err
	}
	st, err := a.API().Status(ctx)
	if err != nil {
		return err
	}
	live := map[string]string{}
	if all, err := a.API().StateAsAllowed(ctx); err == nil && a.Draft == nil {
		live = all.Attributes
	}
	var values []NamedValue
	var text strings.Builder
	for _, name := range names {
		value := optionValue(c, name)
		if set, ok := live[name]; ok && agentsProperty(name) {
			value = set
		}
		switch {
		case value == "":
			return exit.Errorf(exit.NoSuchObject, "the option %s is not set, and has no default", name)
		case name == "maintenance-mode" && st.Options.Maintenance:
			value = "true"
		case asBoolean:
			value = strconv.FormatBool(policy.IsTrue(value))
		}
		values = append(values, NamedValue{Name: name, Value: &value})
		text.WriteString(plain.Part(value) + "\n")
	}
	return a.Show(values, text.String)
}

// agentsProperty is whether a name has the form of what agents keep among the cluster options,
// such as db_REPL_INFO. Names of options have only small letters and hyphens.
func agentsProperty(name string) bool {
	return strings.Trim(name, "abcdefghijklmnopqrstuvwxyz-") != "" && !drbd.IsFence(name)
}

// withAgentsProperties gives those of the options that agents keep their present values.
func withAgentsProperties(c *policy.Config, live map[string]string) {
	for _, name := range mapkeys.Sorted(live) {
		if !agentsProperty(name) {
			continue
		}
		found := false
		for _, set := range c.Options {
			for i, p := range set.Pairs {
				if p.Name == name {
					set.Pairs[i].Value, found = live[name], true
				}
			}
		}
		if !found {
			c.Options = append(c.Options, policy.NVSet{Pairs: []policy.Pair{{Name: name, Value: live[name]}}})
		}
	}
}

func optionValue(c *policy.Config, name string) string {
	for _, o := range optionDefaults {
		if names := strings.Fields(o[0]); slices.Contains(names, name) {
			return cmp.Or(state.Option(c, names[0]), state.Option(c, names[len(names)-1]), o[1])
		}
	}
	return state.Option(c, name)
}

// NamedValue is a parameter, attribute or option, as commands show and set it.
type NamedValue struct {
	Object string  `json:"object,omitempty"`
	Name   string  `json:"name"`
	Value  *string `json:"value"` // nil: not set
}
