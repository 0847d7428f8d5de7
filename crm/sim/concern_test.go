package sim

import "testing"

// A probe finds that a group's address cannot run on the only node. The other node is back much later, and the
// group's healthy members then move there with it.
func TestAGroupMayLeaveTheNodeThatLacksAMember(t *testing.T) {
	r, err := Run(t.Context(), Options{Seed: 1403815, Nodes: 2})
	if err != nil || r.Violation != nil {
		t.Fatal(err, r.Violation)
	}
}
