package configure

import (
	"bytes"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/clicodes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/hclindex"
	"github.com/holdfast-ha/holdfast/internal/secretive"
	"github.com/holdfast-ha/holdfast/policy"
)

func newConfigureSet(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:   "set NAME.PATH VALUE",
		Short: "Set one argument of an object",
		Long: `Set one argument of an object. PATH is the name of a parameter or argument ("ip", "score"),
or a dotted path into a nested block: "meta.priority", "op.monitor.timeout",
"op.monitor.10s.timeout", "attributes.rack". For a cluster option, use "options.NAME".
For a default, use "defaults.resource.NAME" or "defaults.op.NAME".`,
		Example:           "  crm configure set ip.ip 10.0.0.9\n  crm configure set web.meta.priority 10\n  crm configure set options.no-quorum-policy stop",
		Args:              console.Takes(2, 2, "NAME.PATH and a value"),
		ValidArgsFunction: completeSet(app),
		RunE: func(cmd *cobra.Command, args []string) error {
			return EditConfig(cmd.Context(), app, secretive.Command(append([]string{"set"}, args...)), func(set config.Set) (config.Set, []string, error) {
				out, err := setValue(set, args[0], args[1])
				return out, nil, err
			}, AttributesAt(args[0])...)
		},
	}
}

func newConfigureUnset(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:               "unset NAME.PATH",
		Short:             "Remove one argument of an object",
		Long:              "Remove one argument of an object. PATH has the same format as in 'crm configure set'.",
		Example:           "  crm configure unset web.meta.priority\n  crm configure unset options.no-quorum-policy",
		Args:              console.Takes(1, 1, "NAME.PATH"),
		ValidArgsFunction: completeSet(app),
		RunE: func(cmd *cobra.Command, args []string) error {
			return EditConfig(cmd.Context(), app, "unset "+args[0], func(set config.Set) (config.Set, []string, error) {
				out, err := UnsetValue(set, args[0])
				return out, nil, err
			}, AttributesAt(args[0])...)
		},
	}
}

func completeSet(a *console.App) console.Completer {
	return func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, console.WordsOnly
		}
		n := a.Names(cmd)
		var words []string
		for _, name := range append(append([]string{"options", "defaults.resource", "defaults.op"}, n.Resources...), n.Constraints...) {
			words = append(words, name+".")
		}
		return console.Matching(words, nil, prefix), console.WordsOnly | cobra.ShellCompDirectiveNoSpace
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
		return "", "", exit.Errorf(exit.Usage, "%q is not a NAME.PATH such as web.meta.priority", text)
	}
	if op, _, deep := strings.Cut(path, "."); deep && object != "options" && slices.Contains(Operations, op) {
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

// UnsetValue removes the argument at NAME.PATH.
func UnsetValue(set config.Set, where string) (config.Set, error) {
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

// Operations are those of an agent that a command line can name.
var Operations = []string{"monitor", "probe", "start", "stop", "promote", "demote", "migrate_to", "migrate_from", "notify", "reload"}

func newConfigureRename(app *console.App) *cobra.Command {
	return &cobra.Command{
		Use:   "rename OLD NEW",
		Short: "Rename an object and update the references to it",
		Long: `Rename a resource, fence device, constraint, template, tag or alert, and update the
references to it. The cluster treats a renamed resource as a new one, so it must be
stopped first. It stays stopped until 'crm resource start'; its failures, bans and
preferences are cleared.`,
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
					return exit.Refuse(exit.Unsafe, clicodes.RenameRunning, "%s is running: stop it first; to rename it without a stop, change the name in the configuration file and apply the file", old)
				}
				return exit.Refuse(exit.Unsafe, clicodes.RenameRunning, "%s is running, and could run twice under two names; stop it first: crm resource stop %[1]s", old)
			}
			return EditConfig(cmd.Context(), app, "rename "+old+" "+name, func(set config.Set) (config.Set, []string, error) {
				if _, _, err := config.Source(set, name); err == nil {
					return set, nil, exit.Errorf(exit.Exists, "%q already exists", name)
				}
				set, err := hclindex.Rename(set, old, name)
				if err != nil || r == nil {
					return set, nil, err
				}
				set, err = config.SetMeta(set, name, "target-role", "Stopped")
				return set, []string{name + " stays stopped until you run: crm resource start " + name}, err
			})
		},
	}
}
