package crmtext

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/holdfast-ha/holdfast/crm/internal/migrate/importer/model"
)

// Split divides a line into words and a trailing comment. Quotes and backslashes
// work as in a POSIX shell. A "#" at the beginning of a word starts the comment,
// unless a lower-case letter follows, as in the attribute #uname.
func Split(text string) (words []string, comment string, err error) {
	var word strings.Builder
	open, quote, escaped := false, rune(0), false
	end := func() {
		if open {
			words = append(words, word.String())
		}
		word.Reset()
		open = false
	}
	for i, c := range text {
		switch {
		case escaped:
			if quote != 0 && c != quote && c != '\\' {
				word.WriteByte('\\')
			}
			word.WriteRune(c)
			escaped = false
		case c == '\\' && quote != '\'':
			escaped, open = true, true
		case quote != 0 && c == quote:
			quote = 0
		case quote != 0:
			word.WriteRune(c)
		case c == '"' || c == '\'':
			quote, open = c, true
		case unicode.IsSpace(c): // includes the no-break spaces of web pages
			end()
		case c == '#' && !open && (i+1 == len(text) || text[i+1] < 'a' || text[i+1] > 'z'):
			return words, text[i+1:], nil
		default:
			word.WriteRune(c)
			open = true
			if err := typographic(c, word.String()); err != nil {
				return nil, "", err
			}
		}
	}
	if quote != 0 {
		return nil, "", errors.New("a quote is not closed")
	}
	if escaped {
		return nil, "", errors.New("the line ends with a backslash that has no character to escape")
	}
	end()
	return words, "", nil
}

// typographic checks the unquoted character c, with which word ends so far.
func typographic(c rune, word string) error {
	if c < utf8.RuneSelf || !strings.HasSuffix(word, "="+string(c)) {
		return nil
	}
	return model.CheckQuotes(word)
}

// line is a statement with its continuation lines joined, or a comment.
type line struct {
	number int // counted from 0
	text   string
	repair string // what was guessed in joining it, if anything
}

var (
	// clause matches a line that can only continue a statement, even if the
	// backslash before it has been lost.
	clause = model.Pattern(`^((params|meta|utilization|op|op_params|op_meta|operations|attributes|rule|and|or|select|to|read|write|deny)(\s|$)|[^\s=]+=|\S+:(\s|$)|(attr|pattern):|[(\[{}\])<"'])`)

	// levelCommand matches commands of the levels "resource" and "node" that begin like a clause.
	levelCommand = model.Pattern(`^(meta|utilization)\s+[^\s=]+\s+(set|delete|show)\b`)

	brokenStart = model.Pattern(`=\S+ +([\w-]+)$`)
	brokenRest  = model.Pattern(`^[\w-]+=`)

	// builtInAttribute matches a continuation line that only looks like a comment.
	builtInAttribute = model.Pattern(`^#(uname|id|kind|is_dc|role|cluster-name|site-name|ra-version|health)\b`)
)

// joiner joins the lines of statements, and repairs what copying has done to them.
type joiner struct {
	out       []line
	parts     []string // of the statement so far
	comments  []line   // after the last part; they are inside the statement if another part follows
	current   line
	continued bool // its last line ends with a backslash
}

// lines joins continuation lines. A comment inside a statement comes before it.
func lines(text string) (out []line, complete bool) {
	j := &joiner{}
	for i, raw := range strings.Split(strings.TrimRight(text, " \t\n"), "\n") {
		j.add(i, raw)
	}
	j.flush()
	return j.out, !j.continued
}

func (j *joiner) flush() {
	if len(j.parts) > 0 {
		j.current.text = strings.Join(j.parts, "")
		j.out = append(j.out, j.current)
	}
	j.parts = nil
	j.flushComments()
}

func (j *joiner) flushComments() {
	j.out, j.comments = append(j.out, j.comments...), nil
}

