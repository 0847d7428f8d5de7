package script

import (
	"cmp"
	"errors"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"
)

var errArithmetic = errors.New("the import cannot evaluate this expression: replace it with its value")

// calculate carries out an expression of let, (( )) or for (( )). If that fails, what it assigns is unknown.
func (w *walker) calculate(e syntax.ArithmExpr) (int, error) {
	if e == nil {
		return 0, nil
	}
	if word, ok := e.(*syntax.Word); ok && word.Lit() == "" { // let "n = n + 1"
		text, err := w.expand(word, expand.Literal)
		if err != nil {
			w.forgetNamed(word, err)
			return 0, err
		}
		if e, err = parseArithmetic(text); err != nil {
			return 0, err
		}
	}
	n, err := 0, w.knowable(&syntax.Word{Parts: []syntax.WordPart{&syntax.ArithmExp{X: e}}})
	if err == nil {
		n, err = expand.Arithm(w.config(), e)
	}
	if err != nil {
		w.forgetAssigned(e, err)
	}
	return n, err
}

func parseArithmetic(text string) (syntax.ArithmExpr, error) {
	if tooDeep(text) > 0 {
		return nil, errArithmetic
	}
	e, err := syntax.NewParser().Arithmetic(strings.NewReader(text))
	if err != nil || e == nil {
		return nil, errArithmetic
	}
	return e, nil
}

// computable explains why the script alone does not determine the names in an expression, or returns nil.
func (w *walker) computable(e syntax.Node) (err error) {
	syntax.Walk(e, func(n syntax.Node) bool {
		if target := assignedBy(n); target != nil && target.Lit() == "" { // an element of an array
			err = cmp.Or(err, errArithmetic)
		}
		switch n := n.(type) {
		case *syntax.CmdSubst: // knowable refuses it
			return false
		case *syntax.BinaryArithm:
			if n.Op == syntax.Assgn { // its old value does not matter
				err = cmp.Or(err, w.computable(n.Y))
				return false
			}
		case *syntax.Lit:
			if syntax.ValidName(n.Value) {
				err = cmp.Or(err, w.use(n.Value, false), w.closed(n.Value))
			}
		}
		return true
	})
	return err
}

// assignedBy is the variable that an operator changes, or nil.
func assignedBy(n syntax.Node) (target *syntax.Word) {
	switch n := n.(type) {
	case *syntax.UnaryArithm:
		if n.Op == syntax.Inc || n.Op == syntax.Dec {
			target, _ = n.X.(*syntax.Word)
		}
	case *syntax.BinaryArithm:
		compares := n.Op == syntax.Eql || n.Op == syntax.Neq || n.Op == syntax.Leq || n.Op == syntax.Geq
		if strings.HasSuffix(n.Op.String(), "=") && !compares {
			target, _ = n.X.(*syntax.Word)
		}
	}
	return target
}
