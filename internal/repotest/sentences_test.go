package repotest

import (
	"go/ast"
	"go/token"
	"go/types"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// sentenceFields hold text for people.
var sentenceFields = []string{"Text", "Title", "Message", "Reason", "ExitReason", "Why", "What", "LastError", "Headline"}

// sentenceVariables are taken to hold such text where they are searched for several words.
var sentenceVariables = []string{"text", "why", "reason", "message", "title", "note", "warning"}

// searches are the functions of package strings that look into a text.
var searches = regexp.MustCompile(`^(Contains|Has(Pre|Suf)fix|Cut((Pre|Suf)fix)?|Trim(Pre|Suf)fix|(Last)?Index|Split|Replace(All)?)$`)

// foreignTexts are searched although their fields have such names, because others wrote them.
var foreignTexts = map[string]string{
	"agents/contract/params.go r.Reason":                  "the contract tests that an agent's message names the parameter",
	"agents/contract/params.go p.Text":                    "the same",
	"agents/internal/replicated/reach.go err.Error()":     "Go's dialer",
	"agents/postgres/invalidvalue.go text":                "PostgreSQL",
	"agents/postgres/nextstart.go err.Error()":            "PostgreSQL",
	"agents/postgres/serverlog.go text":                   "PostgreSQL",
	"crm/internal/change/precheck/judge.go a.Reason":      "an OCF agent, which names a missing path only in its words",
	"crm/internal/service/lb/lbcheck/directors.go a.Text": "the kernel",
	"crm/internal/change/ops/formernodes.go d.Text":       "a document of the configuration",
	"crm/internal/cmd/configure/overrides.go d.Text":      "a document of the configuration",
	"crm/internal/service/lb/lbcmd/lb.go s.Reason":        "the first and the latest answer of a server",
	"membership/identity/tlsconfig.go op.Err.Error()":     "Go's TLS has no types for these alerts",
	"membership/identity/tlsconfig.go err.Error()":        "the same",
}

// TestSentencesAreNotReadBack keeps rewording safe: a program branches on a code or a field. The sentences that
// released versions have stored or send are read in files named legacy.go.
func TestSentencesAreNotReadBack(t *testing.T) {
	used := map[string]bool{}
	for _, f := range sources(t) {
		if path.Base(f.path) == "legacy.go" {
			continue
		}
		ast.Inspect(f.ast, func(n ast.Node) bool {
			if subject := readsSentence(n); subject != nil {
				place := f.path + " " + types.ExprString(subject)
				if used[place] = true; foreignTexts[place] == "" {
					t.Errorf("%s: %s reads a sentence back; use a code or a field", f.path, types.ExprString(n.(ast.Expr)))
				}
			}
			return true
		})
	}
	for place := range foreignTexts {
		if !used[place] {
			t.Errorf("the exception for %s is not needed", place)
		}
	}
}

var (
	aWord     = regexp.MustCompile(`\pL`)
	blank     = regexp.MustCompile(`^\s+$`)
	separator = regexp.MustCompile(`^[:;] $`) // by which a sentence is cut into its parts
	twoWords  = regexp.MustCompile(`\pL \pL`)
)

// readsSentence returns the sentence that an expression searches or compares with a literal, or nil.
func readsSentence(n ast.Node) ast.Expr {
	var subject, pattern ast.Expr
	trims := false // a separator that nothing follows
	switch n := n.(type) {
	case *ast.CallExpr:
		if fn, ok := n.Fun.(*ast.SelectorExpr); ok && types.ExprString(fn.X) == "strings" && searches.MatchString(fn.Sel.Name) {
			subject, pattern, trims = n.Args[0], n.Args[1], strings.HasPrefix(fn.Sel.Name, "Trim")
		}
	case *ast.BinaryExpr:
		if (n.Op == token.EQL || n.Op == token.NEQ) && literal(n.Y, twoWords) {
			subject, pattern = n.X, n.Y
		}
	}
	if call, ok := subject.(*ast.CallExpr); ok && len(call.Args) == 0 {
		if fn, ok := call.Fun.(*ast.SelectorExpr); ok && fn.Sel.Name == "Error" && !literal(pattern, blank) {
			return subject
		}
	}
	switch s := subject.(type) {
	case *ast.SelectorExpr:
		if _, isLiteral := pattern.(*ast.BasicLit); slices.Contains(sentenceFields, s.Sel.Name) && (!isLiteral || literal(pattern, aWord) || literal(pattern, separator) && !trims) {
			return subject
		}
	case *ast.Ident:
		if slices.Contains(sentenceVariables, s.Name) && literal(pattern, twoWords) {
			return subject
		}
	}
	return nil
}

func literal(e ast.Expr, matching *regexp.Regexp) bool {
	lit, ok := e.(*ast.BasicLit)
	if !ok {
		return false
	}
	text, err := strconv.Unquote(lit.Value)
	return err == nil && matching.MatchString(text)
}
