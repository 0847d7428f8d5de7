package script

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// A script can run commands that stand on no line of their own. Each is followed, or named in a remark.

// subshell follows statements whose variables and exit do not reach the script.
func (w *walker) subshell(follow func() error) error {
	defer func(outer variables, leaving string) { w.variables, w.leaving = outer, leaving }(maps.Clone(w.variables), w.leaving)
	return follow()
}

// substitutions follows $(…), `…` and <(…) in the words of a statement.
func (w *walker) substitutions(s *syntax.Stmt) (err error) {
	at := w.cluster.At
	defer func() { w.cluster.At = at }()
	syntax.Walk(s, func(n syntax.Node) bool {
		var inner []*syntax.Stmt
		switch n := n.(type) {
		case *syntax.Stmt:
			return n == s // the others have their own turn
		case *syntax.CmdSubst:
			inner = n.Stmts
		case *syntax.ProcSubst:
			inner = n.Stmts
		}
		if inner != nil && err == nil {
			err = w.subshell(func() error { return w.list(inner) })
		}
		return inner == nil
	})
	return err
}

// eval follows the text of an eval as if it stood in its line.
func (w *walker) eval(c Command) error {
	text := strings.Join(c.Words[1:], " ")
	if c.Unknown != nil || openIn(text) != nil {
		w.cluster.Remark("", "cannot determine from the script what eval runs here: its commands and variables are left out", "")
		return w.run(c)
	}
	if w.bytes += len(text); w.bytes > maxBytes || tooDeep(text) > 0 {
		return errors.New("the argument of eval is too long")
	}
	parsed, err := parse(text)
	if err != nil {
		return errors.New("the text of this eval is not valid shell syntax")
	}
	defer func(outer int) { w.evalLine = outer }(w.evalLine)
	w.evalLine = w.cluster.At.Line
	return w.list(parsed.Stmts)
}

// lineOf is the line of the script in which something stands.
func (w *walker) lineOf(n syntax.Node) int {
	if w.evalLine > 0 {
		return w.evalLine
	}
	return int(n.Pos().Line())
}

func (w *walker) defineAliases(words []string) {
	for _, word := range words {
		if name, value, ok := strings.Cut(word, "="); ok && strings.TrimSpace(value) != "" {
			w.aliases[name] = strings.Fields(value)
		}
	}
}

// uncalled names the functions with pcs or crm commands that the import has not seen called. A trap,
// another file or a name in a variable may still call them.
func (w *walker) uncalled() {
	for _, name := range slices.Sorted(maps.Keys(w.functions)) {
		f, configures := w.functions[name], false
		syntax.Walk(f.body, func(n syntax.Node) bool {
			word, ok := n.(*syntax.Word)
			configures = configures || ok && (word.Lit() == "pcs" || word.Lit() == "crm")
			return !configures && !f.called
		})
		if configures {
			w.cluster.At.Line = f.line
			w.cluster.Remark(name, "no call to this function was found, so its pcs or crm commands are left out", "")
		}
	}
}
