package repotest

import (
	"go/ast"
	"slices"
	"testing"
)

// mayScanPairs lists the files and directories that may loop over the name-value pairs of a set, each with its reason.
var mayScanPairs = []struct{ path, why string }{
	{"policy", "the engine defines what the pairs mean"},
	{"crm/internal/language/static", "the one reader of the configuration"},
	{"crm/config", "decodes, encodes and compares the pairs as they are written"},
	{"crm/cib", "converts the pairs from and to XML"},
	{"crm/crmsh", "writes the pairs as configuration text"},
	{"crm/internal/migrate/importer", "translates the pairs of other programs"},
	{"crm/internal/migrate/adopt/export.go", "returns each option to the set in which Pacemaker had it"},
	{"crm/internal/access/grant/outline.go", "replaces every value with a placeholder"},
	{"crm/internal/cmd/configure/property.go", "overwrites the options that agents maintain"},
	{"crm/internal/observe/health/deferred.go", "rewrites maintenance settings to predict the end of maintenance"},
	{"crm/internal/language/lint/config.go", "detects references, and reads no value"},
	{"crm/state/fencedevices.go", "compares two versions of a device set by set"},
}

// scansPairs reports whether a node is a loop over a field named Pairs, or a search of that field by package slices.
func scansPairs(n ast.Node) bool {
	isPairs := func(e ast.Expr) bool {
		field, ok := e.(*ast.SelectorExpr)
		return ok && field.Sel.Name == "Pairs"
	}
	switch n := n.(type) {
	case *ast.RangeStmt:
		return isPairs(n.X)
	case *ast.CallExpr:
		f, ok := n.Fun.(*ast.SelectorExpr)
		searches := ok && slices.Contains([]string{"ContainsFunc", "IndexFunc", "All", "Values", "Backward"}, f.Sel.Name)
		return searches && slices.ContainsFunc(n.Args, isPairs)
	}
	return false
}

// A loop that looks for a name has its own idea of scores, rules, templates and defaults, and disagrees with the engine.
func TestOnlyTheViewReadsPairs(t *testing.T) {
	used := map[string]bool{}
	for _, f := range sources(t) {
		scans := false
		for n := range ast.Preorder(f.ast) {
			scans = scans || scansPairs(n)
		}
		if !scans {
			continue
		}
		if i := slices.IndexFunc(mayScanPairs, func(x struct{ path, why string }) bool { return within(f.path, x.path) }); i >= 0 {
			used[mayScanPairs[i].path] = true
		} else {
			t.Errorf("%s loops over Pairs: read values with crm/internal/language/static, or list a writer in mayScanPairs", f.path)
		}
	}
	for _, x := range mayScanPairs {
		if !used[x.path] {
			t.Errorf("%s no longer loops over Pairs: remove it from mayScanPairs", x.path)
		}
	}
}
