package daemon

import (
	"errors"
	"fmt"
	"testing"

	"github.com/holdfast-ha/holdfast/crm/state"
	"github.com/holdfast-ha/holdfast/membership/core"
)

// n1 leaves the cluster while the membership still hears n2.
func TestANodeThatShutsDownIsNoVoterToRelyOn(t *testing.T) {
	for name, c := range map[string]struct {
		voters  int
		n2      state.Node
		refused bool
	}{
		"it stays":              {3, state.Node{Phase: state.PhaseMember, Incarnation: 2}, false},
		"it is draining":        {3, state.Node{Phase: state.PhaseMember, Incarnation: 2, Leaving: true}, true},
		"it has just ended":     {3, state.Node{Phase: state.PhaseDown, Incarnation: 2}, true},
		"its next daemon is up": {3, state.Node{Phase: state.PhaseDown, Incarnation: 1}, false},
		"enough others stay":    {5, state.Node{Phase: state.PhaseDown, Incarnation: 2}, false},
	} {
		v, st := core.View{Members: make([]core.MemberView, c.voters)}, state.New()
		for i := range v.Members {
			m := &v.Members[i]
			m.Name, m.Role, m.State, m.Incarnation = fmt.Sprint("n", i+1), core.Voter, core.Up, 2
		}
		st.Nodes["n2"] = &c.n2
		if err := departingVoters(v, st, "n1"); errors.Is(err, core.ErrVotersDown) != c.refused {
			t.Errorf("%s: %v", name, err)
		}
	}
}
