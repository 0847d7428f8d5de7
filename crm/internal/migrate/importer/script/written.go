package script

import (
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
)

// writtenText is crmsh text that a script writes to a file, with "cat > FILE <<END".
type writtenText struct {
	file string
	Command
}

var (
	crmshText = model.Pattern(`(?m)^\s*primitive\s+\S+\s+\S`)

	// writesCrmsh matches a script that has such a here-document.
	writesCrmsh = model.Pattern(`(?m)^[^#\n]*\b(cat|tee) [^\n]*<<(?s:.*)^\s*primitive\s+\S+\s+\S`)
)

// WritesCrmsh reports whether a script writes crmsh text to a file.
func WritesCrmsh(text string) bool {
	return strings.Contains(text, "<<") && writesCrmsh().MatchString(text)
}

// remember notes a command that writes crmsh text to a file, and reports whether it is one.
func (w *walker) remember(c Command, redirects []*syntax.Redirect) bool {
	file := ""
	if slices.Contains(c.Words, "tee") {
		file = c.Words[len(c.Words)-1]
	} else if c.Words[0] == "cat" {
		file = w.target(redirects, syntax.RdrOut, syntax.AppOut)
	}
	if file == "" || !crmshText().MatchString(hereDocument(redirects)) {
		return false
	}
	c.Words = []string{"crm", "configure"}
	w.written = append(w.written, writtenText{file, c})
	return true
}

// target is the file of a redirection, "?" if the script alone does not tell, or "".
func (w *walker) target(redirects []*syntax.Redirect, kinds ...syntax.RedirOperator) string {
	for _, r := range redirects {
		if slices.Contains(kinds, r.Op) && r.N == nil {
			words, _ := w.fields([]*syntax.Word{r.Word})
			return append(words, "")[0]
		}
	}
	return ""
}

// hereDocument is the text of a here-document without what would be expanded in it.
func hereDocument(redirects []*syntax.Redirect) (text string) {
	for _, r := range redirects {
		if r.Hdoc == nil {
			continue
		}
		for _, part := range r.Hdoc.Parts {
			if literal, ok := part.(*syntax.Lit); ok {
				text += literal.Value
			} else {
				text += "?"
			}
		}
	}
	return text
}

// loaded returns the written texts that a command gives to crm, in place of that command.
func (w *walker) loaded(c Command, redirects []*syntax.Redirect) (texts []Command) {
	files := append(slices.Clone(c.Words), w.target(redirects, syntax.RdrIn))
	w.written = slices.DeleteFunc(w.written, func(t writtenText) bool {
		named := slices.Contains(c.Words, "crm") && slices.Contains(files, t.file)
		if named {
			texts = append(texts, t.Command)
		}
		return named
	})
	return texts
}

// unloaded imports the written texts of a script that configures nothing else.
func (w *walker) unloaded() error {
	alone := w.changes == 0
	for _, t := range w.written {
		w.cluster.At.Line = t.InputLine - 1
		at := w.cluster.At
		if !alone {
			w.cluster.Remark("", "the script writes this text to "+t.file+" and does not load it, so it is left out", "")
			continue
		}
		w.cluster.Remark("", "the script only writes this text to "+t.file+"; it is imported as if it were loaded", "")
		if err := w.run(t.Command); err != nil {
			return model.ErrorAt(at, err)
		}
	}
	return nil
}
