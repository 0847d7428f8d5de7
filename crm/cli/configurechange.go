package cli

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/api"
	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/hclindex"
	"github.com/holdfast-ha/holdfast/internal/secretive"
)

func newConfigureSet(app *App) *cobra.Command {
	return &cobra.Command{
		Use:   "set NAME.PATH VALUE",
		Short: "Set one argument of an object",
		Long: `Set one argument of an object. PATH is a parameter or argument ("ip", "score"), or
leads into a block: "meta.priority", "op.monitor.timeout", "op.monitor.10s.timeout",
"attributes.rack". A cluster option is "options.NAME", a default
"defaults.resource.NAME" or "defaults.op.NAME".`,
		Example:           "  crm configure set ip.ip 10.0.0.9\n  crm configure set web.meta.priority 10\n  crm configure set options.no-quorum-policy stop",
		Args:              takes(2, 2, "NAME.PATH and a value"),
		ValidArgsFunction: completeSet(app),
		RunE: func(cmd *cobra.Command, args []string) error {
			return editConfig(cmd.Context(), app, secretive.Command(append([]string{"set"}, args...)), func(set config.Set) (config.Set, []string, error) {
				out, err := setValue(set, args[0], args[1])
				return out, nil, err
			}, attributesAt(args[0])...)
		},
	}
}

func newConfigureUnset(app *App) *cobra.Command {
	return &cobra.Command{
		Use:               "unset NAME.PATH",
		Short:             "Remove one argument of an object",
		Long:              "Remove one argument of an object. The paths are those of 'crm configure set'.",
		Example:           "  crm configure unset web.meta.priority\n  crm configure unset options.no-quorum-policy",
		Args:              takes(1, 1, "NAME.PATH"),
		ValidArgsFunction: completeSet(app),
		RunE: func(cmd *cobra.Command, args []string) error {
			return editConfig(cmd.Context(), app, "unset "+args[0], func(set config.Set) (config.Set, []string, error) {
				out, err := unsetValue(set, args[0])
				return out, nil, err
			}, attributesAt(args[0])...)
		},
	}
}

func completeSet(a *App) completer {
	return func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, wordsOnly
		}
		n := a.names(cmd)
		var words []string
		for _, name := range append(append([]string{"options", "defaults.resource", "defaults.op"}, n.Resources...), n.Constraints...) {
			words = append(words, name+".")
		}
		return matching(words, nil, prefix), wordsOnly | cobra.ShellCompDirectiveNoSpace
	}
}

// objectPath divides "web.meta.priority" into object and path.
// A name may have dots: the longest one that an object has counts.
func objectPath(set config.Set, text string) (object, path string, err error) {
	object, path, ok := strings.Cut(text, ".")
	for i := strings.LastIndexByte(text, '.'); i > len(object); i = strings.LastIndexByte(text[:i], '.') {
		if slices.ContainsFunc(set.Documents, func(d config.Document) bool { return bytes.Contains(d.Text, []byte(text[:i])) }) {
			if _, _, err := config.Source(set, text[:i]); err == nil {
				object, path = text[:i], text[i+1:]
			}
		}
	}
	if !ok || object == "" || path == "" {
		return "", "", exitf(ExitUsage, "%q is no NAME.PATH such as web.meta.priority", text)
	}
	if op, _, deep := strings.Cut(path, "."); deep && object != "options" && slices.Contains(traceable, op) {
		path = "op." + path // crmsh writes web.monitor.timeout
	}
	return object, path, nil
}

func setValue(set config.Set, where, value string) (config.Set, error) {
	object, path, err := objectPath(set, where)
	if err != nil {
		return set, err
	}
	switch object {
	case "options":
		return config.SetOption(set, path, value)
	case "defaults":
		of, name, err := objectPath(config.Set{}, path)
		if err != nil {
			return set, err
		}
		return config.SetDefault(set, of, name, value)
	}
	if isList(value) {
		return config.SetExpression(set, object, path, value)
	}
	return config.SetArgument(set, object, path, value)
}

func isList(value string) bool {
	return strings.HasPrefix(value, "[") && strings.HasSuffix(value, "]")
}

func unsetValue(set config.Set, where string) (config.Set, error) {
	object, path, err := objectPath(set, where)
	if err != nil {
		return set, err
	}
	switch object {
	case "options":
		return config.DeleteOption(set, path)
	case "defaults":
		of, name, err := objectPath(config.Set{}, path)
		if err != nil {
			return set, err
		}
		return config.DeleteDefault(set, of, name)
	}
	return config.DeleteArgument(set, object, path)
}

func newConfigureDelete(app *App) *cobra.Command {
	return &cobra.Command{
		Use:   "delete NAME…",
		Short: "Delete objects and what can not be without them",
		Long: `Delete objects and what can not be without them: constraints about them, their
places in groups, lists and tags. Members of a group and the group can be named together, in
any order. What runs is stopped, after what stands on it: that is shown and asked about.
To keep the members of a group, use 'crm configure ungroup'. A clone that is made within
its resource leaves that resource. Of a node that is a member, only the block is deleted:
its fencing and its constraints stay.`,
		Example:           "  crm configure delete web\n  crm configure delete c1 o1 -y",
		Args:              takes(1, -1, "an object"),
		ValidArgsFunction: app.completeObjects,
		RunE: func(cmd *cobra.Command, args []string) error {
			return editConfig(cmd.Context(), app, "delete "+strings.Join(args, " "), func(set config.Set) (config.Set, []string, error) {
				return deleteObjects(cmd.Context(), app, set, args)
			})
		},
	}
}

// deleteObjects deletes objects. A member of the cluster stays one without its block,
// so references to it stay too: taken out of a device's targets, it could not be fenced.
func deleteObjects(ctx context.Context, a *App, set config.Set, names []string) (config.Set, []string, error) {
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
		notes = append(notes, fmt.Sprintf("%s is still a member, with its fencing and constraints; to remove it for good: crm cluster remove %[1]s", name))
	}
	set, more, err := config.DeleteObjects(set, others)
	return set, append(notes, more...), err
}
