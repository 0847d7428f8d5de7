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

func TestEveryNodeIsAskedForTheProgramsOfChecks(t *testing.T) {
	pairs := func(words ...string) []policy.NVSet {
		var set policy.NVSet
		for i := 0; i < len(words); i += 2 {
			set.Pairs = append(set.Pairs, policy.Pair{Name: words[i], Value: words[i+1]})
		}
		return []policy.NVSet{set}
	}
	for command, want := range map[string]string{
		"/no/such/probe": "[n1, n2: a check of app could not be run there: /no/such/probe: no such file or directory]",
		"/srv/app/probe": "[]",
		"/bin/true":      "[]",
	} {
		op := policy.Op{Name: policy.TaskMonitor, Interval: "1001ms", Params: pairs(policy.CheckParameter, "exec command="+command)}
		st := state.New()
		st.Config.Policy = &policy.Config{Resources: []policy.Resource{
			{ID: "disk", Kind: policy.Primitive, Class: agents.BuiltIn, Type: "filesystem", Params: pairs("directory", "/srv/app")},
			{ID: "app", Kind: policy.Primitive, Class: agents.BuiltIn, Type: "process", Operations: policy.Operations{List: []policy.Op{op}}},
		}}
		for _, node := range []string{"n1", "n2"} {
			st.Nodes[node] = &state.Node{Name: node, Phase: state.PhaseMember}
		}
		answered := func(r *Round) *Round {
			for node, questions := range r.Questions {
				answers := make([]Answer, len(questions))
				for i, q := range questions {
					if q.Kind() == AskCheckPrograms {
						answers[i] = Machine{}.answer(t.Context(), q)
					}
				}
				r.Take(node, answers)
			}
			return r
		}
		if got := fmt.Sprint(answered(Changes(st, time.Now(), &policy.Config{}, st.Config.Policy)).Findings(nil).Texts()); got != want {
			t.Errorf("%s: got %s, want %s", command, got, want)
		}
		want = strings.Replace(want, "n1, ", "", 1)
		if got := fmt.Sprint(answered(NewArrivals(st, time.Now(), map[string][]string{"n2": {"app"}}).Place(map[string]bool{"app": true}, "n2")).Unchecked()); got != want {
			t.Errorf("%s, before a move: got %s, want %s", command, got, want)
		}
	}
}
