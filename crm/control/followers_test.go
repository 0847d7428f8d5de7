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

// An unrelated change makes the controller decide anew while the last member of a group starts, or the
// only promoted instance of a clone is promoted.
func TestAFollowerWaitsForWhatIsInFlight(t *testing.T) {
	set := func(names ...string) policy.ResourceSet {
		return policy.ResourceSet{ID: names[0] + "-set", Resources: names}
	}
	for name, x := range map[string]struct {
		order  policy.Order
		slow   string
		action agents.Action
	}{
		"a group":     {policy.Order{First: "g", Then: "d"}, "b", agents.Start},
		"in a set":    {policy.Order{Sets: []policy.ResourceSet{set("g", "d")}}, "b", agents.Start},
		"in two sets": {policy.Order{Sets: []policy.ResourceSet{set("g"), set("d")}}, "b", agents.Start},
		"a promotion": {policy.Order{First: "m", FirstAction: "promote", Then: "d", ThenAction: "start"}, "p", agents.Promote},
	} {
		t.Run(name, func(t *testing.T) {
			c, stopped, configured := withPromotable(cluster(), "false"), "Stopped", ""
			if x.order.ID = "order"; x.action == agents.Promote {
				x.order.First = c.Resources[len(c.Resources)-1].ID
			}
			c.Constraints = append(c.Constraints, policy.Constraint{Order: &x.order})
			w := three(t, 9, c)
			w.score("n1", "10")
			first := map[string]string{"b": "g", "p": x.order.First}[x.slow]
			w.apply(state.Command{By: "test", SetResource: &state.SetResource{Resource: first, TargetRole: &stopped}})
			w.run(20 * time.Second)
			for _, h := range w.hosts {
				h.agent.Script(x.slow, x.action, fake.Answer{Delay: 10 * time.Second})
			}
			w.apply(state.Command{By: "test", SetResource: &state.SetResource{Resource: first, TargetRole: &configured}})
			w.run(3 * time.Second)
			w.apply(state.Command{By: "test", SetResource: &state.SetResource{Resource: "c", TargetRole: &stopped}})
			w.run(3 * time.Second)
			if w.on("d") != "" {
				w.fail("d runs while the %s of %s is in flight", x.action, x.slow)
			}
			w.run(30 * time.Second)
			w.wantRunning("d")
		})
	}
}

// The start of a helper that runs with g hangs. g moves at once, and the end of a standby does not bring it back.
func TestAHangingFollowerHoldsNothingUp(t *testing.T) {
	w := three(t, 9, cluster())
	home, next := w.on("a"), cluster()
	next.Resources = append(next.Resources, primitive("side"))
	next.Constraints = []policy.Constraint{{Colocation: &policy.Colocation{ID: "with", Resource: "side", With: "g", Score: "INFINITY"}}}
	w.hosts[home].agent.Script("side", agents.Start, fake.Answer{Delay: 18 * time.Second})
	w.apply(state.Command{SetConfig: &state.SetConfig{Base: w.s.Config.Version, Policy: next}})
	w.run(2 * time.Second)
	target := map[bool]string{true: "n2", false: "n1"}[home == "n1"]
	w.apply(state.Command{By: "test", StartMove: &state.Move{Resource: "g", Node: target, Until: w.now.Add(time.Hour).Unix()}})
	w.run(2 * time.Second)
	if w.on("b") != target {
		w.fail("g is on %q", w.on("b"))
	}
	for _, standby := range []bool{true, false} {
		w.apply(state.Command{By: "test", SetNode: &state.SetNode{Node: target, Standby: &standby}})
		w.run(2 * time.Second)
		if at := w.on("b"); at == "" || at == target {
			w.fail("standby %v: g is on %q", standby, at)
		}
	}
}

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
