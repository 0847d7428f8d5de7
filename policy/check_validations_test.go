package policy

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// TestValidations: every node that may run a resource is asked, with the parameters that
// its agent would get there, and no other node.
func TestValidations(t *testing.T) {
	in := mustFixture(t, `
		nodes n1 n2 n3
		node n4 standby
		node n5 offline
		fencer F
		template T param.level=1
		primitive free template=T param.port=80
		primitive fs
		primitive web
		group g fs web
		primitive peer
		clone c peer
		primitive pinned
		location never free on n3 -INFINITY
		free on n1: monitor failed 5
		location less free on n2 -100
		location member web on n1 -INFINITY
		location rack pinned where -INFINITY rack ne b
		location script peer where -INFINITY result ne passes
	`)
	in.Config.Nodes[1].Attributes = addPairs(nil, []string{"rack=b"})
	var got []string
	for a := range Validations(in) {
		var params []string
		for k, v := range a.Params {
			params = append(params, k+"="+v)
		}
		slices.Sort(params)
		got = append(got, strings.TrimSpace(fmt.Sprintf("%s %s %s", a.Resource, a.Node, strings.Join(params, " "))))
		if a.Task != TaskValidate || a.TimeoutMS <= 0 || a.Class == "" {
			t.Errorf("%+v", a)
		}
	}
	want := []string{
		"F n1", "F n2", "F n3", "free n1 level=1 port=80", "free n2 level=1 port=80",
		"fs n2", "fs n3", "web n2", "web n3", "peer:0 n1", "peer:0 n2", "peer:0 n3", "pinned n2",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestRuledOut(t *testing.T) {
	ruledOut := RuledOut(mustFixture(t, `
		nodes n1 n2
		node n3 standby
		primitive ip
		primitive web
		group g ip web
		primitive lb
		primitive near
		primitive tracked
		primitive peer
		clone c peer
		location directors g on n2 -INFINITY
		location script tracked where -INFINITY result ne passes
		colocation must lb with ip INFINITY
		colocation may near with ip 100
		colocation all c with g INFINITY
	`))
	var got []string
	for _, resource := range []string{"ip", "web", "lb", "near", "tracked", "peer:0", "gone"} {
		for _, node := range []string{"n1", "n2", "n3"} {
			if ruledOut(resource, node) {
				got = append(got, resource+" "+node)
			}
		}
	}
	if diff := cmp.Diff([]string{"ip n2", "web n2", "lb n2", "peer:0 n2"}, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
