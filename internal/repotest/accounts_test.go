package repotest

import (
	"go/ast"
	"go/types"
	"strings"
	"testing"
)

func TestAccountsAreLookedUpThroughNSS(t *testing.T) {
	for _, f := range sources(t) {
		ast.Inspect(f.ast, func(n ast.Node) bool {
			s, ok := n.(*ast.SelectorExpr)
			if ok && f.dir != "internal/nss" && (s.Sel.Name == "GroupIds" || strings.HasPrefix(types.ExprString(s), "user.Lookup")) {
				t.Errorf("%s: %s finds only local accounts in a static binary; use internal/nss", f.path, types.ExprString(s))
			}
			return true
		})
	}
}
