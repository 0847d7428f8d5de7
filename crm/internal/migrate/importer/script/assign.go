package script

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
)

// Invariant: a variable has the value that the shell would give it, or is unknown. Every change goes
// through set or forget.

// history is what is known of a variable beside its value.
type history struct {
	reason error // why it is unknown, where an assignment says so
	given  bool  // its value is the one from outside
	spent  bool  // that value has been used
	again  bool  // the script has changed it since, and one value from outside cannot stand for both

	integer bool // declare -i
	special bool // declare -n, -l or -u, which are not followed
}

func (w *walker) historyOf(name string) *history {
	if w.histories[name] == nil {
		w.histories[name] = &history{}
	}
	return w.histories[name]
}

func (w *walker) set(name string, value expand.Variable) {
	if w.conditional > 0 {
		w.assigned = append(w.assigned, name)
	}
	h := w.historyOf(name)
	w.variables[name], h.reason, h.given = value, nil, false
}

// forget makes a variable unknown. reason may be nil.
func (w *walker) forget(name string, reason error) {
	h := w.historyOf(name)
	w.variables.forget(name)
	h.reason, h.given, h.again = reason, false, h.spent
	if w.looped != nil {
		w.looped[name] = true
	}
}

var nameInText = model.Pattern(`[A-Za-z_]\w*`)

// forgetNamed makes every variable unknown that is named in the plain text of a word.
func (w *walker) forgetNamed(word *syntax.Word, reason error) {
	syntax.Walk(word, func(n syntax.Node) bool {
		if text, ok := n.(*syntax.Lit); ok {
			for _, name := range nameInText().FindAllString(text.Value, -1) {
				w.forget(name, reason)
			}
		}
		return true
	})
}

// forgetAssigned makes every variable unknown that a piece of syntax assigns to.
func (w *walker) forgetAssigned(node syntax.Node, reason error) {
	syntax.Walk(node, func(n syntax.Node) bool {
		switch n := n.(type) {
		case *syntax.Assign:
			if n.Name != nil {
				w.forget(n.Name.Value, reason)
			}
		case *syntax.LetClause:
			for _, e := range n.Exprs {
				if quoted, ok := e.(*syntax.Word); ok {
					w.forgetNamed(quoted, reason)
				}
			}
		}
		if target := assignedBy(n); target != nil {
			w.forgetNamed(target, reason)
		}
		return true
	})
}

// declare follows declare, local, export and their like.
func (w *walker) declare(c *syntax.DeclClause) {
	flags := flagsOf(c)
	for _, a := range c.Args {
		if a.Name == nil {
			w.declareWord(a.Value)
			continue
		}
		h := w.historyOf(a.Name.Value)
		h.integer = h.integer || strings.Contains(flags, "i")
		h.special = h.special || strings.ContainsAny(flags, "nlu") && c.Variant.Value != "export"
		if h.special && strings.Contains(flags, "n") && a.Value != nil { // the other name changes with this one
			target, _ := w.expand(a.Value, expand.Literal)
			w.forget(target, nil)
		}
		if a.Naked && c.Variant.Value == "local" {
			w.set(a.Name.Value, text(""))
		}
		w.assign(a)
	}
}

// declareWord follows an assignment that is one only after its expansion, as in export "$name=$value".
func (w *walker) declareWord(word *syntax.Word) {
	expanded, err := w.expand(word, expand.Literal)
	if name, value, assigns := strings.Cut(expanded, "="); assigns {
		w.set(name, text(value))
	} else if err != nil {
		w.cluster.Remark("", "cannot determine which variables this command sets, so all variables keep their earlier values", "")
	}
}

func flagsOf(c *syntax.DeclClause) (flags string) {
	for _, a := range c.Args {
		if a.Name == nil && a.Value != nil && strings.HasPrefix(a.Value.Lit(), "-") {
			flags += a.Value.Lit()
		}
	}
	return flags
}

func (w *walker) assign(list ...*syntax.Assign) {
	for _, a := range list {
		if a.Name == nil || a.Naked {
			continue
		}
		name := a.Name.Value
		if value, err := w.value(a); err != nil || a.Index != nil || w.historyOf(name).special {
			w.forget(name, err)
		} else {
			w.set(name, value)
		}
	}
}

// value is what a variable has after an assignment.
func (w *walker) value(a *syntax.Assign) (value expand.Variable, err error) {
	name := a.Name.Value
	var old expand.Variable
	if a.Append && w.variables.has(name) {
		if err := w.use(name, false); err != nil {
			return value, err
		}
		old = w.variables[name]
	}
	if a.Array != nil {
		list, err := w.elements(a.Array)
		return expand.Variable{Set: true, Kind: expand.Indexed, List: slices.Concat(old.List, list)}, err
	}
	added, err := w.expand(a.Value, expand.Literal)
	if err != nil || !w.historyOf(name).integer {
		return text(old.Str + added), err
	}
	e, err := parseArithmetic(old.Str + "+(" + added + ")")
	if err != nil {
		return value, err
	}
	n, err := w.calculate(e)
	return text(strconv.Itoa(n)), err
}

func (w *walker) elements(array *syntax.ArrayExpr) ([]string, error) {
	var words []*syntax.Word
	for _, e := range array.Elems {
		if e.Index != nil || e.Value == nil {
			return nil, errors.ErrUnsupported
		}
		words = append(words, e.Value)
	}
	return w.fields(words)
}

// setsVariables follows the built-in commands that change variables, and reports whether c is one.
func (w *walker) setsVariables(c Command) bool {
	args := c.Words[1:]
	switch name := c.Words[0]; {
	case slices.Contains([]string{"read", "unset", "mapfile", "readarray", "getopts"}, name):
		for _, word := range args {
			name, _, _ := strings.Cut(word, "[")
			w.forget(name, nil)
		}
	case name == "printf" && len(args) > 1 && args[0] == "-v":
		w.forget(args[1], nil)
	case name == "shift":
		rest := w.variables["@"]
		w.setArguments(rest.List[min(1, len(rest.List)):], rest.Set && len(args) == 0)
	case name == "set" && len(args) > 0 && (args[0] == "--" || strings.IndexAny(args[0], "-+") != 0):
		if args[0] == "--" {
			args = args[1:]
		}
		w.setArguments(args, c.Unknown == nil)
	default:
		return false
	}
	return true
}

// setArguments changes $@ and $1 to $9 of the script or function itself.
func (w *walker) setArguments(words []string, known bool) {
	w.caller = nil
	if w.variables.arguments(words, known); !known {
		for _, name := range argumentNames {
			w.forget(name, nil)
		}
	} else if w.conditional > 0 {
		w.assigned = append(w.assigned, argumentNames...)
	}
}

var argumentNames = strings.Split("@*123456789", "")
