package configure

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/hclindex"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer"
)

func newConfigureLoad(app *console.App) *cobra.Command {
	vars := map[string]string{}
	var comment string
	var opt importer.Options
	cmd := &cobra.Command{
		Use:   "load replace|update|push FILE…",
		Short: "Read configuration from files",
		Long: `Read configuration from files ("-": standard input; a directory: its .hcl files).
"update" replaces objects of the same name in place, sets options individually, adds
new objects, and removes nothing. The exception is a file that has the name of a
document, or is given one with --as: it replaces that whole document.
"replace", or "push", replaces the entire configuration; a file from 'crm configure save' is
split into its original documents. The plan is shown, and needs confirmation if it has actions.

The files of a Pacemaker cluster are translated as by 'crm import'. With these,
"update" replaces objects of the same name, adds the others, and removes nothing.
"replace" keeps what a CIB cannot express: the cluster block, the addresses of the nodes,
and alerts other than scripts.`,
		Example:   "  crm configure load update web.hcl\n  crm configure show web | sed s/10s/30s/ | crm -y configure load update -\n  crm configure load replace cluster/ -y",
		Args:      console.Takes(2, -1, "a method (replace, update or push) and one or more files"),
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
			if len(foreign.files) > 0 {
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
	cmd.Flags().StringToStringVar(&vars, "var", nil, "set a configuration variable: NAME=VALUE")
	cmd.Flags().StringVar(&comment, "comment", "", "a comment to record in the history")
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
		return set, nil, exit.Errorf(exit.Usage, "the load method must be replace, update or push, not %q", how)
	}
	set, err := config.FixVariables(set, vars)
	return set, nil, err
}

// loadUpdate is "load update" for HCL. Only a file with the name of a document, or --as, replaces
// a whole document. Any other text may be a part of what 'configure show' printed, or an older
// copy, so it changes the objects that it has and removes nothing.
func loadUpdate(ctx context.Context, a *console.App, set config.Set, docs []config.Document, vars map[string]string) (config.Set, []string, error) {
	present, err := decode(ctx, a, set)
	if err != nil {
		return set, nil, err
	}
	var named, others []config.Document
	for _, d := range docs {
		if _, known := set.Document(d.Name); a.As == d.Name || known && isFile(a, d.Name) {
			named = append(named, d)
		} else {
			others = append(others, d)
		}
	}
	if set, _, err = load(a, set, "update", named, nil); err != nil {
		return set, nil, err
	}
	base := set // two new files that define one name are an error, and no update of each other
	for _, d := range others {
		if set, err = updateWith(a, set, base, present, d); err != nil {
			return set, nil, err
		}
	}
	set, err = config.FixVariables(set, vars)
	return set, nil, err
}

// isFile is whether a document has its name from its file, and not from a heading or by default.
func isFile(a *console.App, name string) bool { return filepath.Base(a.Origins[name]) == name }

// updateWith loads one text that was not named as the replacement of a document.
func updateWith(a *console.App, set, base config.Set, present *config.Decoded, d config.Document) (config.Set, error) {
	if err := unmasked(base, d.Text); err != nil {
		return set, err
	}
	old, known := base.Document(d.Name)
	source, home := a.Origins[d.Name], config.CommandDocument
	if source == "-" {
		source = "standard input"
	}
	f, err := hclindex.ReadFragment(d.Text)
	if err != nil {
		if _, readable := objectsIn(d); !readable {
			return set.With(d), nil // the validation refuses it, and shows the line
		}
		if nameless(a, d.Name) && d.Name == inputName && (known || len(bytes.TrimSpace(d.Text)) == 0) {
			return set, exit.Errorf(exit.Data, "%s contains no objects; nothing was changed", source)
		}
		if known {
			return set, nil
		}
		set, _, err = load(a, set, "update", []config.Document{d}, nil)
		return set, err
	}
	objects, arguments := f.Shares(base.Without(d.Name))
	if !objects && (known && f.Covers(old, present) || !known && (!arguments || isFile(a, d.Name))) {
		set, _, err = putDocuments(a, set, "update", []config.Document{d}, nil) // as a whole it removes nothing either
		return set, err
	}
	if !isFile(a, d.Name) && (d.Name != inputName || !nameless(a, d.Name)) { // a heading names it
		home = d.Name
	}
	if set, err = f.Update(set, present, home); err != nil {
		return set, fmt.Errorf("%s: %w", source, err)
	}
	return set, nil
}

// readLoad reads the files of "configure load": those of a Pacemaker cluster, or
// else HCL documents.
func readLoad(a *console.App, paths []string) (foreign *sources, docs []config.Document, err error) {
	foreign = &sources{}
	texts := map[string][]byte{} // a pipe can be read only once
	for _, name := range paths {
		if info, err := os.Stat(name); err == nil && info.IsDir() {
			continue
		}
		f, err := foreign.read(a, name)
		switch {
		case err != nil:
			return nil, nil, err
		case importer.Recognize(f.Text).Foreign():
			foreign.files = append(foreign.files, f)
		default:
			if texts[name], err = console.Bounded(bytes.NewReader(f.Text), f.Name); err != nil {
				return nil, nil, err
			}
		}
	}
	switch len(foreign.files) {
	case 0:
		docs, err = documentsIn(a, paths, texts)
	case len(paths):
	default:
		err = exit.Errorf(exit.Data, "%s must be translated to HCL, but other files are HCL already: load them separately", foreign.files[0].Name)
	}
	return foreign, docs, err
}

// loadForeign translates files and loads the result. Like typed lines, new objects go into
// the document that no applied file replaces, unless --as names another.
func loadForeign(ctx context.Context, a *console.App, how, comment string, in *sources, opt importer.Options) error {
	document := cmp.Or(a.As, config.CommandDocument)
	if filepath.Base(document) != document {
		return exit.Errorf(exit.Usage, "--as takes a document name without a directory")
	}
	d, err := PresentDecoded(ctx, a)
	if err != nil {
		return err
	}
	names := d.Names
	if opt.Existing = []string{}; how == "update" {
		opt.Existing = append(opt.Existing, slices.Concat(names.Resources, names.Fences, names.Templates, names.Tags)...)
	}
	r, err := in.translate(opt)
	if err != nil {
		return err
	}
	printRemarks(a, r.Remarks)
	if err := usable(r, in.files[0].Name); err != nil {
		printRemarks(a, r.Findings)
		return err
	}
	return EditConfig(ctx, a, comment, func(set config.Set) (config.Set, []string, error) {
		if err := unmasked(set, r.Text); err != nil {
			return set, nil, err
		}
		if how == "update" {
			set, err := importer.Merge(set, document, r, names.Nodes)
			return set, nil, err
		}
		replaced, err := importer.Replace(set, d, document, r)
		if err != nil {
			return set, nil, err
		}
		return load(a, set, how, replaced.Documents, nil)
	})
}
