package configure

import (
	"bytes"
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer"
)

// readLoad reads the files of "configure load": those of a Pacemaker cluster, or
// else HCL documents.
func readLoad(a *console.App, paths []string) (foreign []importer.File, docs []config.Document, err error) {
	texts := map[string][]byte{} // a pipe can be read only once
	for _, name := range paths {
		if info, err := os.Stat(name); err == nil && info.IsDir() {
			continue
		}
		f, err := readImport(a, name)
		switch {
		case err != nil:
			return nil, nil, err
		case importer.Recognize(f.Text).Foreign():
			foreign = append(foreign, f)
		default:
			if texts[name], err = console.Bounded(bytes.NewReader(f.Text), f.Name); err != nil {
				return nil, nil, err
			}
		}
	}
	switch len(foreign) {
	case 0:
		docs, err = documentsIn(a, paths, texts)
	case len(paths):
	default:
		err = exit.Errorf(exit.Data, "%s needs translating, and other files do not: load them separately", foreign[0].Name)
	}
	return foreign, docs, err
}

// loadForeign translates files and loads the result. Like typed lines, new objects go into
// the document that no applied file replaces, unless --as names another.
func loadForeign(ctx context.Context, a *console.App, how, comment string, files []importer.File, opt importer.Options) error {
	document := cmp.Or(a.As, config.CommandDocument)
	if filepath.Base(document) != document {
		return exit.Errorf(exit.Usage, "--as names a document: a name without a folder")
	}
	d, err := PresentDecoded(ctx, a)
	if err != nil {
		return err
	}
	names := d.Names
	if opt.Existing = []string{}; how == "update" {
		opt.Existing = append(opt.Existing, slices.Concat(names.Resources, names.Fences, names.Templates, names.Tags)...)
	}
	r, err := translate(files, opt)
	if err != nil {
		return err
	}
	printRemarks(a, r.Remarks)
	if err := usable(r, files[0].Name); err != nil {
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
