package repotest

import (
	"go/ast"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// retiredWords are metaphors that stay out of names, each with the term to use instead.
var retiredWords = []struct{ words, instead string }{
	{"door knock knocked knocking", "readmission, probe"},
	{"bury buried exhume", "confirmed off"},
	{"wish wishes pursue pursuit", "takeover request, preference"},
	{"vow vows", "watchdog promise"},
	{"dog", "watchdog"},
	{"aim aims", "target"},
	{"shot shots shoot hunted condemns condemned", "fence, fencing attempt"},
	{"dark", "still off"},
	{"ward wards care", "monitored resource"},
	{"bell", "notifier"},
	{"seat seats", "slot, member"},
	{"patience", "timeout"},
	{"mood moods moody", "fault"},
	{"linger farewell parting", "removal notice"},
	{"stranger strangers", "unknown peer"},
}

// allowedNames are two released struct fields, which cannot have aliases, and the kernel's
// SO_LINGER.
var allowedNames = []string{"Dark", "Shot", "Linger", "SetsockoptLinger"}

var wordOfName = regexp.MustCompile(`[A-Z]?[a-z]+`)

func TestNamesAvoidRetiredWords(t *testing.T) {
	instead := map[string]string{}
	for _, row := range retiredWords {
		for word := range strings.FieldsSeq(row.words) {
			instead[word] = row.instead
		}
	}
	for _, f := range sources(t) {
		if path.Base(f.path) == "deprecated.go" {
			continue
		}
		names := map[string]bool{f.path: true}
		ast.Inspect(f.ast, func(n ast.Node) bool {
			if id, ok := n.(*ast.Ident); ok && !slices.Contains(allowedNames, id.Name) {
				names[id.Name] = true
			}
			return true
		})
		for name := range names {
			for _, word := range wordOfName.FindAllString(name, -1) {
				if term := instead[strings.ToLower(word)]; term != "" {
					t.Errorf("%s: %s contains %q; use a plain term, such as: %s", f.path, name, word, term)
				}
			}
		}
	}
}
