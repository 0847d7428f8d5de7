package model

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/holdfast-ha/holdfast/internal/secretive"
	"github.com/holdfast-ha/holdfast/policy"
)

// Words is the unread rest of a command.
type Words []string

// Peek returns the next word, or "" at the end.
func (w *Words) Peek() string {
	if len(*w) == 0 {
		return ""
	}
	return (*w)[0]
}

// Next consumes the next word. It returns "" at the end.
func (w *Words) Next() string {
	word := w.Peek()
	*w = (*w)[min(1, len(*w)):]
	return word
}

// More reports whether words are left.
func (w *Words) More() bool { return len(*w) > 0 }

// At reports whether the next word is one of the keywords, in any case.
func (w *Words) At(keywords ...string) bool {
	return slices.Contains(keywords, strings.ToLower(w.Peek()))
}

// Take consumes the next word if it is one of the keywords.
func (w *Words) Take(keywords ...string) bool { return w.At(keywords...) && w.Next() != "" }

// Rest consumes all words.
func (w *Words) Rest() []string {
	rest := *w
	*w = nil
	return rest
}

// AtPair reports whether the next word has the form NAME=VALUE.
func (w *Words) AtPair() bool { return strings.Index(w.Peek(), "=") > 0 }

// Names consumes words up to the next pair or keyword.
func (w *Words) Names(keywords ...string) []string {
	var out []string
	for w.More() && !w.AtPair() && !w.At(keywords...) {
		out = append(out, w.Next())
	}
	return out
}

// Pairs consumes NAME=VALUE words. If names are given, it stops at any other name.
func (w *Words) Pairs(names ...string) []policy.Pair {
	var out []policy.Pair
	for w.AtPair() {
		name, value, _ := strings.Cut(w.Peek(), "=")
		if len(names) > 0 && !slices.Contains(names, name) {
			break
		}
		out = append(out, policy.Pair{Name: name, Value: value})
		w.Next()
	}
	return out
}

// Fields says where the values of named options are stored.
type Fields map[string]*string

// Fill consumes NAME=VALUE words as long as their names are among the fields.
func (w *Words) Fill(fields Fields) {
	for _, p := range w.Pairs(slices.Collect(maps.Keys(fields))...) {
		*fields[p.Name] = p.Value
	}
}

// Done fails if a word is left over.
func (w *Words) Done() error {
	if w.More() {
		return fmt.Errorf("%q is not understood", secretive.Remark(w.Peek()))
	}
	return nil
}

// CheckQuotes refuses a value in typographic quotes, as word processors and blogs
// produce them. They would silently become a part of the value.
func CheckQuotes(word string) error {
	name, value, _ := strings.Cut(word, "=")
	if strings.IndexAny(value, "“”„″‘’") == 0 {
		return fmt.Errorf(`the value of %s begins with a typographic quote: write " instead`, name)
	}
	return nil
}

// Score translates the spellings of a score, and reports whether the word is one.
func Score(word string) (string, bool) {
	switch strings.ToLower(word) {
	case "inf", "+inf", "infinity", "+infinity", "mandatory":
		return "INFINITY", true
	case "-inf", "-infinity":
		return "-INFINITY", true
	case "advisory":
		return "0", true
	}
	_, err := strconv.ParseInt(word, 10, 64)
	return word, err == nil
}

// Role gives a role its current name. Other words stay as they are.
func Role(word string) string {
	switch strings.ToLower(word) {
	case "master", "promoted":
		return "Promoted"
	case "slave", "unpromoted":
		return "Unpromoted"
	case "started":
		return "Started"
	case "stopped":
		return "Stopped"
	}
	return word
}

// OrderKind gives the kind of an ordering its usual case, and reports whether the
// word is one.
func OrderKind(word string) (string, bool) {
	for _, kind := range []string{"Mandatory", "Optional", "Serialize"} {
		if strings.EqualFold(word, kind) {
			return kind, true
		}
	}
	return word, false
}

// SetFields are the options of a resource set.
func SetFields(s *policy.ResourceSet) Fields {
	return Fields{
		"sequential": &s.Sequential, "require-all": &s.RequireAll, "action": &s.Action, "role": &s.Role,
		"ordering": &s.Ordering, "score": &s.Score, "kind": &s.Kind,
	}
}

// Pattern returns a regular expression that is compiled on first use. The importer
// is linked into every crm command, and must not slow down their start.
func Pattern(expression string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expression) })
}
