package control

import (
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
