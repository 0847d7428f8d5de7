package repotest

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
	"strings"
	"testing"
)

// onlyIn reports each source file in which matches finds a node, unless the file is listed with its reason.
// A listed file without a match is reported too, so that neither the list nor matches can become stale.
func onlyIn(t *testing.T, allowed map[string]string, complaint string, matches func(ast.Node) bool) {
	t.Helper()
	found := map[string]bool{}
	for _, f := range sources(t) {
		for n := range ast.Preorder(f.ast) {
			if matches(n) {
				found[f.path] = true
			}
		}
		if found[f.path] && allowed[f.path] == "" {
			t.Errorf("%s %s", f.path, complaint)
		}
	}
	for path := range allowed {
		if !found[path] {
			t.Errorf("%s is allowed, but has no match", path)
		}
	}
}

func TestOnlyTheRunnerSignalsProcessGroups(t *testing.T) {
	onlyIn(t, map[string]string{
		"internal/program/run.go":           "the runner",
		"internal/proc/family.go":           "finds the groups in /proc; they need not be children",
		"agents/ocf/orphans.go":             "the group was started by an earlier daemon",
		"agents/postgres/end.go":            "the groups are led by the server's children",
		"crm/hosts/enter.go":                "the released method Lab.Command returns an *exec.Cmd",
		"crm/internal/lab/session.go":       "forwards a hang-up to a login session, also after its leader has exited",
		"crm/internal/lab/guest/command.go": "does the same inside a virtual machine",
	}, "signals a process group: use program.Command", func(n ast.Node) bool {
		call, ok := n.(*ast.CallExpr)
		if !ok || len(call.Args) != 2 || !strings.HasSuffix(types.ExprString(call.Fun), ".Kill") {
			return false
		}
		target, ok := call.Args[0].(*ast.UnaryExpr)
		toGroup := ok && target.Op == token.SUB
		onlyProbes := types.ExprString(call.Args[1]) == "0"
		return toGroup && !onlyProbes
	})
}

// A capped buffer is recognized as a Write method that appends to a slice, and cuts one with min or max.
func TestOneCappedBuffer(t *testing.T) {
	onlyIn(t, map[string]string{
		"internal/program/buffer.go":     "the buffer",
		"crm/internal/lab/vm/console.go": "searches all output for a kernel panic before it drops any",
	}, "has its own capped buffer: use program.Buffer", func(n ast.Node) bool {
		method, ok := n.(*ast.FuncDecl)
		if !ok || method.Recv == nil || method.Name.Name != "Write" {
			return false
		}
		var stores, cuts, limits bool
		for n := range ast.Preorder(method) {
			switch n := n.(type) {
			case *ast.CallExpr:
				name := types.ExprString(n.Fun)
				stores = stores || name == "append" || strings.HasSuffix(name, "Buffer.Write")
				limits = limits || name == "min" || name == "max"
			case *ast.SliceExpr:
				cuts = true
			}
		}
		return stores && cuts && limits
	})
}

// A cancellable sleep is recognized as a select that waits only for a context and for time.After or a timer.
func TestOneCancellableSleep(t *testing.T) {
	onlyIn(t, map[string]string{
		"internal/sleep/sleep.go": "the sleep",
	}, "has its own cancellable sleep: use sleep.For", func(n ast.Node) bool {
		choice, ok := n.(*ast.SelectStmt)
		if !ok || len(choice.Body.List) != 2 {
			return false
		}
		var awaited []string
		for _, clause := range choice.Body.List {
			if receive, ok := clause.(*ast.CommClause).Comm.(*ast.ExprStmt); ok {
				awaited = append(awaited, types.ExprString(receive.X))
			}
		}
		isContext := func(s string) bool { return strings.HasSuffix(s, ".Done()") }
		isTimer := func(s string) bool { return strings.HasPrefix(s, "<-time.After(") || s == "<-timer.C" }
		return slices.ContainsFunc(awaited, isContext) && slices.ContainsFunc(awaited, isTimer)
	})
}
