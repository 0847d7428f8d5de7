package sim

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
)

// Without the rule, a recovery goes to a node that cannot start the resource. With a plain ban in its place,
// a healthy resource is stopped.
func TestUnfitMutants(t *testing.T) {
	plainBan := func(s *state.State, c *state.Command) *state.State {
		if f := c.SetFaults; f != nil && len(f.Faults) > 0 {
			c.SetFaults, c.AddRule = nil, &state.ManualRule{ID: "unfit-" + f.Node, Resource: f.Faults[0].Resource, Node: f.Node, Score: "-INFINITY"}
		}
		return s
	}
	for _, m := range []struct {
		promise, kind string
		mutant        mutant
	}{
		{"I16", "unfit-others", mutant{ignoresUnfit: true}},
		{"I10", "unfit", mutant{entry: plainBan}},
	} {
		o := Options{Seed: 1, Nodes: 3, Duration: 45 * time.Second}
		for i := range 3 {
			o.Faults = append(o.Faults, Fault{At: time.Duration(i) * 15 * time.Second, For: 12 * time.Second, Kind: m.kind, Node: i + 1, With: 1, What: "web"})
		}
		if r, err := Run(t.Context(), o); err != nil || r.Violation != nil {
			t.Fatalf("%s with the rule: %v, %v", m.kind, r.Violation, err)
		}
		o.mutant = m.mutant
		if r := noticed(t, o); r.Violation.Promise != m.promise {
			t.Errorf("%s: want %s, got %v", m.kind, m.promise, r.Violation)
		}
	}
}

// In this run the renamed database fails on the one node that is fit for its disk, so that node can not take the group.
func TestARenamedMemberBarsANode(t *testing.T) {
	if r, err := Run(t.Context(), Options{Seed: 1798701983}); err != nil || r.Violation != nil {
		t.Errorf("%v, %v", r.Violation, err)
	}
}
