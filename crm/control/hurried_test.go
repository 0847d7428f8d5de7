package control

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// TestAHurriedOperator gives many commands about one node and its resource, just before the node is cut off and
// while it cannot be fenced. The world checks that nothing runs twice. A storm seldom brings such commands together.
func TestAHurriedOperator(t *testing.T) {
	for seed := range uint64(*seedsFlag) {
		t.Run(fmt.Sprintf("seed %d", seed), func(t *testing.T) {
			w := three(t, seed, cluster())
			rsc := []string{"b", "c"}[seed%2]
			node := w.on(rsc)
			w.deaf = true
			w.hosts[node].agent.Always(rsc, agents.Stop, fake.Answer{Delay: w.millis(0, 5000), Code: agents.ErrGeneric})
			if seed%3 == 1 { // the resource is on its way to the node instead
				w.hosts[node].agent.Behave()
				w.setStandby(node, true)
				w.apply(state.Command{By: "operator", SetNode: &state.SetNode{Node: node, Standby: new(false)}})
				w.hosts[node].agent.Always(rsc, agents.Start, fake.Answer{Delay: w.millis(0, 5000), Code: agents.Code(w.rng.IntN(2)), Leaves: new(fake.Started)})
				w.apply(state.Command{By: "operator", StartMove: &state.Move{Resource: rsc, Node: node, Until: w.now.Add(time.Minute).Unix()}})
				w.run(w.millis(0, 300))
			}
			cutAt := w.rng.IntN(8)
			for i := range 14 {
				if i == cutAt {
					w.cutHost(node, time.Hour)
				}
				w.hurry(node, rsc)
				w.run(w.millis(0, []int{5, 100, 6000}[w.rng.IntN(3)]))
			}
			w.run(30 * time.Second)
		})
	}
}

// hurry is one command about a node or a resource.
func (w *world) hurry(node, rsc string) {
	c, on := state.Command{By: "operator"}, w.rng.IntN(2) == 0
	switch w.rng.IntN(10) {
	case 0:
		c.Cleanup = &state.Cleanup{Look: true, Forget: on}
	case 1:
		c.Leave = &state.Leave{Node: node, Reason: "the daemon is stopped"}
	case 2:
		c.SetNode = &state.SetNode{Node: node, Maintenance: &on}
	case 3:
		c.SetCluster = &state.SetCluster{Maintenance: &on}
	case 4, 5:
		next, deleted := cluster(), []string{"", "", "fence", "g", "c"}[w.rng.IntN(5)]
		next.Resources = slices.DeleteFunc(next.Resources, func(r policy.Resource) bool { return r.ID == deleted })
		c.SetConfig = &state.SetConfig{Base: w.s.Config.Version, Policy: next}
		c.SetConfig.Part(w.s)
	case 6:
		w.restartDaemon(node)
		return
	default:
		w.operate(node, rsc)
		return
	}
	if w.leader != "" {
		w.apply(c)
	}
}
