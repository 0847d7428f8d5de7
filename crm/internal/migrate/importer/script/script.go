package script

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/policy"
)

// Limits on what loops and functions may expand to.
const (
	maxSteps = 200_000
	maxDepth = 100
	maxBytes = 32 << 20
)

// Command is a simple command with its words expanded.
type Command struct {
	Words     []string
	Input     string // a here-document
	InputLine int

	// Unknown is set if a word or the input depends on something outside the script.
	Unknown error
}

// Handler takes a command and reports whether it changed the configuration.
type Handler func(Command) (changed bool, err error)

type walker struct {
	cluster   *model.Cluster
	file      string
	lines     []string
	given     map[string]string
	handle    Handler
	variables variables
	histories map[string]*history
	functions map[string]*function
	aliases   map[string][]string
	written   []writtenText   // not loaded yet
	caller    *Command        // of the enclosing function, if some of its arguments are unknown
	looped    map[string]bool // the variables that have become unknown in the enclosing loops; nil outside of loops
	looking   bool            // the command only tests or prints its words
	evalLine  int             // of the enclosing eval

	steps, depth, bytes int
	changes             int
	conditional         int      // how many undecided conditions enclose the statement
	assigned            []string // variables set under such a condition
	leaving             string   // "exit", "return", "break" or "continue", while unwinding
	mayLeave            int      // line of a conditional break or continue in this loop
}

type function struct {
	body   *syntax.Stmt
	line   int
	called bool
}

// Read passes each command of a script to handle, with the position and comments
// set in the cluster. given supplies the variables that would be unknown otherwise.
// It returns the variables whose final values are known.
func Read(c *model.Cluster, file, text string, given map[string]string, handle Handler) (map[string]string, error) {
	if line := tooDeep(text); line > 0 {
		return nil, model.ErrorAt(policy.Pos{File: file, Line: line}, errors.New("brackets are nested too deep"))
	}
	parsed, err := parse(text)
	if mistake, ok := errors.AsType[syntax.ParseError](err); ok {
		return nil, model.ErrorAt(policy.Pos{File: file, Line: int(mistake.Pos.Line())}, errors.New("shell syntax: "+mistake.Text))
	} else if err != nil {
		return nil, model.ErrorAt(policy.Pos{File: file}, err)
	}
	w := &walker{
		cluster: c, file: file, lines: strings.Split(text, "\n"), given: given, handle: handle,
		variables: variables{}, histories: map[string]*history{}, functions: map[string]*function{}, aliases: map[string][]string{},
	}
	if err := w.list(parsed.Stmts); err != nil {
		return nil, err
	}
	if err := w.unloaded(); err != nil {
		return nil, err
	}
	w.uncalled()
	w.comments(parsed.Last)
	return w.variables.known(), nil
}

var unclosed = model.Pattern("^unclosed here-document .(\\w+).$")

// parse reads a script. A backslash that is left over at the end of a here-document would
// swallow its delimiter, and is dropped.
func parse(text string) (*syntax.File, error) {
	parser := syntax.NewParser(syntax.KeepComments(true))
	parsed, err := parser.Parse(strings.NewReader(text), "")
	if mistake, ok := errors.AsType[syntax.ParseError](err); ok {
		if m := unclosed().FindStringSubmatch(mistake.Text); m != nil {
			return parser.Parse(strings.NewReader(strings.ReplaceAll(text+"\n", "\\\n"+m[1]+"\n", "\n"+m[1]+"\n")), "")
		}
	}
	return parsed, err
}

// passesOn reports whether a word is "$@".
func passesOn(word *syntax.Word) bool {
	var text strings.Builder
	return syntax.NewPrinter().Print(&text, word) == nil && text.String() == `"$@"`
}

// tooDeep finds nesting that would exhaust the parser's stack, and returns its line.
func tooDeep(text string) int {
	depth := 0
	for i, c := range text {
		switch c {
		case '(', '{':
			if depth++; depth > 10*maxDepth {
				return 1 + strings.Count(text[:i], "\n")
			}
		case ')', '}':
			depth = max(0, depth-1)
		}
	}
	return 0
}

func (w *walker) comments(list []syntax.Comment) {
	for _, c := range list {
		if !strings.HasPrefix(c.Text, "!") {
			w.cluster.Pending = append(w.cluster.Pending, c.Text)
		}
	}
}

func (w *walker) list(list []*syntax.Stmt) error {
	for _, s := range list {
		if err := w.statement(s); err != nil {
			return err
		}
	}
	return nil
}

