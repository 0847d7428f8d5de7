package policy

import (
	"strings"
	"testing"
)

// TestEndlessRule: a rule that leads to itself is not met, and that is said where
// it is written.
func TestEndlessRule(t *testing.T) {
	in := mustFixture(t, "nodes n1\nfencer F\nprimitive web\nlocation l web where 100 rack not_defined")
	rule := &in.Config.Constraints[0].Location.Rules[0]
	rule.Pos = Pos{File: "a.hcl", Line: 7}
	rule.Conditions = append([]Condition{{Rule: &Rule{IDRef: rule.ID}}}, rule.Conditions...)
	plan, err := Decide(in)
	if err != nil {
		t.Fatal(err)
	}
	if len(plan.Problems) != 1 || plan.Problems[0].Pos != rule.Pos || !strings.Contains(plan.Problems[0].Text, "refers to itself") {
		t.Errorf("problems: %+v", plan.Problems)
	}
	if s := plan.String(); strings.Contains(s, "score 100") {
		t.Errorf("the rule was met:\n%s", s)
	}
}
