package precheck

import (
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestAUnitThatStartsAnotherResource(t *testing.T) {
	api := policy.Resource{ID: "api", Kind: policy.Primitive, Class: "systemd", Type: "api"}
	worker := policy.Resource{ID: "worker", Kind: policy.Primitive, Class: "systemd", Type: "worker.service"}
	disk := policy.Resource{ID: "disk", Kind: policy.Primitive, Class: "holdfast", Type: "filesystem", Params: []policy.NVSet{{Pairs: []policy.Pair{{Name: "directory", Value: "/srv/my-www/"}}}}}
	for name, c := range map[string]struct {
		resources []policy.Resource
		refused   bool
	}{
		"apart":       {[]policy.Resource{api, worker}, true},
		"in a group":  {[]policy.Resource{{ID: "g", Kind: policy.Group, Children: []policy.Resource{api, worker}}}, false},
		"a mount":     {[]policy.Resource{disk, worker}, true},
		"cloned":      {[]policy.Resource{{ID: "all", Kind: policy.Clone, Children: []policy.Resource{api}}, worker}, false},
		"not managed": {[]policy.Resource{worker}, false},
	} {
		st := state.New()
		st.Nodes["n1"] = &state.Node{Name: "n1", Phase: state.PhaseMember}
		r := Changes(st, time.Now(), &policy.Config{}, &policy.Config{Resources: c.resources})
		answers := make([]Answer, len(r.Questions["n1"]))
		for i, q := range r.Questions["n1"] {
			if q.Resource == "worker" {
				answers[i].Pulls = []string{"sysinit.target", "api.service", `srv-my\x2dwww.mount`}
			}
		}
		r.Take("n1", answers)
		if found := r.Findings(nil); slices.ContainsFunc(found, func(f finding.Finding) bool { return f.Level == finding.NeedsForce }) != c.refused {
			t.Errorf("%s: %v", name, found)
		}
	}
}

func TestUnitsThatStopEachOther(t *testing.T) {
	for score, refused := range map[string]bool{"INFINITY": true, "-100": true, "-INFINITY": false} {
		st := state.New()
		st.Nodes["n1"] = &state.Node{Name: "n1", Phase: state.PhaseMember}
		r := Changes(st, time.Now(), &policy.Config{}, &policy.Config{
			Resources:   []policy.Resource{{ID: "a", Kind: policy.Primitive, Class: "systemd", Type: "a"}, {ID: "b", Kind: policy.Primitive, Class: "systemd", Type: "b"}},
			Constraints: []policy.Constraint{{Colocation: &policy.Colocation{ID: "with", Resource: "b", With: "a", Score: score}}},
		})
		r.Take("n1", slices.Repeat([]Answer{{Conflicts: []string{"shutdown.target", "a.service"}}}, len(r.Questions["n1"])))
		if found := r.Findings(nil); (len(found) == 1 && found[0].Level == finding.NeedsForce) != refused {
			t.Errorf("%s: %v", score, found)
		}
	}
}
