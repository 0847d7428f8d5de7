package db

import (
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/policy"
)

// n1 is promoted, and n2 is not. Both have a promotion score, and the record would let n2 take over.
func TestWhoCanTakeOver(t *testing.T) {
	ban := policy.Constraint{Location: &policy.Location{Resource: "db-clone", Node: "n2", Score: "-INFINITY"}}
	ticket := policy.Constraint{Ticket: &policy.Ticket{Ticket: "main", Resource: "db-clone", ResourceRole: "Promoted"}}
	for _, x := range []struct {
		what, class, agent string
		change             func(*Scene)
		want               string
	}{
		{"the primary's node is lost", "holdfast", "postgres", func(s *Scene) { s.Nodes[0].Unclean = true }, "primary unknown; synchronous replica detached, can take over"},
		{"no quorum", "holdfast", "postgres", func(s *Scene) { s.Quorum = false }, "primary unknown; synchronous replica unknown, nothing is promoted without quorum"},
		{"a ban", "holdfast", "postgres", func(s *Scene) { s.Config.Constraints = []policy.Constraint{ban} }, "primary running; synchronous replica streaming, db is banned from being promoted on n2"},
		{"a missing ticket", "holdfast", "postgres", func(s *Scene) { s.Config.Constraints = []policy.Constraint{ticket} }, "primary running; synchronous replica streaming, ticket main is not granted"},
		{"a failure", "holdfast", "postgres", func(s *Scene) { s.Placed[1].Failed = true }, "primary running; synchronous replica failed, the replica on n2 has failed"},
		{"a server that the record does not name", "holdfast", "mariadb", func(*Scene) {}, "primary running; replica streaming, the replica on n2 may be missing commits from n1"},
		{"Redis", "ocf", "redis", func(*Scene) {}, "primary running; replica running, data unknown, can take over"},
		{"MySQL", "ocf", "mysql", func(*Scene) {}, "primary running; replica running, data unknown, can take over"},
		{"Redis without a score", "ocf", "redis", func(s *Scene) { s.State.Nodes["n2"].Attributes = nil }, "primary running; replica running, the replica on n2 is not ready"},
		{"Galera", "ocf", "galera", func(*Scene) {}, "primary running; not ready"},
		{"a clone with room for one", "ocf", "galera", func(s *Scene) { s.Placed = s.Placed[:1] }, "primary running"},
	} {
		c := policy.Resource{ID: "db", Kind: policy.Primitive, Class: x.class, Type: x.agent}
		said := map[string]string{"master-db": "800", "db-serves": "yes"}
		s := Scene{
			State: &state.State{
				Attributes: map[string]string{"postgres-db": `{"primary":"n1","may":["n2"]}`, "mariadb-db": `{"primary":"n1","with":["n2/ended"],"whole":true}`},
				Nodes:      map[string]*state.Node{"n1": {Attributes: said}, "n2": {Attributes: said}},
			},
			Config: &policy.Config{Resources: []policy.Resource{{ID: "db-clone", Kind: policy.Clone, Children: []policy.Resource{c}}}},
			Nodes:  []policy.NodeView{{Name: "n1", Online: true}, {Name: "n2", Online: true}},
			Placed: []policy.Placement{{Node: "n1", Role: policy.RolePromoted}, {Node: "n2", Role: policy.RoleUnpromoted}},
			Quorum: true,
		}
		s.State.Config.Policy = s.Config
		x.change(&s)
		var got []string
		for _, i := range s.Describe(&c).Instances {
			if i.DataUnknown {
				i.Why += "data unknown, "
			}
			if i.CanTakeOver {
				i.Why += "can take over"
			}
			got = append(got, strings.Trim(fmt.Sprintf("%s %s, %s", i.Role, i.State, i.Why), ", "))
		}
		if text := strings.Join(got, "; "); text != x.want {
			t.Errorf("%s: %s", x.what, text)
		}
	}
}
