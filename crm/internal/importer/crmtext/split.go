package crmtext

import (
	"errors"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/holdfast-ha/holdfast/crm/internal/importer/model"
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
		return nil, "", errors.New("a backslash at the end of the line quotes nothing")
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
}

// Prompt matches the prompt of crmsh in a pasted session.
var Prompt = model.Pattern(`(?m)^[ \t]*crm\([^)\n]*\)[\w ]*# *`)

var (
	// clause matches a line that can only continue a statement, even if the
	// backslash before it has been lost.
	clause = model.Pattern(`^((params|op|operations|attributes|rule)\s|((meta|utilization)\s+)?[\w-]+=)`)

	// builtInAttribute matches a continuation line that only looks like a comment.
	builtInAttribute = model.Pattern(`^#(uname|id|kind|is_dc|role|cluster-name|site-name|ra-version|health)\b`)
)

// lines joins continuation lines. A comment inside a statement comes before it.
func lines(text string) (out []line, complete bool) {
	var parts []string
	start, continued := 0, false
	flush := func() {
		if len(parts) > 0 {
			out = append(out, line{start, strings.Join(parts, "")})
		}
		parts = nil
	}
	for i, raw := range strings.Split(strings.TrimRight(Prompt().ReplaceAllString(text, ""), " \t\n"), "\n") {
		trimmed := strings.TrimSpace(raw)
		switch {
		case trimmed == "":
			continued = false
			continue
		case trimmed[0] == '#' && (!continued || !builtInAttribute().MatchString(trimmed)):
			if !continued {
				flush()
			}
			out = append(out, line{i, trimmed})
			continue
		case continued:
		case len(parts) > 0 && clause().MatchString(trimmed):
			parts = append(parts, " ")
		default:
			flush()
			start = i
		}
		raw, continued = strings.CutSuffix(strings.TrimRightFunc(raw, unicode.IsSpace), `\`)
		parts = append(parts, raw)
	}
	flush()
	return out, !continued
}
