package check

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/holdfast-ha/holdfast/internal/lists"
)

// Text writes checks as one line, which [Parse] reads. Equal checks give equal text.
func Text(checks ...Check) string {
	return strings.Join(lists.Map(checks, Check.String), "; ")
}

// String is the kind and the arguments that were given.
func (c Check) String() string {
	words := []string{string(c.Kind)}
	for _, name := range ArgumentNames(c.Kind) {
		value, given := c.args[name]
		if !given {
			continue
		}
		if quoted := strconv.Quote(value); value == "" || strings.ContainsAny(value, " ;") || quoted != `"`+value+`"` {
			value = quoted
		}
		words = append(words, name+"="+value)
	}
	return strings.Join(words, " ")
}

// Parse reads checks in the form KIND NAME=VALUE …, separated by semicolons. A value with blanks
// or semicolons is quoted as in Go.
func Parse(text string) ([]Check, error) {
	var checks []Check
	for rest := strings.TrimLeft(text, " ;"); rest != ""; rest = strings.TrimLeft(rest, " ;") {
		var kind string
		var args map[string]string
		var err error
		kind, rest = bareWord(rest)
		if args, rest, err = parseArguments(rest); err != nil {
			return nil, fmt.Errorf("check %q: %w", kind, err)
		}
		c, problems := New(Kind(kind), args)
		if len(problems) > 0 {
			return nil, errors.New(problems[0].Text)
		}
		checks = append(checks, c)
	}
	return checks, nil
}

// parseArguments reads up to the next semicolon.
func parseArguments(text string) (args map[string]string, rest string, err error) {
	args = map[string]string{}
	for rest = strings.TrimLeft(text, " "); rest != "" && rest[0] != ';'; rest = strings.TrimLeft(rest, " ") {
		word, _ := bareWord(rest)
		name, _, ok := strings.Cut(word, "=")
		if _, twice := args[name]; !ok || twice {
			return nil, "", fmt.Errorf("%q: write each argument once, as NAME=VALUE", word)
		}
		if rest = rest[len(name)+1:]; !strings.HasPrefix(rest, `"`) {
			args[name], rest = bareWord(rest)
			continue
		}
		quoted, err := strconv.QuotedPrefix(rest)
		if err != nil {
			return nil, "", fmt.Errorf("the value of %s has no closing quote", name)
		}
		args[name], _ = strconv.Unquote(quoted) // QuotedPrefix has checked it
		rest = rest[len(quoted):]
	}
	return args, rest, nil
}

func bareWord(text string) (word, rest string) {
	if i := strings.IndexAny(text, " ;"); i >= 0 {
		return text[:i], text[i:]
	}
	return text, ""
}
