package precheck

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/crm/internal/finding"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestANewDeviceThatATopologyReliesOnHasToAnswer(t *testing.T) {
	device := func(name string) policy.Resource {
		return policy.Resource{ID: name, Kind: policy.Primitive, Class: "stonith", Type: "fence_x"}
	}
	for name, c := range map[string]struct {
		levels [][]string
		asked  bool
	}{
		"no topology":    {nil, false},
		"a second level": {[][]string{{"old"}, {"new"}}, false},
		"the only level": {[][]string{{"new"}}, true},
		"a second plug":  {[][]string{{"old", "new"}}, true},
	} {
		st := state.New()
		st.Nodes["n1"] = &state.Node{Name: "n1", Phase: state.PhaseMember}
		st.Config.Policy = &policy.Config{Resources: []policy.Resource{device("old")}}
		after := &policy.Config{Resources: []policy.Resource{device("old"), device("new")}}
		for i, devices := range c.levels {
			after.FencingLevels = append(after.FencingLevels, policy.FenceLevel{Target: "n1", Index: i + 1, Devices: devices})
		}
		r := Changes(st, time.Now(), st.Config.Policy, after)
		if q := r.Questions["n1"]; len(q) != 1 || (q[0].Meta[ReplacesDevice] == "true") != c.asked {
			t.Fatalf("%s: %+v", name, q)
		}
		r.Take("n1", []Answer{{Status: agents.Done, Code: agents.ErrGeneric, Reason: "connection refused"}})
		if found := r.Findings(nil); len(found) != 1 || (found[0].Level == finding.NeedsForce) != c.asked {
			t.Errorf("%s: %+v", name, found)
		}
	}
}
