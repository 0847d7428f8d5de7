package configure

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/holdfast-ha/holdfast/crm/config"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/clicodes"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/console"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/exit"
	"github.com/holdfast-ha/holdfast/crm/internal/cmd/submit"
	"github.com/holdfast-ha/holdfast/crm/internal/language/syntax"
	"github.com/holdfast-ha/holdfast/internal/program"
)

// hintAtCopies adds what to type to an error about names that are defined twice, where files
// came as new documents beside those in force: a copy with another name, such as
// cluster.good, was most likely meant to replace the original.
func hintAtCopies(ctx context.Context, a *console.App, docs []config.Document, err error) error {
	twice := slices.DeleteFunc(slices.Clone(exit.DiagnosticsOf(err)), func(d config.Diagnostic) bool { return d.Code != syntax.DuplicateName })
	if len(twice) == 0 {
		return err
	}
	base, silence := a.API().Config(ctx)
	if silence != nil {
		return err // nothing is in force here
	}
	set := base.Set()
	var hints []string
	for _, d := range docs {
		if _, known := set.Document(d.Name); known {
			continue
		}
		if old := clashing(set, d.Name, twice); old != "" {
			hints = append(hints, replaceText(cmp.Or(a.Origins[d.Name], d.Name), d.Name, old))
		}
	}
	if len(hints) > 0 && a.Output != console.JSON { // the hint comes last, or many errors would scroll it away
		a.PrintDiagnostics(exit.DiagnosticsOf(err))
		err = exit.Errorf(exit.Config, "the configuration is invalid: see above")
	}
	for _, hint := range hints {
		a.Note("%s", hint)
	}
	return err
}

// clashing is the document in force that defines what a new one defines, too. Either may
// be the one at which the error stands.
func clashing(inForce config.Set, fresh string, twice config.Diagnostics) string {
	for _, x := range twice {
		for _, d := range inForce.Documents {
			if x.File == d.Name && x.Object == fresh || x.File == fresh && x.Object == d.Name {
				return d.Name
			}
		}
	}
	return ""
}

// inputName is the document that standard input stands for unless --as names another one.
const inputName = "cluster.hcl"

// takesName gives a command that reads files the flag that names their document.
func takesName(a *console.App, cmd *cobra.Command) {
	cmd.Flags().StringVar(&a.As, "as", "", "store the input as the configuration document with this name, such as web.hcl")
}

// nameless is whether a document came from standard input and nobody said its name.
func nameless(a *console.App, name string) bool { return a.As == "" && a.Origins[name] == "-" }

// keepsOthers refuses a nameless text that would take another one's place. Standard input is
// called cluster.hcl only by default. A text that keeps at least half of that document's objects counts as a new version of it.
func keepsOthers(a *console.App, set config.Set, docs []config.Document) error {
	old, known := set.Document(inputName)
	i := slices.IndexFunc(docs, func(d config.Document) bool { return d.Name == inputName })
	if !known || i < 0 || !nameless(a, inputName) || a.Force {
		return nil
	}
	before, _ := objectsIn(old)
	after, readable := objectsIn(docs[i])
	lost := submit.Without(before, after)
	if !readable || 2*len(lost) <= len(before) {
		return nil
	}
	return exit.Refuse(exit.Usage, clicodes.NamelessInput, "standard input has no name, so it would replace %s and remove %s: use --as NEW.hcl for a new document, or --as %s to confirm",
		old.Name, strings.Join(lost, ", "), old.Name)
}

// objectsIn are the named objects of a document. A text that cannot be read is reported by
// the later validation.
func objectsIn(d config.Document) (names []string, readable bool) {
	none, _ := config.Decode(config.NewSet(), config.Options{NoLints: true})
	alone, found := config.Decode(config.NewSet(d), config.Options{NoLints: true})
	for _, c := range config.Diff(none, alone) {
		if c.Kind != c.ID && c.ID != "" { // "options" is no name
			names = append(names, strings.TrimSpace(c.Kind+" "+c.ID))
		}
	}
	return names, len(names) > 0 || !found.HasErrors()
}

// shellWord is a word as a person can paste it into a shell.
func shellWord(word string) string { return program.Line([]string{word}) }

// pathWord is the path of a file as an argument, which may look like a flag.
func pathWord(path string) string {
	if strings.HasPrefix(path, "-") && path != "-" {
		path = "./" + path
	}
	return shellWord(path)
}

// replaceText says how a file takes the place of a document with another name.
func replaceText(path, fresh, old string) string {
	return fmt.Sprintf("A file replaces the document of the same name, so %s would be added alongside %s.\nTo add new resources, give them unique names. To change only the objects in the file:\n  crm configure load update %s\nTo replace %s, which removes all other objects in that document:\n  crm apply --as %s %s",
		fresh, old, pathWord(path), old, pathWord(old), pathWord(path))
}
