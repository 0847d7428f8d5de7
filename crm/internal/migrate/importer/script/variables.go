package script

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/syntax"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
)

// variables are the script's own variables. One that the script sets to an unknown
// value is present, with Set false.
type variables map[string]expand.Variable

// environment gives package expand the variables.
type environment struct{ *walker }

func (w *walker) config() *expand.Config { return &expand.Config{Env: environment{w}} }

// Get implements expand.Environ.
func (e environment) Get(name string) expand.Variable { return e.variables[name] }

// Each implements expand.Environ.
func (e environment) Each(visit func(string, expand.Variable) bool) {
	for name, value := range e.variables {
		if !visit(name, value) {
			return
		}
	}
}

// Set implements expand.WriteEnviron, for ${NAME:=VALUE} and arithmetic.
func (e environment) Set(name string, value expand.Variable) error {
	e.set(name, value)
	return nil
}

func (v variables) forget(name string) { v[name] = expand.Variable{} }

func (v variables) has(name string) bool { _, ok := v[name]; return ok }

func (v variables) known() map[string]string {
	out := map[string]string{}
	for name, value := range v {
		if value.Set {
			out[name] = value.String()
		}
	}
	return out
}

// arguments sets $@, $* and $1 to $9.
func (v variables) arguments(words []string, known bool) {
	v["@"] = expand.Variable{Set: known, Kind: expand.Indexed, List: words}
	v["*"] = v["@"]
	for i := range 9 {
		switch name := strconv.Itoa(i + 1); {
		case !known:
			v.forget(name)
		case i < len(words):
			v[name] = text(words[i])
		default:
			delete(v, name)
		}
	}
}

func text(s string) expand.Variable { return expand.Variable{Set: true, Kind: expand.String, Str: s} }

// fields expands words. A word that cannot be expanded becomes "?", and the first
// reason is returned.
func (w *walker) fields(words []*syntax.Word) (out []string, unknown error) {
	for _, word := range words {
		var list []string
		err := w.knowable(word)
		if err == nil {
			list, err = expand.Fields(w.config(), word)
		}
		if err != nil {
			list, unknown = []string{"?"}, cmp.Or(unknown, err)
		}
		out = append(out, list...)
	}
	return out, unknown
}

func (w *walker) expand(word *syntax.Word, how func(*expand.Config, *syntax.Word) (string, error)) (string, error) {
	if word == nil {
		return "", nil
	}
	if err := w.knowable(word); err != nil {
		return "", err
	}
	return how(w.config(), word)
}

// input finds a command's here-document. Text such as ip=<address> parses as two
// redirections, but is a placeholder from a manual.
func (w *walker) input(c *Command, redirects []*syntax.Redirect) {
	for i, r := range redirects {
		var err error
		switch {
		case r.Hdoc != nil && r.Word.Lit() == "": // quoted: nothing is expanded
			c.Input, c.InputLine = r.Hdoc.Lit(), w.lineOf(r.Hdoc)
		case r.Hdoc != nil:
			c.InputLine = w.lineOf(r.Hdoc)
			c.Input, err = w.expand(w.withKeywords(r.Hdoc), expand.Document)
			c.Input = w.realign(c.Input, c.InputLine)
		case r.Op == syntax.WordHdoc:
			c.InputLine = w.lineOf(r)
			c.Input, err = w.expand(r.Word, expand.Literal)
		case r.Op == syntax.RdrIn && i+1 < len(redirects) && redirects[i+1].OpPos == r.End():
			err = fmt.Errorf("<%s> is a placeholder: replace it with the actual value", r.Word.Lit())
		}
		c.Unknown = cmp.Or(c.Unknown, err)
	}
}

