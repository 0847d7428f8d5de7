package configure

import (
	"bytes"
	"context"
	"fmt"
	"path/filepath"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/migrate/hclindex"
)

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
			return set, exit.Errorf(exit.Data, "%s holds no object, and nothing was changed", source)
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
