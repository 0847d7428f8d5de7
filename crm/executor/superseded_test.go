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