func (j *joiner) add(number int, raw string) {
	switch trimmed := strings.TrimSpace(raw); {
	case trimmed == "":
		j.continued = false
		return
	case trimmed[0] == '#' && !(builtInAttribute().MatchString(trimmed) && (j.continued || j.expectsMore())):
		if j.comments = append(j.comments, line{number: number, text: trimmed}); j.continued {
			j.flushComments()
		}
		return
	case j.continued && j.beginsStatement(raw):
		j.flush()
		j.current = line{number: number, repair: "the previous line ends with a backslash, but this line is read as a separate statement"}
	case j.continued:
	case j.endsBrokenWord(raw):
		name, _, _ := strings.Cut(raw, "=")
		words := strings.Fields(j.parts[len(j.parts)-1])
		j.current.repair = fmt.Sprintf("a line ends in the middle of a word, which is read as %q", words[len(words)-1]+name)
	case j.lostBackslash(raw):
		j.parts = append(j.parts, " ")
	default:
		j.flush()
		j.current = line{number: number}
	}
	j.flushComments()
	raw, j.continued = strings.CutSuffix(strings.TrimRightFunc(raw, unicode.IsSpace), `\`)
	j.parts = append(j.parts, raw)
}

// unfinished matches a line whose last word cannot end a statement.
var unfinished = model.Pattern(`(^|\s)(op|rule|and|or|defined|not_defined|(?i:[-+]?(inf|infinity|\d+)|mandatory|optional|serialize):|rule\s.*:)\s*$`)

func (j *joiner) expectsMore() bool {
	return len(j.parts) > 0 && unfinished().MatchString(j.parts[len(j.parts)-1])
}

// lostBackslash reports whether a line continues the statement although no backslash precedes it: the line is
// a clause, or it is indented below a definition and does not begin a command.
func (j *joiner) lostBackslash(raw string) bool {
	trimmed := strings.TrimSpace(raw)
	if len(j.parts) == 0 || levelCommand().MatchString(trimmed) {
		return false
	}
	if clause().MatchString(trimmed) || j.expectsMore() && !unmistakable().MatchString(trimmed) {
		return true
	}
	first, words := model.Words(strings.Fields(j.parts[0])), model.Words(strings.Fields(raw))
	_, defines := Keyword(first.Peek())
	entersLevel := len(first) == 1 && first.At("node")
	isCommand := Begins(words.Peek()) || isPassive(words) || words.At(changing...)
	return defines && !entersLevel && !isCommand && indentOf(raw) > indentOf(j.parts[0])
}

func indentOf(text string) int { return len(text) - len(strings.TrimLeftFunc(text, unicode.IsSpace)) }

// unmistakable matches the beginnings of lines that can continue no statement.
var unmistakable = model.Pattern(`^((commit|verify|show|end|up|quit|exit|bye)(\s+(force|replace|changed))?$|(primitive|property|rsc_defaults|op_defaults|fencing_topology|colocation|location|order|group|clone|ms|delete)\s+\S)`)

// beginsStatement recognises the statement after one whose last line was deleted, so that a
// backslash is left over: it is at the margin, and has a keyword that comes after indented lines or is unmistakable.
func (j *joiner) beginsStatement(raw string) bool {
	words, margin := strings.Fields(raw), indentOf(j.parts[0])
	_, known := Keyword(words[0])
	afterIndented := known && len(words) > 1 && indentOf(j.parts[len(j.parts)-1]) > margin
	return indentOf(raw) <= margin && (afterIndented || unmistakable().MatchString(strings.TrimSpace(raw)))
}

// endsBrokenWord recognises the rest of NAME=VALUE after a terminal has wrapped a long line
// within the name.
func (j *joiner) endsBrokenWord(raw string) bool {
	const narrowest = 80
	if len(j.parts) == 0 || len(j.parts[len(j.parts)-1]) < narrowest {
		return false
	}
	start := brokenStart().FindStringSubmatch(j.parts[len(j.parts)-1])
	return start != nil && !slices.Contains([]string{"params", "meta", "utilization", "attributes", "op_params", "op_meta"}, start[1]) && brokenRest().MatchString(raw)
}
