package control

import (
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// The instances of a clone say by an attribute where g may run. The slowest is on the preferred node.
func TestAStartWaitsForTheCloneAcrossDecisions(t *testing.T) {
	for _, kind := range []string{"Mandatory", "Optional"} {
		c := cluster()
		c.Resources = append(c.Resources, policy.Resource{ID: "trackers", Kind: policy.Clone, Children: []policy.Resource{primitive("tracker")}})
		unknown := policy.Condition{Attribute: &policy.AttributeTest{ID: "unknown", Attribute: "good", Operation: "not_defined"}}
		c.Constraints = []policy.Constraint{
			{Order: &policy.Order{ID: "after", First: "trackers", Then: "g", Kind: kind}},
			{Location: &policy.Location{ID: "prefers", Resource: "g", Node: "n1", Score: "50"}},
			{Location: &policy.Location{ID: "needs", Resource: "g", Rules: []policy.Rule{{ID: "rule", Score: "-INFINITY", Conditions: []policy.Condition{unknown}}}}},
		}
		w := newWorld(t, 5, c, "n1", "n2", "n3")
		w.hosts["n1"].agent.Always("tracker", agents.Start, fake.Answer{Delay: 15 * time.Second})
		w.run(8 * time.Second)
		for _, node := range []string{"n2", "n1"} {
			w.apply(state.Command{By: node, SetAttribute: &state.SetAttribute{Node: node, Name: "good", Value: "yes"}})
			if w.run(time.Second); w.on("a") != "" {
				w.fail("%s: a runs on %s while the clone is starting", kind, w.on("a"))
			}
		}
		if w.run(20 * time.Second); w.on("a") != "n1" {
			w.fail("%s: a runs on %q", kind, w.on("a"))
		}
	}
}

// The same instances give g a bonus. While n1 starts or stops its own, only n2 has that for a moment.
func TestAStopWaitsForTheCloneAcrossDecisions(t *testing.T) {
	for _, action := range []agents.Action{agents.Start, agents.Stop} {
		c := cluster()
		good := policy.Condition{Attribute: &policy.AttributeTest{ID: "good", Attribute: "good", Operation: "defined"}}
		c.Constraints = []policy.Constraint{
			{Order: &policy.Order{ID: "stays", First: "trackers", FirstAction: string(action), Then: "g", ThenAction: "stop", Kind: "Optional", Symmetrical: "false"}},
			{Location: &policy.Location{ID: "prefers", Resource: "g", Node: "n1", Score: "5000"}},
			{Location: &policy.Location{ID: "bonus", Resource: "g", Rules: []policy.Rule{{ID: "rule", Score: "50000", Conditions: []policy.Condition{good}}}}},
		}
		with := func(running bool) *policy.Config {
			own := *c
			role := []policy.NVSet{{Pairs: []policy.Pair{{Name: "target-role", Value: map[bool]string{true: "Started", false: "Stopped"}[running]}}}}
			own.Resources = append(slices.Clone(c.Resources), policy.Resource{ID: "trackers", Kind: policy.Clone, Meta: role, Children: []policy.Resource{primitive("tracker")}})
			return &own
		}
		w := newWorld(t, 5, with(action == agents.Stop), "n1", "n2", "n3")
		w.run(8 * time.Second)
		w.hosts["n1"].agent.Always("tracker", action, fake.Answer{Delay: 15 * time.Second})
		w.apply(state.Command{By: "root", SetConfig: &state.SetConfig{Base: 1, Policy: with(action == agents.Start)}})
		w.run(5 * time.Second)
		w.apply(state.Command{By: "n2", SetAttribute: &state.SetAttribute{Node: "n2", Name: "good", Value: "yes"}})
		if w.run(5 * time.Second); w.on("a") != "n1" {
			w.fail("a runs on %q during the %s of the clone", w.on("a"), action)
		}
		if w.run(20 * time.Second); w.on("a") != "n2" {
			w.fail("a runs on %q after the %s of the clone", w.on("a"), action)
		}
	}
}
