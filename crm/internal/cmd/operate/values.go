package operate

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/configure"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/language/static"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/internal/lists"
	"github.com/holdfast-ha/holdfast/internal/plain"
	"github.com/holdfast-ha/holdfast/internal/secretive"
	"github.com/holdfast-ha/holdfast/policy"
)

// valueCommand completes a command of the form "OBJECT show|set|delete NAME [VALUE]".
// change gets a nil value for "delete".
func valueCommand(a *console.App, cmd *cobra.Command, get func(context.Context, configure.NamedValue) (*string, error), change func(context.Context, configure.NamedValue) error) *cobra.Command {
	cmd.Use += " show|set|delete NAME [VALUE]"
	cmd.DisableFlagParsing = true // a value may begin with a dash
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		var literal []string
		if i := slices.Index(args, "--"); i >= 0 && i+1 < len(args) {
			args, literal = args[:i], args[i+1:]
		}
		words, help, err := console.TakeGlobalFlags(cmd, args)
		words = append(words, literal...)
		switch {
		case err != nil:
			return err
		case help:
			return cmd.Help()
		case len(words) == 4 && words[1] == "set":
			return change(cmd.Context(), configure.NamedValue{Object: words[0], Name: words[2], Value: &words[3]})
		case len(words) == 3 && words[1] == "delete":
			return change(cmd.Context(), configure.NamedValue{Object: words[0], Name: words[2]})
		case len(words) != 3 || words[1] != "show":
			return console.WrongWords(cmd)
		}
		v := configure.NamedValue{Object: words[0], Name: words[2]}
		if v.Value, err = get(cmd.Context(), v); err != nil {
			return err
		}
		if v.Value == nil {
			return exit.Errorf(exit.NoSuchObject, "%s is not set for %s", v.Name, v.Object)
		}
		return a.Show(v, func() string { return plain.Part(*v.Value) + "\n" })
	}
	return cmd
}

// completeVerb offers an object, then show, set and delete, then the words of third.
func completeVerb(first console.Completer, third func(cmd *cobra.Command, object string) []string) console.Completer {
	return func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		switch len(args) {
		case 0:
			return first(cmd, nil, prefix)
		case 1:
			return console.Matching([]string{"show", "set", "delete"}, nil, prefix), console.WordsOnly
		case 2:
			ctx, cancel := context.WithTimeout(console.ContextOf(cmd), console.CompletionLimit)
			defer cancel()
			cmd.SetContext(ctx)
			return console.Matching(third(cmd, args[0]), nil, prefix), console.WordsOnly
		}
		return nil, console.WordsOnly
	}
}

func pairNames(sets []policy.NVSet) []string {
	return lists.Map(static.Written(sets), func(p policy.Pair) string { return p.Name })
}

// editValue sets or removes a value in one kind of set of an object. If the object
// has no block and blank is one, that is added first.
func editValue(ctx context.Context, a *console.App, kind string, v configure.NamedValue, blank string) error {
	return configure.Redo(ctx, a, func() error { return editValueOnce(ctx, a, kind, v, blank) })
}

func editValueOnce(ctx context.Context, a *console.App, kind string, v configure.NamedValue, blank string) error {
	where := kind + "." + v.Name
	comment := "unset " + v.Object + "." + where
	if v.Value != nil {
		comment = secretive.Command([]string{"set", v.Object + "." + where, *v.Value})
	}
	return configure.EditConfig(ctx, a, comment, func(set config.Set) (_ config.Set, _ []string, err error) {
		if _, _, missing := config.Source(set, v.Object); missing != nil && blank != "" {
			if v.Value == nil {
				return set, nil, nil
			}
			if set, err = config.AddBlock(set, "", blank); err != nil {
				return set, nil, err
			}
		}
		if kind == "attributes" && (v.Name == "standby" || v.Name == "maintenance") { // a node block may also have these as arguments
			if set, err = config.DeleteArgument(set, v.Object, v.Name); err != nil {
				return set, nil, err
			}
		}
		if v.Value == nil {
			set, err = config.DeleteArgument(set, v.Object, where)
		} else {
			set, err = config.SetArgument(set, v.Object, where, *v.Value)
		}
		return set, nil, err
	}, configure.AttributesAt(v.Object+"."+where)...)
}

// dropOverride removes a value that an agent or crm_attribute has set, if it hides
// the one that was just written into the configuration.
func dropOverride(ctx context.Context, a *console.App, which api.Attribute, want *string) error {
	exact := a.NewClient() // the usual one makes values fit for a terminal
	defer exact.Close()
	before, err := exact.Attribute(ctx, which)
	if err != nil || before.Value == nil || want != nil && *before.Value == *want {
		return err
	}
	if _, err = a.API().SetAttribute(ctx, which); err != nil {
		return err
	}
	after, err := exact.Attribute(ctx, which) // HCL normalises Unicode, so a value may differ without an override
	if err == nil && (after.Value == nil || *after.Value != *before.Value) {
		a.Note("The value of %s that was set outside the configuration is removed.", which.Name)
	}
	return err
}

func attributeValue(ctx context.Context, a *console.App, which api.Attribute) (*string, error) {
	got, err := a.API().Attribute(ctx, which)
	if err != nil {
		return nil, err
	}
	return got.Value, nil
}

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
		if static.Lookup(sets.own, v.Name).Given {
			return new(static.Lookup(sets.withTemplate, v.Name).Text), nil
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
"show" also reports values that were set by 'stop', 'unmanage' and 'maintenance'.`,
		Example: fmt.Sprintf("  crm resource %s web set %s\n  crm resource %[1]s web show %[3]s", word, about.example, strings.Fields(about.example)[0]),
		ValidArgsFunction: completeVerb(app.CompleteResources, func(cmd *cobra.Command, name string) []string {
			sets, _ := resourceSets(cmd.Context(), app, name, about.kind)
			return pairNames(sets.own)
		}),
	}, get, change)
}

// valueSets are a resource's sets of one kind. A set of the template wins if it has a higher score.
type valueSets struct{ own, withTemplate []policy.NVSet }

func resourceSets(ctx context.Context, a *console.App, name, kind string) (valueSets, error) {
	read := configure.Outline
	if kind == "params" {
		read = configure.PresentPolicy
	}
	c, err := read(ctx, a)
	if err != nil {
		return valueSets{}, err
	}
	r := state.FindResource(c, name)
	if r == nil {
		return valueSets{}, exit.Errorf(exit.NoSuchObject, "there is no resource %s", name)
	}
	return valueSets{setsOfKind(r, kind), setsOfKind(static.Expanded(r, c), kind)}, nil
}

func setsOfKind(r *policy.Resource, kind string) []policy.NVSet {
	params := r.Params
	if r.Class == "systemd" { // 'crm ra info' lists the unit as a parameter
		params = append(slices.Clip(params), policy.NVSet{Pairs: []policy.Pair{{Name: "unit", Value: r.Type}}})
	}
	return map[string][]policy.NVSet{"params": params, "meta": r.Meta, "utilization": r.Utilization}[kind]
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
		a.Note("This value is an operator setting, which takes precedence over the configuration: see 'crm status'.")
	}
	return value
}
