package script

import (
	"errors"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
)

// An open variable is one whose value is given only after the import. It is read as a
// placeholder, which the script may copy and join with other text. Anything that would
// depend on the real value is as unknown as it is without the placeholder.

const placeholderMark = "holdfast_open_variable_"

// Placeholder is the value to give to [Read] for an open variable.
func Placeholder(name string) string { return placeholderMark + name + "_" + placeholderMark }

// Placeholders matches a placeholder, with the variable's name as its group.
var Placeholders = model.Pattern(placeholderMark + `(\w+?)_` + placeholderMark)

// Missing is the name of the variable that an error of [Read] asks for, or "".
func Missing(err error) string {
	name, _ := errors.AsType[unknownVariable](err)
	return string(name)
}

// openIn fails if a text has the value of an open variable in it.
func openIn(text string) error {
	if !strings.Contains(text, placeholderMark) {
		return nil
	}
	if m := Placeholders().FindStringSubmatch(text); m != nil {
		return unknownVariable(m[1])
	}
	return nil
}

// closed fails if the value of a variable, which is about to be looked into, is open.
func (w *walker) closed(name string) error {
	value := w.variables[name]
	return openIn(value.Str + " " + strings.Join(value.List, " "))
}

// copies reports whether an expansion gives the value as it is: $X, ${X} or ${X:?MESSAGE}.
func copies(p *syntax.ParamExp) bool {
	required := p.Exp != nil && (p.Exp.Op == syntax.ErrorUnset || p.Exp.Op == syntax.ErrorUnsetOrNull)
	return !p.Excl && !p.Length && !p.Width && p.Index == nil && p.Slice == nil && p.Repl == nil && (p.Exp == nil || required)
}

// openOutsideValues fails if an open variable is in a word, and not in the value of NAME=VALUE. What the
// command does would depend on it.
func openOutsideValues(words []string) error {
	for _, word := range words {
		name, _, _ := strings.Cut(word, "=")
		if err := openIn(name); err != nil {
			return err
		}
	}
	return nil
}
