package precheck

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// The address runs on n1, and needs the script of chk.
func TestAChangedTrackedScriptIsTried(t *testing.T) {
	with := func(environment string) *policy.Config {
		params := []policy.NVSet{{Pairs: []policy.Pair{{Name: "environment", Value: "ATTRIBUTE=chk TIMEOUT=8 " + environment}}}}
		fails := policy.Condition{Attribute: &policy.AttributeTest{ID: "c", Attribute: "chk", Operation: "ne", Value: "passes"}}
		score := "-INFINITY"
		if strings.Contains(environment, "WEIGHT") {
			score, fails.Attribute.Operation = "60", "eq"
		}
		return &policy.Config{
			Resources: []policy.Resource{
				{ID: "ip", Kind: policy.Primitive, Class: agents.BuiltIn, Type: "vip"},
				{ID: "all", Kind: policy.Clone, Children: []policy.Resource{{ID: "chk", Kind: policy.Primitive, Class: agents.BuiltIn, Type: "process", Params: params}}},
			},
			Constraints: []policy.Constraint{{Location: &policy.Location{ID: "l", Resource: "ip", Rules: []policy.Rule{{ID: "r", Score: score, Conditions: []policy.Condition{fails}}}}}},
		}
	}
	for _, c := range []struct{ before, after, want string }{
		{"SCRIPT=/bin/true", "SCRIPT=/bin/false", "Cannot run: n1, n2: exec /bin/false: exit status 1; ip would stop on n1, and could not run on any other node"},
		{"SCRIPT=/bin/true", "SCRIPT=/bin/false TIMEOUT=8s", "Cannot run: n1, n2: exec /bin/false: exit status 1; ip would stop on n1, and could not run on any other node"},
		{"SCRIPT=/bin/true WEIGHT=1", "SCRIPT=/bin/false WEIGHT=1", "Cannot run: n1, n2: exec /bin/false: exit status 1; ip would run on its preferred node, even if the service there is down"},
		{"SCRIPT=/bin/false", "SCRIPT=/bin/true", ""},
		{"SCRIPT=/bin/false", "SCRIPT=/bin/false FALL=9", ""},
	} {
		st := state.New()
		st.Config.Policy = with(c.before)
		for _, node := range []string{"n1", "n2"} {
			st.Nodes[node] = &state.Node{Name: node, Phase: state.PhaseMember}
		}
		st.Nodes["n1"].History = map[string]*state.ResourceHistory{"ip": {Records: map[string]policy.OpRecord{
			"ip_last_0": {ID: "ip_last_0", Operation: policy.TaskStart, CallID: 1, Status: policy.OpDone},
		}}}
		r := Changes(st, time.Now(), st.Config.Policy, with(c.after))
		for node, questions := range r.Questions {
			answers := make([]Answer, len(questions))
			for i, q := range questions {
				if q.Kind() == AskTrial {
					answers[i] = Machine{}.answer(t.Context(), q)
				}
			}
			r.Take(node, answers)
		}
		got := ""
		for _, f := range r.Findings(nil) {
			got += fmt.Sprint(levelTitles[f.Level], ": ", f.Text)
		}
		if got != c.want {
			t.Errorf("%s to %s: got %q, want %q", c.before, c.after, got, c.want)
		}
	}
}