// withKeywords keeps crmsh's $id= and $role= as text in a here-document. People forget to
// escape them, and the shell would make nonsense of the line.
func (w *walker) withKeywords(document *syntax.Word) *syntax.Word {
	parts := slices.Clone(document.Parts)
	for i := 1; i < len(parts); i++ {
		p, isVariable := parts[i-1].(*syntax.ParamExp)
		next, isText := parts[i].(*syntax.Lit)
		if !isVariable || !isText || !p.Short || w.variables.has(p.Param.Value) {
			continue
		}
		if name, _, assigns := strings.Cut(p.Param.Value+next.Value, "="); assigns && slices.Contains([]string{"id", "id-ref", "role"}, name) {
			parts[i-1] = &syntax.Lit{Value: "$" + p.Param.Value}
		}
	}
	return &syntax.Word{Parts: parts}
}

var defaulting = []syntax.ParExpOperator{syntax.DefaultUnset, syntax.DefaultUnsetOrNull, syntax.AssignUnset, syntax.AssignUnsetOrNull}

// knowable explains why the script alone does not determine a word, or returns nil.
func (w *walker) knowable(word *syntax.Word) (err error) {
	syntax.Walk(word, func(n syntax.Node) bool {
		switch n := n.(type) {
		case *syntax.CmdSubst, *syntax.ProcSubst:
			err = errors.New("this uses the output of a command, but the import does not run commands: replace the command with its output")
		case *syntax.ParamExp:
			if n.Param != nil {
				err = cmp.Or(err, w.use(n.Param.Value, n.Exp != nil && slices.Contains(defaulting, n.Exp.Op)))
				if !copies(n) {
					err = cmp.Or(err, w.closed(n.Param.Value))
				}
			}
		case *syntax.ArithmExp:
			err = cmp.Or(err, w.computable(n))
		}
		return err == nil
	})
	if err != nil { // as in $((n++)), which is not carried out
		w.forgetAssigned(word, err)
	}
	if first, ok := word.Parts[0].(*syntax.Lit); ok {
		err = cmp.Or(err, model.CheckQuotes(first.Value))
	}
	return err
}

// unknownVariable is the error for a variable of that name.
type unknownVariable string

// Error says how to give the value.
func (name unknownVariable) Error() string {
	return fmt.Sprintf("cannot determine the value of $%s from the script: specify it with --var %[1]s=VALUE", string(name))
}

// use checks one reference to a variable.
func (w *walker) use(name string, hasDefault bool) error {
	h := w.historyOf(name)
	changes := h.again || w.looped[name]
	if value, ok := w.given[name]; ok && !w.variables[name].Set && !(changes && w.variables.has(name)) {
		w.variables[name], h.given = text(value), true
	}
	h.spent = h.spent || h.given && !w.looking
	value, assigned := w.variables[name]
	source, _ := errors.AsType[unknownVariable](h.reason)
	w.bytes += len(value.Str) + 16*len(value.List)
	switch {
	case w.bytes > maxBytes:
		return errors.New("the variables of the script expand to too much text")
	case !assigned && hasDefault:
		w.cluster.Remark("$"+name, "is not set in the script: its default is used", "")
	case !value.Set && syntax.ValidName(string(source)):
		return source // giving that one serves all that are made of it
	case !value.Set && changes && assigned:
		return fmt.Errorf("cannot determine the value of $%s, which changes as the script runs: replace the variable with literal values", name)
	case !value.Set:
		return unknownVariable(name)
	}
	return nil
}

// realign adds an empty line for each line that the shell has joined to the one before
// in a here-document, so that messages have the script's line numbers.
func (w *walker) realign(document string, first int) string {
	var out strings.Builder
	source := w.lines[min(first-1, len(w.lines)):]
	for line := range strings.Lines(document) {
		out.WriteString(line)
		for len(source) > 0 && strings.HasSuffix(source[0], `\`) && !strings.HasSuffix(line, "\\\n") {
			out.WriteByte('\n')
			source = source[1:]
		}
		source = source[min(1, len(source)):]
	}
	return out.String()
}
