package callback

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// maxPath is the length of the longest XPath that is read. It also bounds the nesting.
const maxPath = 8 << 10

var pathToken = regexp.MustCompile(`^\s*('[^']*'|"[^"]*"|\d+(?:\.\d+)?|[A-Za-z_][\w.-]*|//|::|\.\.|!=|<=|>=|[-/.@*|=<>()\[\],])`)

// pathParser reads XPath 1.0 without arithmetic, variables and text nodes. What it does not
// know is refused, because half an answer would be a wrong one.
type pathParser struct {
	tokens []string
	err    error // the first one; it empties tokens, so that every loop ends
}

// parsePath reads an XPath that selects elements or attributes.
func parsePath(path string) (expression, error) {
	if len(path) > maxPath {
		return nil, usage(fmt.Sprintf("the XPath is longer than %d bytes", maxPath))
	}
	p := &pathParser{}
	for rest := strings.TrimSpace(path); rest != ""; {
		m := pathToken.FindStringSubmatch(rest)
		if m == nil {
			p.fail("%q is not understood", rest)
			break
		}
		p.tokens, rest = append(p.tokens, m[1]), rest[len(m[0]):]
	}
	x := p.or()
	if len(p.tokens) > 0 {
		p.fail("%q is not expected", p.peek(0))
	}
	if p.err == nil {
		if _, ok := x(focus{node: &xmlNode{element: &element{}}}).([]*xmlNode); !ok {
			p.fail("it selects no elements")
		}
	}
	if p.err != nil {
		return nil, usage(fmt.Sprintf("the XPath %q cannot be read: %v; write it like //node_state[@crmd='online']//nvpair[@name='x']", path, p.err))
	}
	return x, nil
}

func (p *pathParser) fail(format string, args ...any) {
	if p.err == nil {
		p.err = fmt.Errorf(format, args...)
	}
	p.tokens = nil
}

func (p *pathParser) peek(i int) string {
	if i >= len(p.tokens) {
		return ""
	}
	return p.tokens[i]
}

func (p *pathParser) next() string {
	token := p.peek(0)
	p.tokens = p.tokens[min(1, len(p.tokens)):]
	return token
}

func (p *pathParser) take(token string) bool { return p.peek(0) == token && p.next() != "" }

func (p *pathParser) expect(token string) {
	if !p.take(token) {
		p.fail("%q is missing", token)
	}
}

// binary reads operands with operators of one precedence between them.
func (p *pathParser) binary(operand func() expression, operators ...string) expression {
	x := operand()
	for slices.Contains(operators, p.peek(0)) {
		left, operator, right := x, p.next(), operand()
		x = func(f focus) any { return operate(operator, left(f), right(f)) }
	}
	return x
}

func (p *pathParser) or() expression       { return p.binary(p.and, "or") }
func (p *pathParser) and() expression      { return p.binary(p.equality, "and") }
func (p *pathParser) equality() expression { return p.binary(p.relation, "=", "!=") }
func (p *pathParser) relation() expression { return p.binary(p.union, "<", "<=", ">", ">=") }
func (p *pathParser) union() expression    { return p.binary(p.operand, "|") }

func (p *pathParser) operand() expression {
	token := p.peek(0)
	switch {
	case token == "":
		p.fail("it ends too early")
		return nil
	case token[0] == '\'' || token[0] == '"':
		p.next()
		return func(focus) any { return token[1 : len(token)-1] }
	case token[0] >= '0' && token[0] <= '9' || token == "-":
		if p.next() == "-" {
			token += p.next()
		}
		number, err := strconv.ParseFloat(token, 64)
		if err != nil {
			p.fail("%q is no number", token)
		}
		return func(focus) any { return number }
	case p.take("("):
		inner := p.or()
		p.expect(")")
		predicates := p.predicates()
		return p.steps(func(f focus) any { return filter(nodesOf(inner(f)), predicates) })
	case token == "/" || token == "//":
		return p.steps(func(f focus) any { return []*xmlNode{f.node.document()} })
	case p.peek(1) == "(" && token != "node":
		return p.function()
	}
	return p.steps(p.step(func(f focus) any { return []*xmlNode{f.node} }))
}

// steps reads the steps of a path that follow its start.
func (p *pathParser) steps(x expression) expression {
	for {
		switch {
		case p.take("//"):
			x = p.step(follow(x, axes["descendant-or-self"], "node()", nil))
		case p.take("/"):
			x = p.step(x)
		default:
			return x
		}
	}
}

func (p *pathParser) step(from expression) expression {
	axis := "child"
	switch {
	case p.take("."):
		return from
	case p.take(".."):
		return follow(from, axes["parent"], "node()", nil)
	case p.take("@"):
		axis = "attribute"
	case p.peek(1) == "::":
		axis = p.next()
		p.next()
	}
	name := p.next()
	switch {
	case axes[axis] == nil:
		p.fail("the axis %s is not supported", axis)
	case name == "node" && p.take("("):
		p.expect(")")
		name = "node()"
	case name != "*" && !xmlName.MatchString(name):
		p.fail("the name of an element is missing")
	}
	return follow(from, axes[axis], name, p.predicates())
}

var xmlName = regexp.MustCompile(`^[A-Za-z_][\w.-]*$`)

func (p *pathParser) predicates() []expression {
	var list []expression
	for p.take("[") {
		list = append(list, p.or())
		p.expect("]")
	}
	return list
}

func (p *pathParser) function() expression {
	name := p.next()
	p.next()
	var arguments []expression
	for p.err == nil && !p.take(")") {
		if len(arguments) > 0 {
			p.expect(",")
		}
		arguments = append(arguments, p.or())
	}
	fn, known := pathFunctions[name]
	if !known || len(arguments) != fn.arguments {
		p.fail("the function %s with %d arguments is not supported", name, len(arguments))
	}
	return func(f focus) any {
		values := make([]any, len(arguments))
		for i, x := range arguments {
			values[i] = x(f)
		}
		return fn.call(f, values)
	}
}
