package repotest

import (
	"go/ast"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"unicode/utf8"
)

// longestMessage is two lines of a terminal. What does not fit belongs in the explanation of the message's code.
const longestMessage = 160

// aValue stands for what a message is given when it is printed, such as a name.
const aValue = "XXXXXXXX"

var (
	// helpFields hold the help of a command or an agent, and the explanation of a code.
	helpFields = []string{"Long", "Example", "Meaning", "Remedy", "meaning", "remedy"}
	// manualPages hold the text of 'man crm'.
	manualPages = []string{"crm/cli/man.go", "crm/cli/manlanguage.go"}

	prose      = regexp.MustCompile(`( [a-z]+,?){5} `) // which no query, pattern or command line has
	formatVerb = regexp.MustCompile(`%[-+#0-9.\[\]*]*[a-z]`)
)

func tooLong(line string) bool {
	return utf8.RuneCountInString(line) > longestMessage && prose.MatchString(line)
}

// TestMessagesAreShort measures the texts and formats in the code.
func TestMessagesAreShort(t *testing.T) {
	for _, f := range sources(t) {
		if slices.Contains(manualPages, f.path) {
			continue
		}
		ast.Inspect(f.ast, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.KeyValueExpr:
				return !slices.Contains(helpFields, types.ExprString(n.Key))
			case *ast.AssignStmt:
				field, ok := n.Lhs[0].(*ast.SelectorExpr)
				return !ok || !slices.Contains(helpFields, field.Sel.Name)
			case *ast.BasicLit, *ast.BinaryExpr:
				lines := strings.Split(asPrinted(n.(ast.Expr)), "\n")
				if i := slices.IndexFunc(lines, tooLong); i >= 0 {
					t.Errorf("%s: %d characters, of at most %d: %s", f.path, utf8.RuneCountInString(lines[i]), longestMessage, lines[i])
					return false
				}
			}
			return true
		})
	}
}

// asPrinted is a text or a sum of texts, with aValue for all that is not constant.
func asPrinted(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.BasicLit:
		if text, err := strconv.Unquote(e.Value); err == nil {
			return formatVerb.ReplaceAllStringFunc(text, func(verb string) string {
				if strings.HasSuffix(verb, "d") {
					return "99"
				}
				return aValue
			})
		}
	case *ast.BinaryExpr:
		if e.Op == token.ADD {
			return asPrinted(e.X) + asPrinted(e.Y)
		}
	}
	return aValue
}

var (
	// notAMessage are a golden's comments, XML, JSON and HCL, lists of fields, the words of HCL's parser, and lines in the form of Pacemaker's tools.
	notAMessage = regexp.MustCompile(`^[#<{]|^[\w-]+ += |^\w+\.\w+: |cannot be read: |exitreason=|last-failed=`)
	position    = regexp.MustCompile(`^\S+:\d+: `)
)

// TestRecordedMessagesAreShort measures the output in goldens, where messages are put together and have real values.
func TestRecordedMessagesAreShort(t *testing.T) {
	measured := 0
	err := filepath.WalkDir(filepath.Join(root, "crm"), func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.Contains(name, "testdata") || path.Ext(name) != ".txt" && path.Ext(name) != ".txtar" {
			return err
		}
		text, err := os.ReadFile(name)
		for line := range strings.Lines(string(text)) {
			if line = position.ReplaceAllString(strings.TrimSpace(line), ""); tooLong(line) && !notAMessage.MatchString(line) {
				t.Errorf("%s: %d characters, of at most %d: %s", name, utf8.RuneCountInString(line), longestMessage, line)
			}
		}
		measured++
		return err
	})
	if err != nil || measured < 50 {
		t.Fatalf("%d goldens measured: %v", measured, err)
	}
}
