package executor

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-ha/holdfast/agents"
	"github.com/holdfast-ha/holdfast/agents/fake"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

func TestNewParametersInterruptOnlyTheStartOfAProcess(t *testing.T) {
	for agent, want := range map[string][]string{"process": {"a rc 1"}, "postgres": nil} {
		synctest.Test(t, func(t *testing.T) {
			n := newNode(t, 1, fake.New(), state.New())
			configure := func(base int64, ready string) {
				r := policy.Resource{ID: "a", Kind: policy.Primitive, Params: []policy.NVSet{{Pairs: []policy.Pair{{Name: "ready", Value: ready}}}}}
				n.apply(state.Command{SetConfig: &state.SetConfig{Base: base, Policy: &policy.Config{Resources: []policy.Resource{r}}}})
				n.sync()
			}
			configure(0, "tcp:8081")
			n.agent.Script("a", agents.Start, fake.Answer{Delay: 20 * time.Second})
			start := policy.Action{ID: "start", Task: policy.TaskStart, Resource: "a", HistoryID: "a", Node: "n1", TimeoutMS: 30000}
			n.apply(state.Command{Begin: &state.Begin{Seen: n.index, Ops: []state.Operation{{Key: "start", Node: "n1", Class: agents.BuiltIn, Type: agent, Action: start}}}})
			n.sync()
			configure(1, "tcp:8081")
			n.want()
			configure(2, "tcp:8080")
			n.want(want...)
		})
	}
}

// A new process at the end of a group does not get ready.
func TestNobodyWaitsForTheStartOfANewProcess(t *testing.T) {
	fails := func(name string) func(*node, func(...string)) {
		return func(n *node, _ func(...string)) {
			n.agent.Script(name, agents.Start, fake.Answer{Code: agents.ErrGeneric})
			n.order(name, policy.TaskStart, 0, 0)
		}
	}
	for name, c := range map[string]struct {
		event func(n *node, configure func(members ...string))
		class string
		want  []string
	}{
		"it is removed":              {func(_ *node, configure func(...string)) { configure("web") }, agents.BuiltIn, []string{"side rc 1"}},
		"the service fails":          {fails("web"), agents.BuiltIn, []string{"web rc 1", "side rc 1"}},
		"a unit":                     {fails("web"), "systemd", []string{"web rc 1", "side rc 1"}},
		"an agent of others":         {fails("web"), "ocf", []string{"web rc 1"}},
		"an unrelated service fails": {fails("other"), agents.BuiltIn, []string{"other rc 1"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newNode(t, 1, fake.New(), state.New())
				configure := func(members ...string) {
					g := policy.Resource{ID: "g", Kind: policy.Group}
					for _, id := range members {
						g.Children = append(g.Children, policy.Resource{ID: id, Kind: policy.Primitive})
					}
					set := &state.SetConfig{Base: n.s.Config.Version, Policy: &policy.Config{Resources: []policy.Resource{g, {ID: "other", Kind: policy.Primitive}}}}
					set.Part(n.s)
					n.apply(state.Command{SetConfig: set})
					n.sync()
				}
				configure("web")
				configure("web", "side")
				n.agent.Script("side", agents.Start, fake.Answer{Delay: 20 * time.Second})
				start := policy.Action{ID: "start", Task: policy.TaskStart, Resource: "side", HistoryID: "side", Node: "n1", TimeoutMS: 30000}
				n.apply(state.Command{Begin: &state.Begin{Seen: n.index, Ops: []state.Operation{{Key: "start", Node: "n1", Class: c.class, Type: "process", Action: start}}}})
				n.sync()
				c.event(n, configure)
				n.want(c.want...)
			})
		})
	}
}

func TestARedisReplicaDoesNotWaitForAPrimaryThatIsGone(t *testing.T) {
	for other, want := range map[string][]string{policy.TaskStart: {"db:0 rc 1"}, policy.TaskStop: nil} {
		synctest.Test(t, func(t *testing.T) {
			s := state.New()
			for node, task := range map[string]string{"n2": policy.TaskPromote, "n3": other} {
				records := map[string]policy.OpRecord{"db_last_0": {Operation: task}}
				s.Nodes[node] = &state.Node{Name: node, Boot: 1, Phase: state.PhaseMember, History: map[string]*state.ResourceHistory{"db": {Records: records}}}
			}
			n := newNode(t, 1, fake.New(), s)
			n.agent.Script("db:0", agents.Start, fake.Answer{Delay: 20 * time.Second})
			start := policy.Action{ID: "start", Task: policy.TaskStart, Resource: "db:0", HistoryID: "db:0", Node: "n1", TimeoutMS: 30000}
			n.apply(state.Command{Begin: &state.Begin{Seen: n.index, Ops: []state.Operation{{Key: "start", Node: "n1", Class: "ocf", Type: "redis", Action: start}}}})
			n.sync()
			n.sync()
			n.want()
			n.apply(state.Command{Join: &state.Join{Node: "n2", Boot: 2, Incarnation: 2}})
			n.sync()
			n.want(want...)
		})
	}
}

func TestOnlyADeadPrimaryIsGone(t *testing.T) {
	for rc, want := range map[int64]bool{7: false, 8: true, 9: true} { // 9: a check misses the very replica that starts
		records := map[string]policy.OpRecord{"db_last_0": {Operation: policy.TaskPromote}, "db_monitor_5000": {CallID: 6, IntervalMS: 5000, RC: rc}}
		s := &state.State{Nodes: map[string]*state.Node{"n2": {Name: "n2", History: map[string]*state.ResourceHistory{"db": {Records: records}}}}}
		if primary, _ := otherInstances(s, &state.Operation{Index: 5, Node: "n1", Action: policy.Action{Resource: "db:0"}}); primary != want {
			t.Errorf("after a monitor with %d there is a primary: %v", rc, primary)
		}
	}
}
