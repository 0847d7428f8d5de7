package state

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"
)

// unaudited are the commands that write no audit record. Daemons and the controller propose them to report facts or to
// act on them. TestFencing changes nothing, and the history derives the event for a person's EndMove from the command.
var unaudited = strings.Fields(`Lost Left Watched SetFaults Regained SetUnwatched Wake Woken Unfence Unfenced TestFencing FenceTested
	RenameAttribute EndMove SetVerdicts Orders Report Delivered ReportRoll Unapplied Repair Alerted`)

func (r row[T]) applyName() string {
	name := runtime.FuncForPC(reflect.ValueOf(r.apply).Pointer()).Name()
	return name[strings.LastIndexByte(name, '.')+1:]
}

// transitionCalls returns, for each method of a transition, the methods of the transition that it uses.
func transitionCalls(t *testing.T) map[string][]string {
	calls := map[string][]string{}
	paths, _ := filepath.Glob("*.go")
	for _, path := range paths {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range file.Decls {
			f, isFunc := d.(*ast.FuncDecl)
			if !isFunc || f.Recv == nil {
				continue
			}
			for n := range ast.Preorder(f) {
				if s, ok := n.(*ast.SelectorExpr); ok {
					if receiver, ok := s.X.(*ast.Ident); ok && receiver.Name == "t" {
						calls[f.Name.Name] = append(calls[f.Name.Name], s.Sel.Name)
					}
				}
			}
		}
	}
	return calls
}

func TestEachAdministrativeCommandIsAudited(t *testing.T) {
	calls := transitionCalls(t)
	for _, k := range commands {
		reached := []string{k.(interface{ applyName() string }).applyName()}
		for i := 0; i < len(reached); i++ {
			for _, name := range calls[reached[i]] {
				if !slices.Contains(reached, name) {
					reached = append(reached, name)
				}
			}
		}
		name := k.carries().Elem().Name()
		if audits, exempt := slices.Contains(reached, "audit"), slices.Contains(unaudited, name); audits == exempt {
			t.Errorf("%s: writes an audit record: %v; is listed as unaudited: %v", name, audits, exempt)
		}
	}
}
