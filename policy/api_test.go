package policy

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/internal/mapkeys"
)

// TestSmallFunctions covers the exported helpers that no decision calls.
func TestSmallFunctions(t *testing.T) {
	in := mustFixture(t, `
		nodes n1 n2
		node n2 online kind=remote
		configured n1 site=a
		values n1.attributes site=b when date gt start=2020-01-01
		attribute n2 load=5
		template T param.user=www priority=1
		primitive web template=T param.port=80
		values web.params zone=east when site eq b
		values web.params busy=yes when load gt 3
		values web.params named=yes when #cluster-name eq c
		option cluster-name=c
		primitive db param.port=1 monitor=10s
		group g db
		clone c g
		location l web where 1 site eq a and ( load gt 1 or date gt start=2020-01-01 )
		colocation k web with c 1
		order o c then web
		ticket T web
		granted T
	`)
	c := in.Config
	evaluate := func(e Evaluator) string {
		params, meta := e.Primitive(&c.Resources[0])
		return fmt.Sprint(params, meta)
	}
	var ids, tops, validations []string
	for _, k := range append(c.Constraints, Constraint{}) {
		ids = append(ids, k.ID())
	}
	for _, name := range mapkeys.Sorted(c.Tops()) {
		tops = append(tops, name+"/"+c.Tops()[name].ID)
	}
	for a := range ValidationsOn(in, "n2") {
		validations = append(validations, a.Resource+"@"+a.Node)
	}
	digest := ParameterDigest(map[string]string{"port": "1"}, "port")
	for _, x := range []struct {
		name string
		got  any
		want string
	}{
		{"values without a node", evaluate(NewEvaluator(c)), "map[port:80 user:www] map[priority:1]"},
		{"values on n1", evaluate(NewEvaluatorOn(in, "n1")), "map[named:yes port:80 user:www zone:east] map[priority:1]"},
		{"values on n2", evaluate(NewEvaluatorOn(in, "n2")), "map[busy:yes named:yes port:80 user:www] map[priority:1]"},
		{"values on an unknown node", evaluate(NewEvaluatorOn(in, "n9")), "map[port:80 user:www] map[priority:1]"},
		{"node attributes", NodeAttributes(c), "map[n1:map[site:a] n2:map[]]"},
		{"tested attributes", TestedAttributes(c.Constraints[0].Location.Rules...), "[site load]"},
		{"constraint ids", ids, "[l k o ticket-T-web ]"},
		{"tops", tops, "[c/c db/c g/c web/web]"},
		{"validations on one node", validations, "[web@n2 db:0@n2]"},
		{"agent", fmt.Sprintln(c.Resources[0].Agent()), "ocf Dummy\n"},
		{"no agent", fmt.Sprintln((*Resource)(nil).Agent()), " \n"},
		{"remote nodes", []bool{c.IsRemoteNode("n1"), c.IsRemoteNode("n2"), (*Config)(nil).IsRemoteNode("n2")}, "[false true false]"},
		{"digest by name", OperationDigest(in, "db", "n1", TaskStart, 0), digest},
		{"digest by instance", OperationDigest(in, "db:1", "n1", TaskStart, 0), digest},
		{"digest of an unknown resource", OperationDigest(in, "other", "n1", TaskStart, 0), ""},
		{"digest on an unknown node", OperationDigest(in, "db", "n9", TaskStart, 0), ""},
		{"kept empty", []bool{NodeView{}.KeptEmpty(), NodeView{Standby: true}.KeptEmpty(), NodeView{StandbyOnFail: true}.KeptEmpty()}, "[false true true]"},
		{"balances", []bool{(&Reason{Case: CaseBalances}).Balances(), (&Reason{Case: CaseOutscored}).Balances()}, "[true false]"},
		{"shortened", []int{len(Shorten(strings.Repeat("x", 1000))), len(Shorten(strings.Repeat("x", 1001)))}, "[1000 805]"},
		{"long ticket names", []bool{ValidTicketName(strings.Repeat("x", 200)), ValidTicketName(strings.Repeat("x", 201))}, "[true false]"},
	} {
		if got := fmt.Sprint(x.got); got != x.want {
			t.Errorf("%s: got %q, want %q", x.name, got, x.want)
		}
	}
}

