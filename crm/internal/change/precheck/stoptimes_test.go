package precheck

import (
	"context"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

type unitThatStopsIn time.Duration

func (u unitThatStopsIn) Metadata(context.Context, agents.Spec) (*agents.Metadata, error) {
	return &agents.Metadata{Actions: []agents.ActionDef{{Name: "stop", Timeout: time.Duration(u)}}}, nil
}

func (unitThatStopsIn) Run(context.Context, agents.Request) agents.Result { return agents.Result{} }

func TestANodeWhoseUnitStopsMoreSlowlyIsNamed(t *testing.T) {
	web := func(timeout string) *policy.Config {
		r := policy.Resource{ID: "web", Kind: policy.Primitive, Class: "systemd", Type: "nginx"}
		r.Operations.List = []policy.Op{{ID: "web-stop", Name: "stop", Interval: "0", Attributes: []policy.Pair{{Name: "timeout", Value: timeout}}}}
		return &policy.Config{Resources: []policy.Resource{r}}
	}
	banned := web("20s")
	banned.Constraints = []policy.Constraint{{Location: &policy.Location{ID: "l", Resource: "web", Node: "n2", Score: "-INFINITY"}}}
	cloned := &policy.Config{
		Resources:   []policy.Resource{{ID: "webs", Kind: policy.Clone, Children: banned.Resources}},
		Constraints: []policy.Constraint{{Location: &policy.Location{ID: "l", Resource: "webs", Node: "n2", Score: "-INFINITY"}}},
	}
	needs := map[string]time.Duration{"n1": 15 * time.Second, "n2": 100 * time.Second}
	for story, c := range map[string]struct {
		before, after *policy.Config
		named         string
	}{
		"new":                                {&policy.Config{}, web("20s"), "n2"},
		"shortened":                          {web("100s"), web("20s"), "n2"},
		"unchanged":                          {web("20s"), web("20s"), ""},
		"enough":                             {web("20s"), web("100s"), ""},
		"short for all, as the advice tells": {web("20s"), web("10s"), ""},
		"a clone that is never there":        {&policy.Config{}, cloned, ""},
		"never there":                        {&policy.Config{}, banned, ""},
	} {
		st := state.New()
		for node := range needs {
			st.Nodes[node] = &state.Node{Name: node, Phase: state.PhaseMember}
		}
		r := Changes(st, time.Now(), c.before, c.after)
		for node, questions := range r.Questions {
			m := Machine{Agents: func(agents.Spec) (agents.Agent, error) { return unitThatStopsIn(needs[node]), nil }}
			answers := make([]Answer, len(questions))
			for i, q := range questions {
				if q.Kind() == AskStopTime {
					answers[i] = m.stopTime(t.Context(), q)
				}
			}
			r.Take(node, answers)
		}
		named := ""
		for _, f := range r.Findings(nil) {
			named += f.Node
		}
		if named != c.named {
			t.Errorf("%s: %v", story, r.Findings(nil))
		}
	}
}
