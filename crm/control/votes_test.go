package control

import (
	"testing"
	"time"

	"github.com/holdfast-ha/holdfast/crm/state"
)

// A node that is confirmed off loses its vote: not before that, not when it left in
// good order, not when the configuration says no, and once.
func TestAFencedNodeLosesItsVote(t *testing.T) {
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, x := range []struct {
		name    string
		node    state.Node
		seen    Presence
		keep    bool
		takesIt bool
	}{
		{"fenced and silent", state.Node{Phase: state.PhaseDown, Fenced: true}, Presence{Lost: true, Votes: true}, false, true},
		{"lost, and not fenced yet", state.Node{Phase: state.PhaseLost}, Presence{Lost: true, Votes: true}, false, false},
		{"left in good order", state.Node{Phase: state.PhaseDown}, Presence{Lost: true, Votes: true}, false, false},
		{"fenced and back", state.Node{Phase: state.PhaseDown, Fenced: true}, Presence{Up: true, Votes: true}, false, false},
		{"fenced and about to be back", state.Node{Phase: state.PhaseDown, Fenced: true}, Presence{Lost: true, Votes: true, Returning: true}, false, false},
		{"fenced without a vote", state.Node{Phase: state.PhaseDown, Fenced: true}, Presence{Lost: true}, false, false},
		{"last-man-standing = false", state.Node{Phase: state.PhaseDown, Fenced: true}, Presence{Lost: true, Votes: true}, true, false},
	} {
		t.Run(x.name, func(t *testing.T) {
			s := state.New()
			x.node.Name, x.node.Incarnation, x.seen.Incarnation = "n2", 3, 2
			s.Nodes = map[string]*state.Node{"n2": &x.node}
			s.Config.Cluster.KeepVotes = x.keep
			c := New(DefaultConfig("n1"))
			c.Step(now, Changed{State: s})
			c.Step(now, Members{Nodes: map[string]Presence{"n2": x.seen}})
			var asked []SuspendVote
			note := func(effects []Effect) {
				for _, e := range effects {
					if r, ok := e.(SuspendVote); ok {
						asked = append(asked, r)
					}
				}
			}
			note(c.Step(now, Lead{Term: 1}))
			note(c.Step(now, Tick{}))
			for _, r := range asked {
				note(c.Step(now, Answered{Tag: r.Tag}))
			}
			if x.takesIt != (len(asked) == 1 && asked[0].Node == "n2" && asked[0].Incarnation == 3) || !x.takesIt && len(asked) != 0 {
				t.Errorf("asked for %+v", asked)
			}
		})
	}
}
