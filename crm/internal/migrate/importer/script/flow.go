package script

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"
)

var errSeveralBranches = errors.New("several branches configure the cluster, and the import cannot tell which one runs: remove the others")

// branches follows alternatives whose condition cannot be evaluated. If only one
// of them configures the cluster, as in "on the first node" or "unless it exists",
// that one is taken.
func (w *walker) branches(branches ...[]*syntax.Stmt) error {
	at, taken, first := w.cluster.At, 0, len(w.assigned)
	w.conditional++
	defer func() { w.conditional-- }()
	for _, branch := range branches {
		before := w.changes
		err := w.list(branch)
		if w.changes > before {
			taken++
		}
		if taken > 1 {
			return errSeveralBranches
		}
		if err != nil {
			return err
		}
		for _, name := range w.assigned[first:] {
			w.variables.forget(name)
		}
	}
	if taken > 0 && w.conditional == 1 {
		w.cluster.At = at
		w.cluster.Remark("", "the commands under this condition are imported as if they ran once", "")
	}
	return nil
}

func (w *walker) choice(c *syntax.IfClause) error {
	if err := w.list(c.Cond); err != nil {
		return err
	}
	branches := [][]*syntax.Stmt{c.Then}
	for other := c.Else; other != nil; other = other.Else {
		branches = append(branches, slices.Concat(other.Cond, other.Then))
	}
	return w.branches(branches...)
}

// selection follows the one branch of a "case" whose word and patterns are known and plain,
// and otherwise all of them.
func (w *walker) selection(c *syntax.CaseClause) error {
	word, unknown := w.expand(c.Word, expand.Literal)
	unknown = cmp.Or(unknown, openIn(word))
	decided := unknown == nil
	var branches [][]*syntax.Stmt
	for _, item := range c.Items {
		for _, p := range item.Patterns {
			decided = decided && item.Op == syntax.Break && (p.Lit() == "*" || p.Lit() != "" && !strings.ContainsAny(p.Lit(), `*?[\`))
			if decided && (p.Lit() == word || p.Lit() == "*") {
				return w.list(item.Stmts)
			}
		}
		branches = append(branches, item.Stmts)
	}
	if decided {
		return nil
	}
	err := w.branches(branches...)
	if errors.Is(err, errSeveralBranches) && unknown != nil {
		return fmt.Errorf("%w, or choose one: %w", err, unknown)
	}
	return err
}

// binary follows &&, || and pipes. A command that configures the cluster is taken
// to succeed.
func (w *walker) binary(c *syntax.BinaryCmd) error {
	piped := c.Op == syntax.Pipe || c.Op == syntax.PipeAll
	if call, ok := c.X.Cmd.(*syntax.CallExpr); piped && ok && len(call.Args) == 1 && call.Args[0].Lit() == "cat" {
		next := *c.Y // "cat <<END | crm" is "crm <<END"
		next.Redirs = slices.Concat(c.X.Redirs, next.Redirs)
		return w.statement(&next)
	}
	before := w.changes
	if err := w.statement(c.X); err != nil {
		return err
	}
	switch succeeded := w.changes > before; {
	case piped, succeeded && c.Op == syntax.AndStmt:
		return w.statement(c.Y)
	case succeeded:
		return nil
	}
	return w.branches([]*syntax.Stmt{c.Y})
}

func (w *walker) loop(c *syntax.ForClause) error {
	each, ok := c.Loop.(*syntax.WordIter)
	if !ok {
		w.forgetAll(c.Loop)
		return w.undecidedLoop(c.Do)
	}
	values, unknown := w.fields(each.Items)
	if unknown != nil || openIn(strings.Join(values, " ")) != nil || !each.InPos.IsValid() {
		w.variables.forget(each.Name.Value)
		return w.undecidedLoop(c.Do)
	}
	defer func(outer int) { w.mayLeave = outer }(w.mayLeave)
	w.mayLeave = 0
	before := w.changes
	for _, value := range values {
		w.variables[each.Name.Value] = text(value)
		if err := w.list(c.Do); err != nil {
			return err
		}
		if w.leaving == "continue" {
			w.leaving = ""
		}
	}
	if w.leaving == "break" {
		w.leaving = ""
	}
	if w.mayLeave > 0 && w.changes > before {
		return fmt.Errorf("line %d may skip a part of this loop, and the import cannot tell when: write the commands out", w.mayLeave)
	}
	return nil
}

// undecidedLoop follows a loop once. Variables that it sets are unknown from its start.
func (w *walker) undecidedLoop(body []*syntax.Stmt) error {
	defer func(outer int) { w.mayLeave = outer }(w.mayLeave)
	for _, s := range body {
		syntax.Walk(s, func(n syntax.Node) bool {
			switch n := n.(type) {
			case *syntax.Assign:
				if n.Name != nil {
					w.variables.forget(n.Name.Value)
				}
			case *syntax.ArithmCmd, *syntax.LetClause:
				w.forgetAll(n)
			}
			return true
		})
	}
	return w.branches(body)
}

func (w *walker) function(body *syntax.Stmt, c Command) error {
	outer := maps.Clone(w.variables)
	w.variables.arguments(c.Words[1:], c.Unknown == nil)
	defer func(outer *Command) { w.caller = outer }(w.caller)
	if w.caller = nil; c.Unknown != nil {
		w.caller = &c
	}
	err := w.statement(body)
	for _, name := range strings.Split("@*123456789", "") {
		if w.variables[name] = outer[name]; !outer.has(name) {
			delete(w.variables, name)
		}
	}
	syntax.Walk(body, func(n syntax.Node) bool {
		if d, ok := n.(*syntax.DeclClause); ok && d.Variant.Value == "local" {
			for _, a := range d.Args {
				if a.Name != nil {
					w.variables[a.Name.Value] = outer[a.Name.Value]
				}
			}
		}
		return true
	})
	if w.leaving == "return" {
		w.leaving = ""
	}
	return err
}

// leave handles exit, return, break and continue. Under a condition, exit and
// return are taken for error handling that does not happen.
func (w *walker) leave(how string) {
	switch {
	case w.conditional == 0:
		w.leaving = how
	case how == "break" || how == "continue":
		w.mayLeave = w.cluster.At.Line
	}
}
