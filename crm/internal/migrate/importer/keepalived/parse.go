package keepalived

import (
	"slices"
	"strings"
	"unicode"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
	"github.com/holdfast-ha/holdfast/policy"
)

// statement is a line, with the block that follows it.
type statement struct {
	pos      policy.Pos
	words    []string // never empty, but for the root and for stand-ins
	children []*statement
	block    bool
	comments []string // above it, beside it, and at the end of its block
	used     bool     // it is translated, or has a remark
}

// keyword is the first word.
func (s *statement) keyword() string { return s.word(0) }

// word is "" for a statement that is nil or shorter.
func (s *statement) word(i int) string {
	if s == nil || i >= len(s.words) {
		return ""
	}
	return s.words[i]
}

func (s *statement) is(keywords ...string) bool { return slices.Contains(keywords, s.keyword()) }

func (s *statement) String() string { return strings.Join(s.words, " ") }

// all returns the children with one of the keywords, and marks them as used.
func (s *statement) all(keywords ...string) (found []*statement) {
	for _, child := range s.children {
		if child.is(keywords...) {
			child.used, found = true, append(found, child)
		}
	}
	return found
}

// last is the last child with one of the keywords, or nil. Doubled ones are gone by then: see dropIgnored.
func (s *statement) last(keywords ...string) *statement {
	if found := s.all(keywords...); len(found) > 0 {
		return found[len(found)-1]
	}
	return nil
}

// items returns the lines in the blocks with one of the keywords, and marks them as used.
func (s *statement) items(keywords ...string) (found []*statement) {
	for _, list := range s.all(keywords...) {
		for _, item := range list.children {
			item.used, found = true, append(found, item)
		}
	}
	return found
}

// walk visits a statement and all in it.
func (s *statement) walk(visit func(*statement)) {
	visit(s)
	for _, child := range s.children {
		child.walk(visit)
	}
}

// dismiss marks a statement and all in it as used.
func (s *statement) dismiss() { s.walk(func(inner *statement) { inner.used = true }) }

// cutComment splits a line at the first # or ! outside of quotes.
func cutComment(text string) (code, comment string) {
	var quote byte
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\' && quote != 0:
			i++
		case c == quote:
			quote = 0
		case quote != 0:
		case c == '"' || c == '\'':
			quote = c
		case c == '#' || c == '!':
			return text[:i], text[i:]
		}
	}
	return text, ""
}

// token is a word, or a brace outside of quotes.
type token struct {
	text  string
	brace bool
}

var (
	// A password may hold any character, and is not always quoted. So it reaches to the end of
	// the line, or to the brace that closes a block of one line.
	password = model.Pattern(`^((?:[^#!"']*[\s{])?auth_pass|(?:SSL\s*\{\s*)?password)\s+\S+.*?((?:\s+\})*)\s*$`)
	template = model.Pattern(`\{\{|\{%|<%`)
	conflict = model.Pattern(`^(<{7}|>{7})( |$)`)
	escapes  = map[rune]rune{'n': '\n', 't': '\t', 'r': '\r'}
	literals = strings.NewReplacer("${_HASH}", "#", "${_BANG}", "!")
)

// split returns the tokens and the comment of a line.
func split(l line) (tokens []token, comment string, err error) {
	text := l.text
	if m := password().FindStringSubmatch(text); m != nil {
		text = m[1] + m[2]
	}
	code, comment := cutComment(text)
	if conflict().MatchString(code) {
		return nil, "", errorAt(l.pos, "this is a merge conflict marker; resolve the conflict first")
	}
	for rest := []rune(code); len(rest) > 0; {
		switch c := rest[0]; {
		case unicode.IsSpace(c):
			rest = rest[1:]
		case template().MatchString(string(rest[:min(len(rest), 2)])):
			return nil, "", errorAt(l.pos, "this is a template with placeholders; import the rendered file instead")
		case c == '{' || c == '}':
			tokens, rest = append(tokens, token{string(c), true}), rest[1:]
		default:
			word, n, closed := readWord(rest)
			if !closed {
				return nil, "", errorAt(l.pos, "a quote is not closed")
			}
			tokens, rest = append(tokens, token{text: literals.Replace(word)}), rest[n:]
		}
	}
	return tokens, comment, nil
}

// readWord reads one word without its quotes, and says how long it was.
func readWord(text []rune) (word string, n int, closed bool) {
	var out []rune
	var quote rune
	parameter := false // in ${NAME}, which was not defined
	for ; n < len(text); n++ {
		switch c := text[n]; {
		case quote != 0 && c == '\\' && n+1 < len(text):
			n++
			if c = text[n]; escapes[c] != 0 {
				c = escapes[c]
			}
			out = append(out, c)
		case quote != 0 && c == quote:
			quote = 0
		case quote != 0:
			out = append(out, c)
		case c == '"' || c == '\'':
			quote = c
		case c == '{' && n > 0 && text[n-1] == '$', c == '}' && parameter:
			parameter, out = c == '{', append(out, c)
		case c == '{' || c == '}' || unicode.IsSpace(c):
			return string(out), n, true
		default:
			out = append(out, c)
		}
	}
	return string(out), n, quote == 0
}

// parser makes a tree of lines.
type parser struct {
	open     []*statement // the root, and the blocks that are not closed
	previous *statement   // what an opening brace would belong to
	comments []string     // for the next statement
}

// topLevel are the keywords that stand in no block. Inside one, they show where a brace is missing.
var topLevel = []string{"global_defs", "vrrp_instance", "vrrp_sync_group", "vrrp_script", "virtual_server", "virtual_server_group"}

func parse(lines []line) (*statement, error) {
	root := &statement{}
	p := &parser{open: []*statement{root}}
	for _, l := range lines {
		tokens, comment, err := split(l)
		if err != nil {
			return nil, err
		}
		if comment != "" {
			p.comments = append(p.comments, commentText(comment))
		}
		if err := p.line(l.pos, tokens); err != nil {
			return nil, err
		}
	}
	if inner := p.open[len(p.open)-1]; inner != root {
		return nil, errorAt(inner.pos, "the block %s is not closed: a } is missing", inner.keyword())
	}
	root.comments = p.comments
	return root, nil
}

func (p *parser) line(pos policy.Pos, tokens []token) error {
	var current *statement
	for _, tok := range tokens {
		inner := p.open[len(p.open)-1]
		switch {
		case !tok.brace && current != nil:
			current.words = append(current.words, tok.text)
		case !tok.brace:
			if len(p.open) > 1 && slices.Contains(topLevel, tok.text) {
				return errorAt(inner.pos, "the block %s is not closed before %s at %s: a } is missing", inner.keyword(), tok.text, pos)
			}
			current = &statement{pos: pos, words: []string{tok.text}, comments: p.comments}
			inner.children, p.previous, p.comments = append(inner.children, current), current, nil
		case tok.text == "{" && (p.previous == nil || len(p.open) > maxDepth):
			return errorAt(pos, "this { has no keyword before it, or is nested too deeply")
		case tok.text == "{":
			p.previous.block = true
			p.open, p.previous, current = append(p.open, p.previous), nil, nil
		case len(p.open) == 1:
			return errorAt(pos, "this } closes no block: remove it, or add the missing { above")
		default:
			inner.comments = append(inner.comments, p.comments...)
			p.open, p.previous, p.comments, current = p.open[:len(p.open)-1], nil, nil, nil
		}
	}
	return nil
}
