package daemon

import (
	"fmt"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/membership/core"
	"github.com/holdfast-ha/holdfast/policy"
)

// BenchmarkReplay applies the entries of which a log mostly consists, orders and their
// results, with so many resources on three nodes.
func BenchmarkReplay(b *testing.B) {
	for _, resources := range []int{500, 1000, 2000} {
		b.Run(fmt.Sprint(resources), func(b *testing.B) {
			m, index := newMachine(hclog.NewNullLogger()), uint64(0)
			apply := func(c state.Command) state.Outcome {
				index++
				c.At = int64(index)
				data, err := c.Encode()
				if err != nil {
					b.Fatal(err)
				}
				out := m.Apply(core.Entry{Index: index, Term: 1, Data: data}).(state.Outcome)
				if out.Refused != nil {
					b.Fatal(out.Refused)
				}
				return out
			}
			run := func(i int, task string) {
				node, rsc := fmt.Sprintf("n%d", i%3), fmt.Sprintf("r%d", i)
				a := policy.Action{ID: task + rsc, Kind: policy.ResourceAction, Task: task, Resource: rsc, HistoryID: rsc, Node: node}
				id := apply(state.Command{Begin: &state.Begin{Seen: index, Ops: []state.Operation{{Key: a.ID, Node: node, Incarnation: 1, Action: a, Class: "ocf", Type: "Dummy"}}}}).Ops[0]
				apply(state.Command{Result: &state.Result{Op: id, Node: node, Incarnation: 1, Resource: rsc}})
			}
			for i := range 3 {
				apply(state.Command{Join: &state.Join{Node: fmt.Sprintf("n%d", i), Boot: 1, Incarnation: 1}})
			}
			for i := range resources {
				run(i, policy.TaskStart)
			}
			b.ReportAllocs()
			i := 0
			for b.Loop() {
				run(i%resources, policy.TaskStart)
				i++
			}
		})
	}
}
