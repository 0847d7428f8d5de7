package policy

import (
	"testing"

	"pgregory.net/rapid"
)

// TestWhereabouts: what is remembered of where instances are is what a search
// finds, also when one leaves its node and comes to another.
func TestWhereabouts(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := drawCluster(t)
		in, err := parseFixture(text)
		if err != nil {
			t.Fatal(err)
		}
		m := newModel(in)
		if err := m.decide(""); err != nil {
			t.Fatal(err)
		}
		for _, clone := range m.resources {
			if clone.kind != Clone {
				continue
			}
			m.checkWhereabouts(t, clone, text)
			inst := clone.children[0]
			m.unbind(inst)
			m.checkWhereabouts(t, clone, text)
			m.bind(inst, m.nodes[len(m.nodes)-1], nil, true, false)
			m.checkWhereabouts(t, clone, text)
		}
	})
}

func (m *model) checkWhereabouts(t *rapid.T, clone *resource, text string) {
	for _, n := range m.nodes {
		for _, current := range []bool{false, true} {
			var want *resource
			for _, inst := range clone.children {
				if want == nil && m.isAt(inst, n, current) {
					want = inst
				}
			}
			if got := m.instanceOn(clone, n, current); got != want {
				t.Fatalf("on %s (current: %t) is %v of %s, not %v\n%s", n.name, current, got, clone.id, want, text)
			}
		}
	}
}