func TestIncompleteInput(t *testing.T) {
	whole := mustFixture(t, "nodes n1\nprimitive web")
	for _, in := range []Input{{Config: whole.Config}, {Status: whole.Status}} {
		if _, err := Decide(in); err == nil {
			t.Error("Decide returns no error")
		}
		if _, err := Explain(in, "web", ""); err == nil {
			t.Error("Explain returns no error")
		}
		for a := range Validations(in) {
			t.Errorf("%s is validated", a.Resource)
		}
		if RuledOut(in)("web", "n1") || OperationDigest(in, "web", "n1", TaskStart, 0) != "" {
			t.Error("RuledOut or OperationDigest has an answer")
		}
	}
	if _, err := Explain(whole, "", ""); err == nil || Check(nil) != nil {
		t.Error("Explain accepts an empty name, or Check finds problems in no configuration")
	}
}

func TestDegradedAndWrongRole(t *testing.T) {
	const notPromoted, isPromoted = "it should be promoted, but is not", "it is promoted, but should not be"
	for _, x := range []struct {
		status, rc, expected int64
		degraded             bool
		wrongRole            string
	}{
		{OpDone, rcOK, rcOK, false, ""},
		{OpDone, rcDegraded, rcOK, true, ""},
		{OpDone, rcDegradedPromote, rcPromoted, true, ""},
		{OpDone, rcDegraded, rcPromoted, false, notPromoted},
		{OpError, rcOK, rcPromoted, false, notPromoted},
		{OpDone, rcDegradedPromote, rcOK, false, isPromoted},
		{OpDone, rcPromoted, rcOK, false, isPromoted},
		{OpTimeout, rcDegraded, rcOK, false, ""},
		{OpTimeout, rcOK, rcPromoted, false, ""},
	} {
		o := OpRecord{Operation: TaskMonitor, Status: x.status, RC: x.rc, ExpectedRC: x.expected}
		if o.Degraded() != x.degraded || o.WrongRole() != x.wrongRole {
			t.Errorf("%+v: got %t, %q", x, o.Degraded(), o.WrongRole())
		}
	}
}

func TestOrderOfRecords(t *testing.T) {
	done := func(node string, call, at int64) OpRecord {
		return OpRecord{ID: fmt.Sprint(call), OnNode: node, CallID: call, LastChange: at, MagicOK: true, Decider: "d", TransitionID: 5}
	}
	pending := func(decider string, transition int64) OpRecord {
		return OpRecord{ID: "pending", OnNode: "n1", CallID: -1, MagicOK: transition != Unset, Decider: decider, TransitionID: transition}
	}
	ours := func(o OpRecord) OpRecord { o.Decider = "holdfast"; return o }
	for _, x := range []struct {
		name string
		a, b OpRecord
		want int
	}{
		{"call ids order one node", done("n1", 1, 10), done("N1", 0, 20), 1},
		{"times order two nodes", done("n1", 0, 20), done("n2", 1, 10), 1},
		{"an unknown time orders nothing", done("n1", 2, 0), done("n2", 1, 10), 0},
		{"nor does the same second", done("n1", 2, 10), done("n2", 1, 10), 0},
		{"unless both ids are log indexes", ours(done("n1", 2, 10)), ours(done("n2", 1, 10)), 1},
		{"one log index is not enough", ours(done("n1", 2, 10)), done("n2", 1, 10), 0},
		{"two pending operations", pending("d", 1), OpRecord{CallID: Unset, MagicOK: true, Decider: "d", TransitionID: 2}, 0},
		{"pending in the same transition", pending("d", 5), done("n1", 0, 10), 1},
		{"pending in a later transition", pending("d", 6), done("n1", 1, 10), 1},
		{"pending in an earlier transition", pending("d", 0), done("n1", 1, 10), -1},
		{"pending in a transition with an invalid number", pending("d", -2), done("n1", 1, 10), 0},
		{"pending outside any transition", pending("d", -1), done("n1", 1, 10), 1},
		{"pending under another controller", pending("e", 1), done("n1", 1, 10), 1},
		{"pending without a transition", pending("d", Unset), done("n1", 1, 10), 0},
	} {
		if got, back := newer(&x.a, &x.b), newer(&x.b, &x.a); got != x.want || back != -x.want {
			t.Errorf("%s: got %d and in reverse %d, want %d", x.name, got, back, x.want)
		}
	}
}

func TestSetsOfManyNodes(t *testing.T) {
	for _, member := range []int{0, 63, 64, 127, 128, 200} {
		var set nodeSet
		set.add(&node{index: member})
		for i := range 300 {
			if set.has(&node{index: i}) != (i == member) || set.empty() {
				t.Fatalf("the set of node %d is wrong about node %d", member, i)
			}
		}
	}
}
