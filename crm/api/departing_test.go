package api

import (
	"fmt"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/state"
)

func TestANodeIsNeededWhileAnotherShutsDown(t *testing.T) {
	for voters, want := range map[int]bool{3: true, 5: false} {
		c, st := Cluster{Voters: voters}, state.New()
		for i := range voters {
			name := fmt.Sprint("n", i+1)
			c.Members, st.Nodes[name] = append(c.Members, Member{Name: name, Voter: true, State: "up"}), &state.Node{Phase: state.PhaseMember}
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

// threeVoters is a daemon that counts its voters.
type threeVoters struct{ *fakeDaemon }

func (f threeVoters) Cluster() Cluster {
	c := f.fakeDaemon.Cluster()
	c.Voters = 3
	return c
}

func TestAStandbySaysThatItsNodeMustNotReboot(t *testing.T) {
	f := newFakeDaemon(t, "n1", "n2", "n3")
	f.needed = "n2"
	c := serve(t, threeVoters{f})
	for node, notes := range map[string]int{"n2": 1, "n3": 0} {
		if change, err := c.Node(t.Context(), node, "standby", NodeRequest{}, false); err != nil || len(change.Notes) != notes {
			t.Errorf("%s: %+v, %v", node, change, err)
		}
	}
}
