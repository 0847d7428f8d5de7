package configure

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer"
)

func newConfigureLoad(app *console.App) *cobra.Command {
	vars := map[string]string{}
	var comment string
	var opt importer.Options
	cmd := &cobra.Command{
		Use:   "load replace|update|push FILE…",
		Short: "Read configuration from files",
		Long: `Read configuration from files ("-": standard input; a folder: its .hcl files).
"update" replaces the objects of the same name where they stand, sets options one by
one, adds what is new, and removes nothing. The exception is a file that has the name
of a document, or is given one with --as: it replaces that whole document.
"replace", or "push", leaves nothing but the files; what 'crm configure save' wrote goes
back to its documents. The plan is shown, and asked about when it does something.

The files of a Pacemaker cluster are translated as by 'crm import'. With these,
"update" replaces objects of the same name, adds the others, and removes nothing.
"replace" keeps what a CIB cannot say: the cluster block, the addresses of the nodes,
and alerts other than scripts.`,
		Example:   "  crm configure load update web.hcl\n  crm configure show web | sed s/10s/30s/ | crm -y configure load update -\n  crm configure load replace cluster/ -y",
		Args:      console.Takes(2, -1, "replace, update or push, and files"),
		ValidArgs: []string{"replace", "update", "push"},
		RunE: func(cmd *cobra.Command, args []string) error {
			if comment == "" {
				comment = "load " + strings.Join(args, " ")
			}
			if args[0] == "xml" && len(args) > 2 { // crmsh has to be told the format
				args = args[1:]
			}
			app.Loads = true
			foreign, docs, err := readLoad(app, args[1:])
			if err != nil {
				return err
			}
			if len(foreign) > 0 {
				opt.Variables = vars
				return loadForeign(cmd.Context(), app, args[0], comment, foreign, opt)
			}
			return hintAtCopies(cmd.Context(), app, docs, EditConfig(cmd.Context(), app, comment, func(set config.Set) (config.Set, []string, error) {
				if args[0] == "update" {
					return loadUpdate(cmd.Context(), app, set, docs, vars)
				}
				return load(app, set, args[0], docs, vars)
			}))
		},
	}
	cmd.Flags().StringToStringVar(&vars, "var", nil, "values of variable blocks: NAME=VALUE")
	cmd.Flags().StringVar(&comment, "comment", "", "why, for the history")
	cmd.Flags().BoolVar(&opt.Native, "native", false, nativeHelp)
	takesName(app, cmd)
	return cmd
}

// load is putDocuments for a commit: it first refuses texts that would destroy something by accident.
func load(a *console.App, set config.Set, how string, docs []config.Document, vars map[string]string) (config.Set, []string, error) {
	if err := notEmpty(a, set, docs); err != nil {
		return set, nil, err
	}
	for _, d := range docs {
		if err := unmasked(set, d.Text); err != nil {
			return set, nil, err
		}
	}
	if how == "update" {
		if err := keepsOthers(a, set, docs); err != nil {
			return set, nil, err
		}
	}
	return putDocuments(a, set, how, docs, vars)
}

// putDocuments puts documents into a set. Saving adds a final line end, so a document
// that differs only by that stays as it is.
func putDocuments(a *console.App, set config.Set, how string, docs []config.Document, vars map[string]string) (config.Set, []string, error) {
	docs = slices.Clone(docs)
	for i, d := range docs {
		if old, ok := set.Document(d.Name); ok && console.WithEnd(string(old.Text)) == string(d.Text) {
			docs[i] = old
		}
	}
	switch how {
	case "replace", "push":
		set = config.NewSet(docs...)
	case "update":
		for _, d := range docs {
			set = set.With(d)
		}
	default:
		return set, nil, exit.Errorf(exit.Usage, "load how? say replace, update or push, not %q", how)
	}
	set, err := config.FixVariables(set, vars)
	return set, nil, err
}
