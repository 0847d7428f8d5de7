package state

import (
	"slices"
	"testing"
)

func TestANewNodeBeginsWithTheOldParameters(t *testing.T) {
	h := begin(t)
	h.join("n1", 1, 1)
	h.s.OldParameters = []OldParameters{{Resource: "web", Nodes: []string{"n1"}}}
	h.join("n2", 1, 1)
	if got := h.s.OldParameters[0].Nodes; !slices.Equal(got, []string{"n1", "n2"}) {
		t.Errorf("the old parameters apply to %v", got)
	}
}
