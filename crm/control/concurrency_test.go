package control

import (
	"fmt"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// freeRoom is how many operations of an agent may still begin on n1.
func freeRoom(s *state.State, class, typ string) int {
	c := New(DefaultConfig("n1"))
	c.state = s
	r, n := (&turn{c: c}).room(), 0
	for a := (policy.Action{Node: "n1", Class: class, Type: typ}); r.has(a); n++ {
		r.take(a.Node, a.Class, a.Type)
	}
	return n
}

func TestAddressesTakeNoRoomOfOthers(t *testing.T) {
	s := state.New()
	for i := range 10 {
		s.Pending[fmt.Sprint("vip", i)] = &state.Operation{Node: "n1", Class: "holdfast", Type: "vip"}
		s.Pending[fmt.Sprint("db", i)] = &state.Operation{Node: "n1", Class: "ocf", Type: "pgsql"}
		s.Pending[fmt.Sprint("other", i)] = &state.Operation{Node: "n2", Class: "ocf", Type: "pgsql"}
	}
	cfg := DefaultConfig("n1")
	if got := freeRoom(s, "ocf", "pgsql"); got != cfg.NodeLimit-10 {
		t.Errorf("room for %d programs, not %d", got, cfg.NodeLimit-10)
	}
	if got := freeRoom(s, "holdfast", "vip"); got != cfg.SmallLimit-10 {
		t.Errorf("room for %d addresses, not %d", got, cfg.SmallLimit-10)
	}
	s.Config.Policy = &policy.Config{Options: []policy.NVSet{{Pairs: []policy.Pair{{Name: "node-action-limit", Value: "25"}}}}}
	for _, typ := range []string{"vip", "process"} {
		if got := freeRoom(s, "holdfast", typ); got != 5 {
			t.Errorf("with the option, room for %d of %s, not 5", got, typ)
		}
	}
}
