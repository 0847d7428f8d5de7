package repotest

import (
	"fmt"
	"go/ast"
	"go/token"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// nonstandard lists wording that administrators would not search for, with the term to use instead.
var nonstandard = []struct{ pattern, instead string }{
	{`mend(s|ed|ing)?`, "fix"},
	{`folders?`, "directory"},
	{`can not`, "cannot"},
	{`anew`, "again"},
	{`figures`, "metrics"},
	{`processors?`, "CPU"},
	{`under way`, "in progress"},
	{`in(to)? force`, "active, applied"},
	{`at once`, "immediately, concurrently"},
	{`by hand`, "manually"},
	{`go(es)? on`, "continue"},
	{`ma(kes?|de) up`, "generate"},
	{`left alone`, "unmanaged, unchanged"},
	{`way back`, "return path"},
	{`rights`, "permissions"},
	{`judg(e|es|ed|ing)`, "check"},
	{`remarks?`, "warning, note"},
	{`ailments?`, "fault"},
	{`(first|second|third) release`, "the version number"},
	{`%[.0-9]*[qs] is no`, "is not a"},
}

// notProse matches code spans, link targets, "no longer", and Go names in package comments and examples.
var notProse = regexp.MustCompile("`[^`\n]*`|\\]\\([^)]*\\)|is no longer|^Package \\w+|\tJudge:")

// fixedTexts are parsed by older nodes, or become part of the replicated state, which must be equal on all versions.
var fixedTexts = []string{"can not start again on this node", "confirmed by hand"}

func TestTextsUseStandardVocabulary(t *testing.T) {
	var alternatives []string
	for i, row := range nonstandard {
		alternatives = append(alternatives, fmt.Sprintf("(?P<w%d>%s)", i, row.pattern))
	}
	// A word that is part of a path, flag or identifier is a name, and may have been released.
	words := regexp.MustCompile(`(?:^|[\s(>*])(?:` + strings.Join(alternatives, "|") + `)(?:$|[\s,;:)<*?]|\.(?:\s|$))`)
	check := func(name, text string) {
		for _, m := range words.FindAllStringSubmatch(strings.ToLower(notProse.ReplaceAllString(text, " _ ")), -1) {
			for i, row := range nonstandard {
				if found := m[words.SubexpIndex(fmt.Sprint("w", i))]; found != "" {
					t.Errorf("%s: %q; use: %s", name, found, row.instead)
				}
			}
		}
	}
	for _, f := range sources(t) {
		if name := path.Base(f.path); name == "legacy.go" || name == "deprecated.go" { // released text
			continue
		}
		check(f.path, f.ast.Doc.Text())
		ast.Inspect(f.ast, func(n ast.Node) bool {
			if lit, ok := n.(*ast.BasicLit); ok && lit.Kind == token.STRING && strings.Contains(lit.Value, " ") {
				if text, _ := strconv.Unquote(lit.Value); !slices.Contains(fixedTexts, text) {
					check(f.path, text)
				}
			}
			return true
		})
	}
	for _, pattern := range []string{"*.md", "docs/*.md", "docs/*/*.md", "examples/*/*.hcl", "crm/internal/web/dashboard/templates/*"} {
		names, _ := fs.Glob(os.DirFS(root), pattern)
		if len(names) == 0 {
			t.Errorf("no file matches %s", pattern)
		}
		for _, name := range names {
			check(name, repositoryFile(t, name))
		}
	}
}
