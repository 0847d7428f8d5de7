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

var errSeveralBranches = errors.New("several branches configure the cluster, and the import cannot tell which one runs: remove the unused branches")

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
			w.forget(name, nil)
		}
		w.assigned = w.assigned[:first]
	}
	if taken > 0 && w.conditional == 1 {
		w.cluster.At = at
		w.cluster.Remark("", "the import cannot evaluate this condition, so the commands that depend on it are imported as if they ran once", "")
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
		return fmt.Errorf("%w, or select a branch: %w", err, unknown)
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
	if piped {
		if err := w.subshell(func() error { return w.statement(c.X) }); err != nil {
			return err
		}
		return w.subshell(func() error { return w.statement(c.Y) })
	}
	before := w.changes
	if err := w.statement(c.X); err != nil {
		return err
	}
	switch succeeded := w.changes > before; {
	case succeeded && c.Op == syntax.AndStmt:
		return w.statement(c.Y)
	case succeeded:
		return nil
	}
	return w.branches([]*syntax.Stmt{c.Y})
}

// enterLoop notes that variables may change from turn to turn, until the function that it returns is called.
func (w *walker) enterLoop() (leave func()) {
	looped, mayLeave := w.looped, w.mayLeave
	if w.mayLeave = 0; looped == nil {
		w.looped = map[string]bool{}
	}
	return func() { w.looped, w.mayLeave = looped, mayLeave }
}

func (w *walker) loop(c *syntax.ForClause) error {
	defer w.enterLoop()()
	each, ok := c.Loop.(*syntax.WordIter)
	if !ok {
		return w.countingLoop(c.Loop.(*syntax.CStyleLoop), c.Do)
	}
	values, unknown := w.fields(each.Items)
	if all := w.variables["@"]; !each.InPos.IsValid() && all.Set { // the arguments
		values = all.List
	} else if unknown = cmp.Or(unknown, openIn(strings.Join(values, " "))); unknown != nil || !each.InPos.IsValid() || c.Select {
		w.forget(each.Name.Value, unknown)
		return w.undecidedLoop(c.Do)
	}
	return w.turns(c.Do, func(turn int) (bool, error) {
		if turn < len(values) {
			w.set(each.Name.Value, text(values[turn]))
		}
		return turn < len(values), nil
	})
}

// countingLoop follows for ((…; …; …)). One with a break mostly counts attempts, and is followed once.
func (w *walker) countingLoop(head *syntax.CStyleLoop, body []*syntax.Stmt) error {
	_, unknown := w.calculate(head.Init)
	if head.Cond != nil && unknown == nil {
		unknown = w.knowable(&syntax.Word{Parts: []syntax.WordPart{&syntax.ArithmExp{X: head.Cond}}})
	}
	if unknown != nil || head.Cond == nil || breaks(body) {
		w.forgetAssigned(head, unknown)
		return w.undecidedLoop(body)
	}
	return w.turns(body, func(turn int) (bool, error) {
		if turn > 0 {
			if _, err := w.calculate(head.Post); err != nil {
				return false, err
			}
		}
		n, err := w.calculate(head.Cond)
		return n != 0, err
	})
}

func breaks(body []*syntax.Stmt) (found bool) {
	syntax.Walk(&syntax.Block{Stmts: body}, func(n syntax.Node) bool {
		call, ok := n.(*syntax.CallExpr)
		found = found || ok && len(call.Args) > 0 && call.Args[0].Lit() == "break"
		return !found
	})
	return found
}

// turns follows the body of a loop as long as begin says that there is another turn.
func (w *walker) turns(body []*syntax.Stmt, begin func(turn int) (bool, error)) error {
	before := w.changes
	for turn := 0; w.leaving == "" && len(body) > 0; turn++ {
		if more, err := begin(turn); err != nil {
			return err
		} else if !more {
			break
		}
		if err := w.list(body); err != nil {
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
		return fmt.Errorf("line %d may skip a part of this loop, and the import cannot tell when: replace the loop with the individual commands", w.mayLeave)
	}
	if w.mayLeave > 0 {
		w.forgetAssigned(&syntax.Block{Stmts: body}, nil)
	}
	return nil
}

// undecidedLoop follows a loop once. Variables that it sets are unknown from its start.
func (w *walker) undecidedLoop(body []*syntax.Stmt) error {
	w.forgetAssigned(&syntax.Block{Stmts: body}, nil)
	return w.branches(body)
}

// function follows a call. Its arguments, the assignments before its name and its local variables end with it.
func (w *walker) function(f *function, c Command, before []*syntax.Assign) error {
	outer, own := maps.Clone(w.variables), slices.Clone(before)
	f.called = true
	w.assign(before...)
	w.variables.arguments(c.Words[1:], c.Unknown == nil)
	defer func(outer *Command) { w.caller = outer }(w.caller)
	if w.caller = nil; c.Unknown != nil {
		w.caller = &c
	}
	err := w.statement(f.body)
	syntax.Walk(f.body, func(n syntax.Node) bool {
		if d, ok := n.(*syntax.DeclClause); ok && slices.Contains([]string{"local", "declare", "typeset"}, d.Variant.Value) && !strings.Contains(flagsOf(d), "g") {
			own = append(own, d.Args...)
		}
		return true
	})
	names := slices.Clone(argumentNames)
	for _, a := range own {
		if a.Name != nil {
			names = append(names, a.Name.Value)
		}
	}
	for _, name := range names {
		if w.variables[name] = outer[name]; !outer.has(name) {
			delete(w.variables, name)
		}
	}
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
