package control

import (
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/internal/decide"
	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// removed is a state in which a number of resources have just been removed that run on
// three nodes. apply carries a command out on it.
func removed(b *testing.B, count int) (now func() *state.State, apply func(state.Command) state.Outcome) {
	s := state.New()
	apply = func(c state.Command) state.Outcome {
		c.At = int64(s.Index + 1)
		data, err := c.Encode()
		if err != nil {
			b.Fatal(err)
		}
		next, out := state.Apply(s, state.Entry{Index: s.Index + 1, Term: 1, Data: data})
		if out.Refused != nil {
			b.Fatal(out.Refused)
		}
		s = next
		return out
	}
	config := &policy.Config{}
	for i := range count {
		config.Resources = append(config.Resources, policy.Resource{ID: fmt.Sprintf("r%d", i), Kind: policy.Primitive, Class: "ocf", Provider: "test", Type: "Dummy"})
	}
	for i := range 3 {
		apply(state.Command{Join: &state.Join{Node: fmt.Sprintf("n%d", i), Boot: 1, Incarnation: 1}})
	}
	apply(state.Command{SetConfig: &state.SetConfig{Policy: config}})
	for i := range count {
		name, node := fmt.Sprintf("r%d", i), fmt.Sprintf("n%d", i%3)
		op := state.Operation{Key: "start" + name, Node: node, Action: policy.Action{Kind: policy.ResourceAction, Task: policy.TaskStart, Resource: name, HistoryID: name, Node: node}}
		id := apply(state.Command{Begin: &state.Begin{Seen: s.Index, Ops: []state.Operation{op}}}).Ops[0]
		apply(state.Command{Result: &state.Result{Op: id, Node: node, Incarnation: 1, Resource: name, Record: policy.OpRecord{}}})
	}
	change := &state.SetConfig{Base: s.Config.Version, Policy: &policy.Config{}}
	change.Part(s)
	apply(state.Command{SetConfig: change})
	return func() *state.State { return s }, apply
}

// BenchmarkRemoval is what each entry of the log costs, and each decision, while many
// removed resources stop.
func BenchmarkRemoval(b *testing.B) {
	for _, count := range []int{250, 1000, 4000} {
		now, apply := removed(b, count)
		b.Run(fmt.Sprintf("entry/%d", count), func(b *testing.B) {
			for b.Loop() {
				apply(state.Command{Leave: &state.Leave{Node: "n0", Cancel: true}})
			}
		})
		b.Run(fmt.Sprintf("decision/%d", count), func(b *testing.B) {
			for b.Loop() {
				if _, err := decide.Decide(now(), time.Unix(1e9, 0), "n0", true); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
