package control

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/internal/decide"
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

func TestServersAreHandedOverWithoutAGap(t *testing.T) {
	s := state.New()
	s.Config.Policy = &policy.Config{Resources: []policy.Resource{{ID: "backs", Kind: policy.Clone, Children: []policy.Resource{primitive("back")}}}}
	s.Directed = []state.Directed{{Resource: "front"}}
	for name, c := range map[string]struct {
		from, to, task string
		after          []string
		want           [2]bool // whether the reload waits, and the clone's action
	}{
		"to a clone":                {"", "backs", policy.TaskStart, nil, [2]bool{true, false}},
		"which waits for the front": {"", "backs", policy.TaskStart, []string{"reload"}, [2]bool{}},
		"from a clone":              {"backs", "", policy.TaskStop, nil, [2]bool{false, true}},
		"the same clone":            {"backs", "backs", policy.TaskStop, nil, [2]bool{}},
	} {
		last := &policy.Action{Params: map[string]string{"servers": c.from}}
		s.Nodes["n1"] = &state.Node{Phase: state.PhaseMember, History: map[string]*state.ResourceHistory{"front": {Last: last}}}
		both := []policy.Action{
			{ID: "reload", Task: policy.TaskReload, Resource: "front", Node: "n1", Class: "holdfast", Type: state.VirtualServerType, Params: map[string]string{"servers": c.to}},
			{ID: "other", Task: c.task, Resource: "back:0", Node: "n1", After: c.after},
		}
		d := &decide.Decision{Plan: &policy.Plan{Actions: both}, Ready: both}
		if got := [2]bool{awaitsServers(s, d, both[0]), awaitsServers(s, d, both[1])}; got != c.want {
			t.Errorf("%s: %v", name, got)
		}
		logged := both[0]
		logged.Type = "" // as an action comes out of the log
		s.Pending = map[string]*state.Operation{"1.0": {Action: logged, Class: "holdfast", Type: state.VirtualServerType}}
		if got := awaitsServers(s, &decide.Decision{Plan: &policy.Plan{Actions: both[1:]}, Ready: both[1:]}, both[1]); got != c.want[1] {
			t.Errorf("%s, while the reload runs: %v", name, got)
		}
		s.Pending = nil
	}
}

func TestNothingStopsForANodeWhoseAddressIsNotProbedYet(t *testing.T) {
	c, address := cluster(), primitive("address")
	address.Type = "vip"
	c.Resources = append(c.Resources, policy.Resource{ID: "front", Kind: policy.Group, Children: []policy.Resource{address, primitive("behind")}})
	w := three(t, 5, c)
	from, preferred := w.on("behind"), "n1"
	if from == preferred {
		preferred = "n2"
	}
	for name, h := range w.hosts {
		if name == preferred {
			h.agent.Script("address", agents.Monitor, fake.Answer{Delay: 8 * time.Second, Code: agents.ErrInstalled})
		}
	}
	w.apply(state.Command{By: "root", Cleanup: &state.Cleanup{Resource: "address", Node: preferred, Forget: true}})
	w.apply(state.Command{By: "root", AddRule: &state.ManualRule{ID: "prefer", Resource: "front", Node: preferred, Score: "5000"}})
	for range 3 {
		if w.run(5 * time.Second); w.on("behind") != from {
			w.fail("the group has left a good node")
		}
	}
}
