package guard

import (
	"slices"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/change/inquiry"
	"github.com/holdfast-ha/holdfast/crm/internal/change/precheck"
	"github.com/holdfast-ha/holdfast/crm/internal/change/preview"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/state"
)

// hear judges a case as ops does. Every node answers that it is behind. It returns the nodes of each round of questions.
func hear(in Intent, table ...Rule) (v Verdict, rounds [][]string) {
	st, answers := state.New(), &inquiry.Answers{}
	h := Open(table, &Case{Intent: in, Preview: &preview.Preview{From: st, To: st}})
	for !h.Round(answers) {
		var nodes []string
		for _, q := range answers.Open() {
			nodes = append(nodes, q.Node)
			answers.Take(q, inquiry.Answer{Checks: []precheck.Answer{{Behind: true}}})
		}
		rounds = append(rounds, nodes)
	}
	return h.Verdict(), rounds
}

// asking is a rule that asks one node after the other, and reports once all have answered.
func asking(nodes ...string) Rule {
	return Rule{Code: "asks", Level: finding.NeedsForce, Judge: func(c *Case) {
		for _, node := range nodes {
			if len(c.Answers.Ask(inquiry.Question{Node: node}).Checks) == 0 {
				return
			}
		}
		c.Report("", nodes[0], "all of %v are behind", nodes)
	}}
}

func objecting(refuses Verbs) Rule {
	return Rule{Code: "objects", Level: finding.NeedsForce, Refuses: refuses, Judge: func(c *Case) { c.Report("", "", "no") }}
}

func TestWhatARuleRefuses(t *testing.T) {
	for _, c := range []struct {
		name string
		in   Intent
		rule Rule
		want finding.Level
	}{
		{"any verb, by default", Intent{Verb: Manage}, objecting(0), finding.NeedsForce},
		{"no repair, by default", Intent{Verb: Restore}, objecting(0), finding.Warn},
		{"a repair that it names", Intent{Verb: Fence}, objecting(Fence), finding.NeedsForce},
		{"no verb that it does not name", Intent{Verb: Start}, objecting(Evict), finding.Warn},
		{"nothing that is forced", Intent{Verb: Ban, Force: true}, objecting(Evict), finding.Warn},
	} {
		v, _ := hear(c.in, c.rule)
		if got := v.findings(every); len(got) != 1 || got[0].Level != c.want || (v.Refusal(false) != nil) != c.want.Refuses() {
			t.Errorf("%s: %+v, want the level %s", c.name, got, c.want)
		}
	}
}

func TestARefusalHoldsAllThatForceWouldLift(t *testing.T) {
	many := Rule{Code: "many", Level: finding.NeedsForce, Judge: func(c *Case) {
		for _, name := range []string{"a", "b", "a", "c", "d", "e", "f", "g"} {
			c.Report(name, "", "%s", name)
		}
	}}
	v, _ := hear(Intent{Verb: Move}, many, asking("n1"))
	e := v.Refusal(false)
	if want := "a; b; c; d; e; and 2 more (-F overrides this)"; e.Message != want || len(e.Findings) != 8 || !e.Findings.Has("asks") {
		t.Errorf("%q with %+v", e.Message, e.Findings)
	}
}

func TestWhoIsAsked(t *testing.T) {
	final := objecting(0)
	final.Level = finding.Refuse
	for _, c := range []struct {
		name    string
		in      Intent
		table   []Rule
		rounds  [][]string
		refusal finding.Code
	}{
		{"all rules' nodes at once", Intent{Verb: Move}, []Rule{asking("n1"), asking("n2")}, [][]string{{"n1", "n2"}}, "asks"},
		{"a question that follows an answer", Intent{Verb: Move}, []Rule{asking("n1", "n2")}, [][]string{{"n1"}, {"n2"}}, "asks"},
		{"all whose objection -F would lift too", Intent{Verb: Move}, []Rule{objecting(0), asking("n1")}, [][]string{{"n1"}}, "objects"},
		{"nobody once not even -F would help", Intent{Verb: Move}, []Rule{asking("n1"), final}, nil, "objects"},
		{"nobody before a forced standby", Intent{Verb: Standby, Force: true}, []Rule{asking("n1")}, nil, ""},
		{"nobody before a fencing", Intent{Verb: Fence}, []Rule{asking("n1")}, nil, ""},
		{"nobody before a script's attribute", Intent{Verb: Attribute}, []Rule{asking("n1")}, nil, ""},
	} {
		v, rounds := hear(c.in, c.table...)
		refusal := finding.Code("")
		if e := v.Refusal(false); e != nil {
			refusal = e.Code
		}
		if !slices.EqualFunc(rounds, c.rounds, slices.Equal) || refusal != c.refusal {
			t.Errorf("%s: asked %v, refused by %q", c.name, rounds, refusal)
		}
	}
}

// A fact that was computed without its answers must not be kept: the rules would never see them.
func TestASharedFactWaitsForItsAnswers(t *testing.T) {
	type behind bool
	rule := Rule{Code: "shares", Level: finding.Refuse, Judge: func(c *Case) {
		if Shared(c, func(c *Case) behind { return len(c.Answers.Ask(inquiry.Question{Node: "n1"}).Checks) > 0 }) {
			c.Report("", "n1", "behind")
		}
	}}
	if v, _ := hear(Intent{Verb: Move}, rule, rule); len(v[0].Findings) != 1 || len(v[1].Findings) != 1 {
		t.Errorf("%+v", v)
	}
}