func (w *walker) statement(s *syntax.Stmt) error {
	if w.leaving != "" {
		return nil
	}
	at := policy.Pos{File: w.file, Line: w.lineOf(s)}
	w.steps++
	w.depth++
	defer func() { w.depth-- }()
	if w.steps > maxSteps || w.depth > maxDepth {
		return model.ErrorAt(at, errors.New("the script has too many loop iterations or nesting levels to be imported"))
	}
	w.cluster.At = at
	before := len(w.cluster.Pending)
	w.comments(s.Comments)
	err := w.substitutions(s)
	if err == nil && s.Background {
		err = w.subshell(func() error { return w.command(s) })
	} else if err == nil {
		err = w.command(s)
	}
	if w.steps > 1 && len(w.cluster.Pending) > before {
		// No object took the comments, so they were about something else. Those
		// before the first statement describe the whole script, and stay.
		w.cluster.Pending = w.cluster.Pending[:before]
	}
	return model.ErrorAt(at, err)
}

func (w *walker) command(s *syntax.Stmt) error {
	switch c := s.Cmd.(type) {
	case *syntax.CallExpr:
		return w.call(c, s.Redirs)
	case *syntax.DeclClause:
		w.declare(c)
	case *syntax.FuncDecl:
		if c.Name != nil {
			w.functions[c.Name.Value] = &function{body: c.Body, line: w.lineOf(c)}
		}
	case *syntax.Block:
		return w.list(c.Stmts)
	case *syntax.Subshell:
		return w.subshell(func() error { return w.list(c.Stmts) })
	case *syntax.CoprocClause:
		return w.subshell(func() error { return w.statement(c.Stmt) })
	case *syntax.TimeClause:
		if c.Stmt != nil {
			return w.statement(c.Stmt)
		}
	case *syntax.BinaryCmd:
		return w.binary(c)
	case *syntax.ForClause:
		return w.loop(c)
	case *syntax.WhileClause:
		defer w.enterLoop()()
		return w.undecidedLoop(slices.Concat(c.Cond, c.Do))
	case *syntax.IfClause:
		return w.choice(c)
	case *syntax.CaseClause:
		return w.selection(c)
	case *syntax.ArithmCmd:
		_, _ = w.calculate(c.X) // a failure matters where its variables are used
	case *syntax.LetClause:
		for _, e := range c.Exprs {
			_, _ = w.calculate(e)
		}
	case *syntax.TestClause:
		w.forgetAssigned(c, nil)
	}
	return nil
}

func (w *walker) call(call *syntax.CallExpr, redirects []*syntax.Redirect) error {
	if len(call.Args) == 0 {
		w.assign(call.Assigns...)
		return nil
	}
	var c Command
	w.looking = slices.Contains([]string{"[", "test", "echo"}, call.Args[0].Lit())
	c.Words, c.Unknown = w.fields(call.Args)
	if w.looking = false; len(c.Words) == 0 {
		return nil
	}
	if alias := w.aliases[call.Args[0].Lit()]; alias != nil {
		c.Words = slices.Concat(alias, c.Words[1:])
	}
	if w.caller != nil && passesOn(call.Args[len(call.Args)-1]) { // a wrapper, such as run() { "$@"; }
		c.Words, c.Unknown = slices.Concat(c.Words[:len(c.Words)-1], w.caller.Words[1:]), w.caller.Unknown
	}
	w.input(&c, redirects)
	switch name := c.Words[0]; {
	case w.functions[name] != nil:
		return w.function(w.functions[name], c, call.Assigns)
	case slices.Contains([]string{"exit", "return", "break", "continue"}, name):
		w.leave(name)
		return nil
	case name == "eval":
		return w.eval(c)
	case name == "alias":
		w.defineAliases(c.Words[1:])
		return nil
	case w.setsVariables(c), w.remember(c, redirects):
		return nil
	}
	commands := w.loaded(c, redirects)
	if len(commands) == 0 {
		return w.run(c)
	}
	for _, c := range commands {
		if err := w.run(c); err != nil {
			return err
		}
	}
	return nil
}

// run passes a command on. What is unknown in it matters only if it configures something.
func (w *walker) run(c Command) error {
	changed, err := w.handle(c)
	if changed {
		w.changes++
	}
	if changed || err != nil {
		return cmp.Or(c.Unknown, openOutsideValues(c.Words), err)
	}
	return nil
}
