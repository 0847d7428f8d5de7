package repotest

import (
	"go/ast"
	"go/types"
	"regexp"
	"testing"
)

const backendAdapter = "crm/internal/node/backend/adapter.go"

// backendName matches the types of a backend and the fields that hold one.
var backendName = regexp.MustCompile(`\b([bB]ackend|Extended|ExtendedBackend)$`)

// A feature that is found by a type assertion disappears silently when its signature changes.
func TestOnlyTheAdapterAssertsBackendTypes(t *testing.T) {
	inAdapter := 0
	for _, f := range sources(t) {
		declared := map[string]bool{}
		ast.Inspect(f.ast, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.Field:
				for _, name := range n.Names {
					declared[name.Name] = backendName.MatchString(types.ExprString(n.Type))
				}
			case *ast.TypeAssertExpr:
				if x := types.ExprString(n.X); !declared[x] && !backendName.MatchString(x) {
					break
				}
				if f.path == backendAdapter {
					inAdapter++
				} else {
					t.Errorf("%s: type assertion on %s; add a field to backend.Services instead", f.path, types.ExprString(n.X))
				}
			}
			return true
		})
	}
	if inAdapter == 0 {
		t.Errorf("the test did not detect the assertions in %s", backendAdapter)
	}
}
