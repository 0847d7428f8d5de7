package rules

import (
	"fmt"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/internal/apitypes"
	"github.com/holdfast-ha/holdfast/crm/state"
)

func TestANodeIsNeededWhileAnotherShutsDown(t *testing.T) {
	for voters, want := range map[int]bool{3: true, 5: false} {
		c, st := apitypes.Cluster{Voters: voters}, state.New()
		for i := range voters {
			name := fmt.Sprint("n", i+1)
			c.Members, st.Nodes[name] = append(c.Members, apitypes.Member{Name: name, Voter: true, State: "up"}), &state.Node{Phase: state.PhaseMember}
		}
		if soonNeeds(c, st, "n2") {
			t.Errorf("one of %d that all stay is needed", voters)
		}
		st.Nodes["n3"].Phase = state.PhaseDown
		if other, itself := soonNeeds(c, st, "n2"), soonNeeds(c, st, "n3"); other != want || itself {
			t.Errorf("of %d: another is needed: %v; the one that has ended: %v", voters, other, itself)
		}
	}
}
