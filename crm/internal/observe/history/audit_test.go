package history

import (
	"testing"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// TestWhatWasAskedNamesItsObject: each command that a person can give carries the names of the
// node and the resource that it is about, so that the history of either has it.
func TestWhatWasAskedNamesItsObject(t *testing.T) {
	t.Run("format 8", func(t *testing.T) { testNamesItsObject(t, 8) })
	t.Run("format 9", func(t *testing.T) { testNamesItsObject(t, 9) })
}

func testNamesItsObject(t *testing.T, format uint64) {
	s, index := state.New(), uint64(0)
	apply := func(c state.Command) Event {
		t.Helper()
		c.At, c.By = int64(index+1)*1000, "root@n1"
		data, err := c.EncodeFor(format)
		if err != nil {
			t.Fatal(err)
		}
		index++
		after, out := state.Apply(s, state.Entry{Index: index, Term: 1, Data: data})
		if out.Refused != nil {
			t.Fatalf("%s: %v", data, out.Refused)
		}
		events := Between(s, after, nil)
		s = after
		for _, e := range events {
			if e.Kind == Change {
				return e
			}
		}
		return Event{}
	}
	yes, stopped := true, "Stopped"
	apply(state.Command{Join: &state.Join{Node: "n1", Boot: 1, Incarnation: 1}})
	apply(state.Command{Join: &state.Join{Node: "n2", Boot: 2, Incarnation: 1}})
	apply(state.Command{SetConfig: &state.SetConfig{Policy: &policy.Config{Resources: []policy.Resource{{ID: "web", Kind: policy.Primitive, Class: "ocf", Type: "x"}}}}})
	for _, x := range []struct {
		name           string
		c              state.Command
		node, resource string
	}{
		{"standby", state.Command{SetNode: &state.SetNode{Node: "n2", Standby: &yes}}, "n2", ""},
		{"node maintenance", state.Command{SetNode: &state.SetNode{Node: "n1", Maintenance: &yes}}, "n1", ""},
		{"stop", state.Command{SetResource: &state.SetResource{Resource: "web", TargetRole: &stopped}}, "", "web"},
		{"ban", state.Command{AddRule: &state.ManualRule{ID: "r1", Resource: "web", Node: "n2", Score: "-INFINITY"}}, "n2", "web"},
		{"clear", state.Command{ClearRules: &state.ClearRules{Resource: "web"}}, "", "web"},
		{"move", state.Command{StartMove: &state.Move{Resource: "web", Node: "n2"}}, "n2", "web"},
		{"cleanup", state.Command{Cleanup: &state.Cleanup{Resource: "web"}}, "", "web"},
		{"cleanup of all on a node", state.Command{Cleanup: &state.Cleanup{Node: "n1"}}, "n1", ""},
		{"cluster maintenance", state.Command{SetCluster: &state.SetCluster{Maintenance: &yes}}, "", ""},
	} {
		e := apply(x.c)
		if e.What == "" || e.Node != x.node || e.Resource != x.resource {
			t.Errorf("%s: %q is about node %q and resource %q, want %q and %q", x.name, e.What, e.Node, e.Resource, x.node, x.resource)
		}
	}
}
