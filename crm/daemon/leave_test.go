package daemon

import (
	"testing"

	"github.com/holdfast-ha/holdfast/crm/state"
)

func TestDrainsNeedVotes(t *testing.T) {
	// A letter for each node: it is down, stays, or leaves. The first has just been drained.
	for nodes, want := range map[string]bool{"d": false, "ds": false, "dl": true, "dss": false, "dls": true, "dll": true, "ddl": true, "dds": false, "dlsss": false, "dllss": true} {
		s := state.New()
		for i, letter := range nodes {
			n := &state.Node{Phase: state.PhaseMember, Leaving: letter == 'l'}
			if letter == 'd' {
				n.Phase = state.PhaseDown
			}
			s.Nodes[string(rune('a'+i))] = n
		}
		if got := drainsNeedVotes(s); got != want {
			t.Errorf("%s: %v", nodes, got)
		}
	}
}
