package control

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestAVirtualServerWaitsForTheFirstProbesOfItsClone(t *testing.T) {
	w, next := three(t, 5, cluster()), cluster()
	front := primitive("front")
	front.Type, front.Params = state.VirtualServerType, []policy.NVSet{{Pairs: []policy.Pair{{Name: "servers", Value: "backs"}}}}
	next.Resources = append(next.Resources, front, policy.Resource{ID: "backs", Kind: policy.Clone, Children: []policy.Resource{primitive("back")}})
	for _, h := range w.hosts {
		h.agent.Script("back", agents.Monitor, fake.Answer{Delay: 8 * time.Second, Code: agents.NotRunning})
	}
	w.apply(state.Command{By: "root", SetConfig: &state.SetConfig{Base: w.s.Config.Version, Policy: next}})
	if w.run(5 * time.Second); w.on("front") != "" {
		w.fail("it runs before anything is known of its servers")
	}
	w.run(10 * time.Second)
	w.wantRunning("front")
}
